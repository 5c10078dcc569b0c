//! The network plugin: the interpreter decides about each call, and a flow reports it.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_flows::{Format, Record};
use netenf_learn::{
    Direction, DropReason, Entities, Event, FlowEndpoint, Network as HiddenNetwork, Observation,
    PodName, Provider, ReportedIdentity, Reporter, TcpFlags, Timestamp, Transport, Verdict,
};
use netenf_objects::Index;
use netenf_objects::object::parse_object;
use netenf_policy::{Connection, Endpoint, MeshMode, PodEndpoint, PodTraits, Policy, Protocol};
use netenf_proposals::native_policy::NativePolicy;
use serde_json::{Value, json};

use crate::world::{
    CALLS, CROSSING_CALLS, Call, Host, NAMESPACE, Plugin, identity, labels, time, workload,
};

/// Each version of each NetworkPolicy, with the time at which it was written.
#[derive(Clone, Default)]
pub(crate) struct Network(BTreeMap<String, Vec<Version>>);

#[derive(Clone)]
struct Version {
    written_at: i64,
    /// `None` if it was deleted.
    policy: Option<Arc<Policy>>,
}

impl Network {
    pub(crate) fn write(&mut self, name: &str, native: Option<&NativePolicy>, now: i64) {
        self.write_object(name, native.map(|native| json!(native)), now);
    }

    /// The same network after these objects are applied.
    pub(crate) fn with(&self, objects: Vec<Value>, now: i64) -> Self {
        let mut network = self.clone();
        for object in objects {
            let name = object["metadata"]["name"].as_str().unwrap().to_owned();
            network.write_object(&name, Some(object), now);
        }
        network
    }

    fn write_object(&mut self, name: &str, object: Option<Value>, now: i64) {
        let policy = object.map(|mut object| {
            // An index leaves out the agent's own objects, which it knows by their metadata.
            object["metadata"] = json!({"namespace": NAMESPACE, "name": name});
            let kind = object["kind"].as_str().unwrap().to_owned();
            Index::of([parse_object(&kind, object).unwrap()]).policies_with([]).pop().unwrap()
        });
        self.0.entry(name.to_owned()).or_default().push(Version { written_at: now, policy });
    }

    /// Whether a policy isolates the pod in this direction.
    pub(crate) fn isolates(&self, name: &'static str, direction: Direction) -> bool {
        let (client, server) =
            direction.subject_and_peer(Host::Pod(name), Host::at([192, 0, 2, 1]));
        self.denial(Call::needed(client, server, 1), i64::MAX).is_some()
    }

    /// Whether each of the usual calls is denied, and whether two new pods are isolated.
    pub(crate) fn verdicts(&self) -> Vec<bool> {
        let denied =
            CALLS.iter().chain(&CROSSING_CALLS).map(|call| self.denial(*call, i64::MAX).is_some());
        let later = ["db2", "search"].into_iter();
        denied
            .chain(later.flat_map(|name| Direction::BOTH.map(|side| self.isolates(name, side))))
            .collect()
    }

    /// The end that denies `call`, by the policies that were written `until` then.
    #[expect(clippy::disallowed_types, reason = "the network must not share our evaluator")]
    pub(crate) fn denial(&self, call: Call, until: i64) -> Option<Direction> {
        let loaded = self.0.values().filter_map(|versions| {
            versions.iter().rfind(|version| version.written_at <= until)?.policy.as_deref()
        });
        let explanation = netenf_policy::Policies::new(loaded).explain(&Connection {
            source: endpoint(call.client),
            destination: endpoint(call.server),
            protocol: Protocol::Tcp,
            port: call.port,
        });
        match (explanation.egress.is_allowed, explanation.ingress.is_allowed) {
            (false, _) => Some(Direction::Egress),
            (true, false) => Some(Direction::Ingress),
            (true, true) => None,
        }
    }
}

