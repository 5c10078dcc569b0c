//! Finds out what enforces policies in the cluster, and how.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Instant;

use netenf_analysis::connection::bypass;
use netenf_analysis::preflight::{enforcer_of, find_missed_pods, find_stale_rules};
use netenf_analysis::recorded_traffic::SavedTable;
use netenf_analysis::root_policy::{Reach, find_reach};
use netenf_api::metadata::DNS_PROXY_ANNOTATION;
use netenf_api::{Backend, Mode, WorkloadNetworkPolicy};
use netenf_flows::node::AgentStates;
use netenf_learn::{ClusterLookup as _, Provider};
use netenf_objects::enforcer::{Enforcer, ExtendedSupport};
use netenf_objects::istio::DryRunSupport;
use netenf_objects::{Index, Plugin};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::{companion_refusal, dns_proxy};
use netenf_reconcile::{self as reconcile, Applications, NodeVersions, Step};

use crate::object_key::ObjectKey;

/// Reads the enforcer from the index, and notices when it changes.
pub(crate) struct Enforcement {
    index: Arc<RwLock<Index>>,
    provider: Option<Provider>,
    backend: Backend,
    /// `None` unless node agents report to this controller.
    agents: Option<AgentStates>,
    last: Mutex<Facts>,
    applications: Mutex<Applications>,
    /// The policies that the next poll queues again.
    polled: Mutex<BTreeSet<ObjectKey>>,
}

/// What every policy depends on.
#[derive(Default, PartialEq)]
struct Facts {
    enforcer: Enforcer,
    dry_run: DryRunSupport,
    api_server: Vec<IpAddr>,
    extended_support: Option<ExtendedSupport>,
}

// === impl Enforcement ===

impl Enforcement {
    /// `provider` is the source of flows, if it enforces policies as well.
    pub(crate) fn new(
        index: Arc<RwLock<Index>>,
        provider: Option<Provider>,
        backend: Backend,
    ) -> Self {
        Self {
            index,
            provider,
            backend,
            agents: None,
            last: Mutex::default(),
            applications: Mutex::default(),
            polled: Mutex::default(),
        }
    }

    /// Takes the acknowledgements of node agents into account.
    pub(crate) fn with_node_agents(self, agents: Option<AgentStates>) -> Self {
        Self { agents, ..self }
    }

