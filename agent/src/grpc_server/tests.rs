use netenf_analysis::query::PolicyScope;
use netenf_api::{WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_policy::Direction;
use netenf_proto::netenf::v1;
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::time::timeout;

use super::*;
use crate::compressed::Compressed;
use crate::object_cache::ObjectCache;
use crate::object_key::ObjectKey;

/// Proposals for the Deployments web and api, and a policy for api. Each allows connections to db.
fn cache() -> ObjectCache {
    let mut cache = ObjectCache::default();
    for name in ["web", "api"] {
        let proposal: WorkloadNetworkPolicyProposal = object("WorkloadNetworkPolicyProposal", name);
        let proposal = Compressed::new(&proposal).unwrap();
        cache.proposals.insert(ObjectKey::new("shop", name), proposal);
    }
    let policy: WorkloadNetworkPolicy = object("WorkloadNetworkPolicy", "api");
    cache.policies.insert(
        ObjectKey::new("shop", "api"),
        crate::object_cache::CachedPolicy::new(&policy).unwrap(),
    );
    cache
}

fn object<K: DeserializeOwned>(kind: &str, name: &str) -> K {
    let db = json!({"podSelector": {"matchLabels": {"app": "db"}}});
    serde_json::from_value(json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": kind,
        "metadata": {"name": name, "namespace": "shop", "annotations": {"long": "text"}},
        "spec": {"mode": "monitor", "backend": "kubernetes",
            "targetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name},
            "kubernetes": {"podSelector": {"matchLabels": {"app": name}}, "policyTypes": ["Egress"],
                "egress": [{"to": [db], "ports": [{"port": 5432, "protocol": "TCP"}]}]}},
        "status": {},
    }))
    .unwrap()
}

fn service() -> Service {
    let (index, backend) = (Arc::default(), Backend::Kubernetes);
    let enforcement = Enforcement::new(Arc::clone(&index), None, backend);
    Service {
        flow_buffer: FlowBuffer::default(),
        status: SharedStatus::default(),
        drops: SharedDrops::default(),
        index,
        cache: SharedObjectCache::new(cache()),
        config: Config::default(),
        backend,
        enforcement: Arc::new(enforcement),
        leadership: Leadership::without_election(),
        pending_kinds: channel::channel(BTreeSet::new()).1,
        pod: "one".to_owned(),
        started: Timestamp(0),
    }
}

#[test]
fn a_query_evaluates_the_rules_of_proposals_but_does_not_keep_them() {
    let own = explain::own_objects(&service(), PolicyScope::AssumeProtect);
    let egress_rules = own.applicable.policies.iter().map(|policy| {
        let rules = policy.rules(Direction::Egress).map(<[_]>::len);
        (&*policy.object.kind, &*policy.object.name, rules)
    });
    let proposal = ("WorkloadNetworkPolicyProposal", "web", Some(1));
    let policy = ("WorkloadNetworkPolicy", "api", Some(1));
    assert_eq!(egress_rules.collect::<Vec<_>>(), [proposal, policy]);
    for resource in &own.resources {
        assert!(!resource.body().unwrap().has_rules(), "{resource:?}");
    }
    assert_eq!(own.resources.len(), 3);
}

#[test]
fn a_policy_in_monitor_mode_is_not_in_force() {
    let own = explain::own_objects(&service(), PolicyScope::InForce);
    assert_eq!((own.resources.len(), own.applicable.policies.len()), (1, 0));
}

fn request(scope: v1::PolicyScope) -> Request<ExplainRequest> {
    Request::new(ExplainRequest {
        source: "shop/deployment/web".to_owned(),
        destination: "192.0.2.1".to_owned(),
        port: 5432,
        scope: scope.into(),
        ..ExplainRequest::default()
    })
}

#[tokio::test]
async fn queries_with_proposals_run_one_at_a_time_and_do_not_block_others() {
    let service = LimitedService::new(service());
    let first = service.acquire_query_permits(true).await.unwrap();
    let waiting = [(); 2].map(|()| {
        let service = service.clone();
        tokio::spawn(async move { service.explain(request(v1::PolicyScope::AssumeProtect)).await })
    });
    let other = timeout(TIMEOUT, service.explain(request(v1::PolicyScope::InForce))).await.unwrap();
    assert_eq!(other.unwrap_err().code(), tonic::Code::NotFound, "only a proposal names web");
    assert!(waiting.iter().all(|query| !query.is_finished()));
    drop(first);
    for query in waiting {
        let response = timeout(TIMEOUT, query).await.unwrap().unwrap().unwrap().into_inner();
        assert_eq!(response.verdict(), v1::Verdict::Deny);
    }
}
