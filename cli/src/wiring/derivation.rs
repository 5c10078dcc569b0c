//! Reads manifests and the cluster's objects, and derives policies from them.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use netenf_api::Backend;
use netenf_client::Connection;
use netenf_derive::{
    Binding, Derivation, Document, Documents, Edge, Hints, NoEnforcer, Options, Plugin, Policy,
    Rule, Symbol,
};
use netenf_loader::{SourceArgs, plugin_parser};
use netenf_objects::Object;
use netenf_objects::object::{Detail, parse_object};
use netenf_objects::translation::CILIUM_SETTINGS;
use netenf_proposals::advice;
use netenf_proposals::suggestion::Subcommand;
use serde_json::Value;

use super::policies::{LoadedPolicies, ReferencedObjects};
use crate::error::CommandError;
use crate::output::report_escaped;
use crate::typed_command;

pub(crate) mod gaps;
pub(crate) mod store;
pub(crate) mod summary;

pub(crate) use netenf_loader::{Inputs, Secrets};

/// The flags that `derive` and `apply` share.
#[derive(Debug, clap::Args)]
pub(crate) struct DeriveArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// The network plugin that enforces the policies; by default it is found among the objects
    #[arg(long, value_name = "NAME", ignore_case = true)]
    #[arg(value_parser = plugin_parser())]
    pub(crate) enforcer: Option<Plugin>,
    /// What the policies protect
    #[arg(long, value_enum, default_value_t = Scope::Application, value_name = "SCOPE")]
    scope: Scope,
    /// What is closed; by default ingress, and with --scope workload both directions
    #[arg(long, value_enum, value_name = "DIRECTION", ignore_case = true)]
    direction: Option<Closed>,
    /// With --direction egress, who may reach the internet: [KIND/]NAME, all or none
    #[arg(long, value_delimiter = ',', value_name = "WORKLOADS")]
    internet: Vec<String>,
    /// With --scope workload, the directions that are denied for all pods; by default both
    #[arg(long, value_enum, value_name = "DIRECTIONS", conflicts_with = "direction")]
    default_deny: Option<DefaultDeny>,
    /// Go on although these checks find gaps
    #[arg(long, value_enum, value_delimiter = ',', value_name = "CHECKS")]
    accept: Vec<gaps::Check>,
    /// Who may connect to a port of a Service for which no client is declared
    #[arg(long, value_enum, default_value_t = UnknownClients::Closed, value_name = "WHO")]
    unknown_clients: UnknownClients,
    /// Also write rules for connections that are guessed from names
    #[arg(long = "allow-hints")]
    accept_hints: bool,
    /// Namespaces that get policies; by default those of the workloads, without kube-system
    #[arg(long, value_delimiter = ',', value_name = "NAMES", value_parser = parse_namespace)]
    namespaces: Vec<String>,
    /// DNS domain of the cluster
    #[arg(long, default_value = "cluster.local", value_name = "DOMAIN")]
    cluster_domain: String,
    /// The cluster's DNS, such as kube-system/k8s-app=kube-dns:53
    #[arg(long, value_name = "PEER[:PORT]")]
    dns: Vec<Binding>,
    /// The endpoints of the API server, such as 10.0.0.1:6443
    #[arg(long, value_name = "PEER[:PORT]")]
    api_server: Vec<Binding>,
    /// Where the API server's requests to webhooks come from; by default anywhere
    #[arg(long, value_name = "PEER")]
    webhook_clients: Vec<Binding>,
    /// The addresses of the nodes
    #[arg(long, value_name = "PEER")]
    nodes: Vec<Binding>,
    /// What scrapes metrics
    #[arg(long, value_name = "PEER")]
    monitoring: Vec<Binding>,
    /// What serves Ingresses, and routes whose controller is not found
    #[arg(long, value_name = "PEER")]
    ingress_controller: Vec<Binding>,
    /// Who may use node ports, host ports and external IPs
    #[arg(long, value_name = "PEER")]
    node_port_clients: Vec<Binding>,
    /// Who may use internal load balancers
    #[arg(long, value_name = "PEER")]
    internal_clients: Vec<Binding>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Scope {
    /// The boundary of each release, kustomization or namespace; the inside stays open
    Application,
    /// Each workload, with only its declared connections
    Workload,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Closed {
    /// Only ingress
    Ingress,
    /// Egress too
    Egress,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum DefaultDeny {
    /// Ingress and egress
    Both,
    /// Ingress; no egress policies are written
    Ingress,
    /// Egress; no ingress policies are written
    Egress,
    /// Neither; each workload still gets both of its policies
    None,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum UnknownClients {
    /// Nobody
    Closed,
    /// The pods of its namespace
    Namespace,
    /// All pods
    Cluster,
}

// === impl DeriveArgs ===

impl DeriveArgs {
    /// Renders charts for `cluster`, and with the APIs that the files in `state` show.
    pub(crate) fn render_for(&self, cluster: Option<&Connection>, state: &[std::path::PathBuf]) {
        self.source.rendered.repository.render_for(cluster, state);
    }

    /// Renders the chart once more; nothing if there is none.
    pub(crate) fn render_chart(&self, namespace: &str) -> Result<Documents, CommandError> {
        Ok(self.source.render_chart(namespace, report_escaped)?)
    }

    /// Whether files, a kustomization or a chart are named.
    pub(crate) fn has_source(&self) -> bool {
        !self.source.is_empty()
    }

    /// Reads the manifests. Objects without a namespace belong to `namespace`.
    pub(crate) fn read(&self, namespace: &str, detail: Detail) -> Result<Inputs, CommandError> {
        Ok(Inputs::new(self.source.read(namespace, detail, report_escaped)?, namespace))
    }

    /// Adds what runs in the namespaces of `--namespaces`, or else in `selected`, or else in all.
    pub(crate) fn add_running(
        &self,
        inputs: &mut Inputs,
        cluster: &Connection,
        selected: Option<&str>,
        secrets: Secrets,
    ) -> Result<(), CommandError> {
        let namespaces = match selected {
            _ if !self.namespaces.is_empty() => self.namespaces.clone(),
            Some(namespace) => vec![namespace.to_owned()],
            None => cluster.namespaces()?,
        };
        Ok(inputs.add_running(cluster, &namespaces, secrets)?)
    }

    /// Derives the connections.
    pub(crate) fn derive<'a>(&self, inputs: &'a Inputs) -> Result<Derivation<'a>, NoEnforcer> {
        inputs.derive(self.options())
    }

    /// The flags for kustomizations and a chart.
    pub(crate) const fn rendered(&self) -> &netenf_loader::RenderArgs {
        &self.source.rendered
    }

    pub(crate) fn reads_repository(&self) -> bool {
        self.source.rendered.repository.is_given()
    }

    pub(crate) fn is_for_applications(&self) -> bool {
        self.scope == Scope::Application
    }

    /// Fails if a flag does not fit the scope.
    pub(crate) fn check_scope(&self) -> Result<(), CommandError> {
        let (message, hint) = if self.is_for_applications() && self.default_deny.is_some() {
            ("--default-deny needs --scope workload", "add it, or use --direction for the boundary")
        } else if self.internet.is_empty() {
            return Ok(());
        } else if !self.is_for_applications() {
            ("--internet is for a boundary", "leave out --scope, or declare world in an intent")
        } else if self.direction != Some(Closed::Egress) {
            (
                "--internet needs --direction egress",
                "add it, or leave out --internet: egress stays open",
            )
        } else {
            return Ok(());
        };
        Err(CommandError::usage(message).with_hint(hint))
    }

    const fn default_deny(&self) -> netenf_derive::DefaultDeny {
        match (self.default_deny, self.direction, self.scope) {
            (Some(DefaultDeny::Both), ..)
            | (None, Some(Closed::Egress), _)
            | (None, None, Scope::Workload) => netenf_derive::DefaultDeny::Both,
            (Some(DefaultDeny::Ingress), ..)
            | (None, Some(Closed::Ingress), _)
            | (None, None, Scope::Application) => netenf_derive::DefaultDeny::Ingress,
            (Some(DefaultDeny::Egress), ..) => netenf_derive::DefaultDeny::Egress,
            (Some(DefaultDeny::None), ..) => netenf_derive::DefaultDeny::None,
        }
    }

    fn options(&self) -> Options {
        let bindings = [
            (Symbol::Dns, &self.dns),
            (Symbol::ApiServer, &self.api_server),
            (Symbol::WebhookClients, &self.webhook_clients),
            (Symbol::Nodes, &self.nodes),
            (Symbol::Monitoring, &self.monitoring),
            (Symbol::IngressController, &self.ingress_controller),
            (Symbol::NodePortClients, &self.node_port_clients),
            (Symbol::InternalClients, &self.internal_clients),
        ];
        Options {
            reads_releases: false,
            enforcer: self.enforcer,
            scope: match self.scope {
                Scope::Workload => netenf_derive::Scope::Workload,
                Scope::Application => netenf_derive::Scope::Application,
            },
            internet: self.internet.clone(),
            sources: self.source.rendered.application_names(),
            node_resolvers: Vec::new(),
            existing_calls: Vec::new(),
            default_deny: self.default_deny(),
            unknown_clients: match self.unknown_clients {
                UnknownClients::Closed => netenf_derive::UnknownClients::Closed,
                UnknownClients::Namespace => netenf_derive::UnknownClients::Namespace,
                UnknownClients::Cluster => netenf_derive::UnknownClients::Cluster,
            },
            hints: if self.accept_hints { Hints::Accept } else { Hints::List },
            namespaces: self.namespaces.iter().cloned().collect(),
            cluster_domain: self.cluster_domain.trim_matches('.').to_ascii_lowercase(),
            bindings: BTreeMap::from(bindings.map(|(symbol, peers)| (symbol, peers.clone()))),
        }
    }
}

/// The objects that policies of network plugins and meshes refer to.
fn referenced_objects(inputs: &Inputs) -> ReferencedObjects {
    let is_referenced = |document: &&Document| match document.kind() {
        "Namespace" | "Service" | "ServiceAccount" | "EndpointSlice" | "Node" | "Pod"
        | "ReplicaSet" | "Deployment" | "StatefulSet" | "DaemonSet" => true,
        "ConfigMap" => [CILIUM_SETTINGS, "istio"].contains(&document.name()),
        _ => false,
    };
    let parse = |document: &Document| {
        let mut value = document.value.clone();
        if !["Namespace", "Node"].contains(&document.kind()) {
            value["metadata"]["namespace"] = (*document.namespace).into();
        }
        parse_object(document.kind(), value).ok()
    };
    let [cluster, manifests] = [&inputs.cluster, &inputs.manifests]
        .map(|documents| documents.objects.iter().filter(is_referenced).filter_map(parse));
    let (workloads, others) = manifests.partition(|object| {
        matches!(object, Object::Deployment(_) | Object::StatefulSet(_) | Object::DaemonSet(_))
    });
    ReferencedObjects { base: cluster.chain(others).collect(), workloads }
}

/// The connections of intents that the policies of others deny. A boundary leaves their pods out, so
/// it has no rule for these.
fn denied_intents<'a>(derivation: &'a Derivation<'a>, inputs: &Inputs) -> BTreeSet<String> {
    let closed = derivation.applications.iter().flat_map(|application| &application.closed);
    let closing: BTreeSet<_> = closed.map(|pods| pods.policy.key()).collect();
    if closing.is_empty() {
        return BTreeSet::new();
    }

    let documents = inputs.cluster.objects.iter().chain(&inputs.manifests.objects);
    let others = documents.filter(|document| {
        document.kind().ends_with("NetworkPolicy")
            && closing.contains(&(&*document.namespace, document.name()))
    });
    let others = others.map(|document| {
        let mut value = document.value.clone();
        value["metadata"]["namespace"] = (*document.namespace).into();
        value
    });

    let others = Vec::from_iter(others);
    let denied = still_blocked(derivation, inputs, &[], &others, netenf_api::Mode::Protect);
    denied.into_iter().filter(|edge| edge.has_rule(Rule::Intent)).map(Edge::to_string).collect()
}