/// What `plugin` reports about a call.
pub(crate) fn flow(plugin: Plugin, call: Call, denial: Option<Direction>, now: i64) -> Observation {
    let [source, destination] = [call.client, call.server].map(|host| reported(plugin, host));
    let direction = denial.unwrap_or(match call.server {
        Host::Pod(_) => Direction::Ingress,
        Host::Outside(_) => Direction::Egress,
    });
    let flow = match plugin {
        Plugin::Cilium => Observation {
            transport: Transport::Tcp(TcpFlags::SYN),
            source_port: u16::try_from(32_768 + now % 20_000).ok(),
            reply: Some(false),
            ..Observation::new(Provider::Hubble, Event::PolicyVerdict, source, destination)
        },
        Plugin::Istio => return logged_by_ztunnel(call, denial.is_some(), now),
        Plugin::Calico => Observation {
            transport: Transport::Tcp(TcpFlags::NONE),
            reporter: Some(direction.subject_and_peer(Reporter::Source, Reporter::Destination).0),
            connection_key: Some(now.unsigned_abs()),
            ..Observation::new(Provider::Goldmane, Event::Connection, source, destination)
        },
    };
    Observation {
        time: Some(Timestamp::from_seconds(now)),
        destination_port: Some(call.port),
        direction: Some(direction),
        verdict: denial.map_or(Verdict::Forwarded, |_| Verdict::Dropped),
        drop_reason: denial.map(|_| DropReason::Policy),
        ..flow
    }
}

/// Decodes the line that the server's ztunnel logs.
fn logged_by_ztunnel(call: Call, is_denied: bool, now: i64) -> Observation {
    let (Host::Pod(client), Host::Pod(server)) = (call.client, call.server) else {
        panic!("{call:?} does not pass a ztunnel");
    };
    let mut line = json!({
        "level": "info", "time": time(now), "scope": "access", "message": "connection complete",
        "src.addr": format!("{}:{}", call.client.address(), 32_768 + now % 20_000),
        "dst.addr": format!("{}:15008", call.server.address()),
        "dst.hbone_addr": format!("{}:{}", call.server.address(), call.port),
        "direction": "inbound", "bytes_sent": 1, "bytes_recv": 1, "duration": "1ms",
    });
    for (end, name) in [("src", client), ("dst", server)] {
        line[format!("{end}.workload")] = json!(format!("{name}-pod"));
        line[format!("{end}.namespace")] = json!(&*workload(name).namespace);
        line[format!("{end}.identity")] = json!(format!("spiffe://{}", identity(name)));
    }
    if is_denied {
        line["level"] = json!("error");
        line["error"] = json!(
            "connection closed due to policy rejection: allow policies exist, but none allowed"
        );
    }

    let line = line.to_string().into_bytes();
    match Format::detect(&line).unwrap().decoder().decode(&line).unwrap() {
        Some(Record::Flow(flow)) => flow,
        other => panic!("{other:?} is no flow"),
    }
}

fn endpoint(host: Host) -> Endpoint {
    let Host::Pod(name) = host else { return Endpoint::Address(host.address().into()) };
    Endpoint::Pod(PodEndpoint {
        labels: labels(name).into_iter().collect(),
        addresses: vec![host.address().into()],
        identity: Some(identity(name).into()),
        traits: PodTraits { mesh: Some(MeshMode::Ambient), ..PodTraits::default() },
        ..Index::default().pod_in(&workload(name).namespace)
    })
}

fn reported(plugin: Plugin, host: Host) -> FlowEndpoint {
    let mut identity = ReportedIdentity::default();
    match (host, plugin) {
        (Host::Pod(name), _) => {
            identity.namespace = Some(workload(name).namespace);
            identity.labels =
                labels(name).into_iter().map(|(key, value)| (key.into(), value.into())).collect();
            identity.pod = Some(match plugin {
                Plugin::Cilium | Plugin::Istio => PodName::Exact(format!("{name}-pod").into()),
                Plugin::Calico => PodName::Generated(format!("{name}-").into()),
            });
        }
        (Host::Outside(_), Plugin::Cilium | Plugin::Istio) => identity.entities = Entities::WORLD,
        (Host::Outside(address), Plugin::Calico) if address.is_private() => {
            identity.network = Some(HiddenNetwork::Private);
        }
        (Host::Outside(_), Plugin::Calico) => identity.network = Some(HiddenNetwork::Public),
    }
    let address = (plugin == Plugin::Cilium).then(|| host.address().into());
    FlowEndpoint { identity: Arc::new(identity), address, names: Vec::new() }
}