    /// The keys of a namespace's policies for applications.
    pub(crate) fn application_keys(&self, namespace: &str) -> BTreeSet<ObjectKey> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        index
            .application_policies(namespace)
            .map(|object| ObjectKey::new(namespace, &*object.name))
            .collect()
    }

    pub(crate) fn platform(&self) -> Option<String> {
        self.index.read().unwrap_or_else(PoisonError::into_inner).describe_platform()
    }

    /// See [`Applications::reconcile`].
    pub(crate) fn update_application(&self, key: &ObjectKey, ending: &[String]) -> Option<Step> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        let mut applications = self.applications.lock().unwrap_or_else(PoisonError::into_inner);
        applications.reconcile(&index, (&key.namespace, &key.name), ending, Instant::now())
    }

    /// Lets [`Self::take_due`] return `key`.
    pub(crate) fn poll_again(&self, key: &ObjectKey) {
        self.polled.lock().unwrap_or_else(PoisonError::into_inner).insert(key.clone());
    }

    /// The boundaries and the policies of applications that wait for the end of an overlap.
    pub(crate) fn take_due(&self) -> BTreeSet<ObjectKey> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        let mut applications = self.applications.lock().unwrap_or_else(PoisonError::into_inner);
        let due = applications.take_due(&index, Instant::now());
        let polled =
            std::mem::take(&mut *self.polled.lock().unwrap_or_else(PoisonError::into_inner));
        due.iter()
            .map(|object| ObjectKey::new(object.key().0, &*object.name))
            .chain(polled)
            .collect()
    }

    /// What each node agent has put in force.
    pub(crate) fn policy_versions(&self) -> BTreeMap<Arc<str>, u64> {
        let Some(agents) = self.agents.as_ref().filter(|_| self.waits_for_nodes()) else {
            return BTreeMap::new();
        };
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        agents.policy_versions(index.nodes().map(|node| node.name.clone()), Instant::now())
    }

    /// Whether the node agents enforce, and acknowledge each policy.
    pub(crate) fn waits_for_nodes(&self) -> bool {
        self.agents.is_some()
            && self.enforcer() == Enforcer::Present { name: Plugin::NODE_AGENT.title }
    }

    /// The nodes that must acknowledge the policy.
    pub(crate) fn node_versions(&self, policy: &WorkloadNetworkPolicy) -> NodeVersions {
        let reported = self.policy_versions();
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        NodeVersions::for_policy(reported, policy, &index)
    }

    /// Returns what enforces policies of the agent's backend.
    pub(crate) fn enforcer(&self) -> Enforcer {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        index.enforcer(self.provider, self.backend)
    }

    /// What enforces the policy for all of its pods, and why Cilium would refuse its companion.
    pub(crate) fn of_policy(&self, policy: &WorkloadNetworkPolicy) -> (Enforcer, Option<String>) {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        let (object, enforcer) =
            (Resource::from(policy.clone()), index.enforcer(self.provider, self.backend));
        (enforcer_of(&index, &object, enforcer), companion_refusal(&index, &object))
    }

    /// Whether the policy asks for Cilium's DNS proxy, and can have it.
    pub(crate) fn has_dns_proxy(&self, policy: &WorkloadNetworkPolicy) -> bool {
        let annotations = policy.metadata.annotations.as_ref();
        annotations.is_some_and(|all| all.contains_key(DNS_PROXY_ANNOTATION)) && {
            let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
            dns_proxy::is_possible(&index, &policy.clone().into())
        }
    }

    /// The UID of the workload's object.
    pub(crate) fn uid_of(&self, workload: &netenf_learn::Workload) -> Option<String> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        index.uid_of(workload).map(str::to_owned)
    }

    /// Another policy that opens the pods of a policy in protect mode to everyone.
    pub(crate) fn bypassed_by(
        &self,
        policy: &WorkloadNetworkPolicy,
    ) -> Option<netenf_policy::PolicyObject> {
        let (model, _) = (policy.mode_in_force() == Mode::Protect)
            .then(|| Resource::from(policy.clone()))?
            .translate()?;
        bypass::find(&self.index.read().unwrap_or_else(PoisonError::into_inner), &model.into())
    }

    /// Which extended rules are enforced. The objects count before the provider: Hubble also runs
    /// where Cilium has no policies of its own.
    pub(crate) fn extended_support(&self) -> Option<ExtendedSupport> {
        let found = self.index.read().unwrap_or_else(PoisonError::into_inner).extended_support();
        found.or_else(|| self.enforcer().extended_support())
    }

    pub(crate) fn lacks_deep_patterns(&self) -> bool {
        self.index.read().unwrap_or_else(PoisonError::into_inner).lacks_deep_patterns()
    }

    /// When the namespace that has this name now was created.
    pub(crate) fn namespace_creation(&self, namespace: &str) -> Option<netenf_learn::Timestamp> {
        self.index.read().unwrap_or_else(PoisonError::into_inner).namespace_creation(namespace)
    }

    /// Whether Istio reports dry runs instead of enforcing them.
    pub(crate) fn dry_run_support(&self) -> DryRunSupport {
        self.index.read().unwrap_or_else(PoisonError::into_inner).dry_run_support()
    }

    /// What an Istio policy selects in other namespaces, if it is in the root namespace.
    pub(crate) fn reach(&self, policy: &WorkloadNetworkPolicy) -> Option<Reach> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        find_reach(&index, &Resource::from(policy.clone()), &[])
    }

    /// Describes the pods that the policy's selectors miss, and in protect mode all stale rules.
    pub(crate) fn missed_pods(&self, policy: &WorkloadNetworkPolicy) -> Vec<String> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        let object = Resource::from(policy.clone());
        match policy.mode_in_force() {
            Mode::Monitor => find_missed_pods(&index, &object),
            Mode::Protect => find_stale_rules(&index, &object),
        }
    }

    /// The current addresses of the API server.
    pub(crate) fn api_server_addresses(&self) -> Vec<IpAddr> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        index.api_server().map_or_default(|target| target.addresses)
    }

    /// The same, with those that pods see of it.
    pub(crate) fn api_server_with_tunnels(&self) -> Vec<IpAddr> {
        self.index.read().unwrap_or_else(PoisonError::into_inner).api_server_with_tunnels()
    }

    /// Whether the enforcer, what it supports, or the API server changed since the last call.
    pub(crate) fn has_changed(&self) -> bool {
        let new = Facts {
            enforcer: self.enforcer(),
            dry_run: self.dry_run_support(),
            api_server: self.api_server_with_tunnels(),
            extended_support: self.extended_support(),
        };
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let has_changed = *last != new;
        *last = new;
        has_changed
    }

    /// Returns the steps that list the violations which the policy's status has cut.
    pub(crate) fn restore_cut_violations(
        &self,
        policy: &WorkloadNetworkPolicy,
        neighbors: &[Resource],
        table: &SavedTable,
    ) -> Vec<Step> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        reconcile::restore_cut_violations(policy, neighbors, table, &index)
    }

    /// Returns the steps that remove violations from the policy's status if the policy allows them
    /// now.
    pub(crate) fn clear_allowed_violations(
        &self,
        state: reconcile::ViolationState<'_>,
    ) -> Vec<Step> {
        let index = self.index.read().unwrap_or_else(PoisonError::into_inner);
        reconcile::clear_allowed_violations(state, &index)
    }
}