/// The declared connections that `objects`, which were written for `policies`, deny all the same.
fn still_blocked<'a>(
    derivation: &'a Derivation<'a>,
    inputs: &Inputs,
    policies: &[Policy<'a>],
    objects: &[Value],
    mode: netenf_api::Mode,
) -> Vec<&'a Edge> {
    let parsed = objects
        .iter()
        .filter_map(|object| parse_object(object["kind"].as_str()?, object.clone()).ok());
    let state = super::StateArgs {
        enforcer: Some(derivation.enforcer),
        cluster_domain: Some(derivation.options.cluster_domain.clone()),
        ..super::StateArgs::default()
    };
    let written = LoadedPolicies::of(parsed.collect(), referenced_objects(inputs), &state);
    netenf_derive::verdicts::still_blocked(derivation, policies, &written.for_expected_pods(), mode)
}

/// Whether the cluster's agent enforces Istio's policies, and so no derived ones.
pub(crate) fn has_agent_for_istio(cluster: &Connection) -> bool {
    cluster.flow_source(None).is_some_and(|source| source.backend == Some(Backend::Istio))
}

/// Says why nothing was derived, and how to go on.
pub(crate) fn no_enforcer(error: NoEnforcer) -> CommandError {
    if error != NoEnforcer::NotFound {
        return CommandError::negative(format!("nothing was derived: {error}")).with_hint(advice![
            "run ",
            Subcommand::Install.with(["--enforce"]),
            " or install a network plugin that enforces them, or name it with --enforcer"
        ]);
    }

    let command = typed_command::with_flag("--enforcer", "other");
    CommandError::negative("nothing was derived, because the cluster's network plugin is unknown")
        .with_hint(format!("for plain NetworkPolicies, run: {command}"))
        .with_hint("if you know the plugin, write its name instead of other; Cilium needs --enforcer cilium")
}

/// The error for derived rules that are meant for such an agent.
pub(crate) fn other_backend_error() -> CommandError {
    CommandError::negative("nothing was written: the agent enforces Istio's policies, and derived rules are NetworkPolicies")
        .with_hint("apply them without --form, or install the agent with --provider node")
}

fn parse_namespace(text: &str) -> Result<String, &'static str> {
    netenf_learn::name::is_namespace_name(text)
        .then(|| text.to_owned())
        .ok_or("not the name of a namespace")
}

/// Fails if `--internet` names no workload.
pub(crate) fn check_internet(derivation: &Derivation<'_>) -> Result<(), CommandError> {
    derivation.unknown_internet_user().map_or(Ok(()), |name| {
        Err(CommandError::usage(format!(
            "--internet names {name}, and no workload with policies has that name"
        ))
        .with_hint("write it like web or deployment/web"))
    })
}
