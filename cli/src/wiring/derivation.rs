//! Reads manifests and the cluster's objects, and derives policies from them.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use netenf_api::Backend;
use netenf_client::Connection;
use netenf_derive::{
    Binding, Derivation, Document, Documents, FindingKind, Hints, NoEnforcer, Options, Plugin,
    Policy, Symbol,
};
use netenf_loader::{SourceArgs, plugin_parser};
use netenf_objects::Object;
use netenf_objects::object::{Detail, parse_object};
use netenf_objects::translation::CILIUM_SETTINGS;
use netenf_proposals::advice;
use netenf_proposals::suggestion::Subcommand;
use serde_json::Value;

use super::policies::{LoadedPolicies, ReferencedObjects, report_note};
use crate::error::CommandError;
use crate::output::report_escaped;
use crate::typed_command;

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
    enforcer: Option<Plugin>,
    /// What the policies protect; begin with application
    #[arg(long, value_enum, default_value_t = Scope::Workload, value_name = "SCOPE")]
    scope: Scope,
    /// With --scope application, who may reach the internet: [KIND/]NAME, all or none
    #[arg(long, value_delimiter = ',', value_name = "WORKLOADS")]
    internet: Vec<String>,
    /// Directions that are denied for all pods of the managed namespaces
    #[arg(long, value_enum, default_value_t = DefaultDeny::Both, value_name = "DIRECTIONS")]
    default_deny: DefaultDeny,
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
    /// Each workload, with only its declared connections
    Workload,
    /// The boundary of each release, kustomization or namespace; the inside stays open
    Application,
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
        inputs.add_running(cluster, &namespaces, secrets)?;
        if secrets == Secrets::Skip {
            report_note(
                "Secrets are not read, so addresses in them get no rule; add --read-secrets",
            );
        }
        Ok(())
    }

    /// Derives the connections. Without `--enforcer`, `enforcer` replaces the search for one.
    pub(crate) fn derive<'a>(
        &self,
        inputs: &'a Inputs,
        enforcer: Option<Plugin>,
    ) -> Result<Derivation<'a>, NoEnforcer> {
        inputs.derive(Options { enforcer: self.enforcer.or(enforcer), ..self.options() })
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

    /// Fails if `--internet` would have no effect.
    pub(crate) fn check_internet(&self, derivation: &Derivation<'_>) -> Result<(), CommandError> {
        if !self.internet.is_empty() && !self.is_for_applications() {
            return Err(CommandError::usage("--internet needs --scope application")
                .with_hint("add it, or declare world in an intent"));
        }
        derivation.unknown_internet_user().map_or(Ok(()), |name| {
            Err(CommandError::usage(format!(
                "--internet names {name}, and no workload with policies has that name"
            ))
            .with_hint("write it like web or deployment/web"))
        })
    }

    /// What the flags say about the cluster.
    pub(crate) fn state_args(&self) -> super::StateArgs {
        let cluster_domain = Some(self.cluster_domain.clone());
        super::StateArgs { enforcer: self.enforcer, cluster_domain, ..super::StateArgs::default() }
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
            enforcer: None,
            scope: match self.scope {
                Scope::Workload => netenf_derive::Scope::Workload,
                Scope::Application => netenf_derive::Scope::Application,
            },
            internet: self.internet.clone(),
            sources: self.source.rendered.application_names(),
            node_resolvers: Vec::new(),
            existing_calls: Vec::new(),
            default_deny: match self.default_deny {
                DefaultDeny::Both => netenf_derive::DefaultDeny::Both,
                DefaultDeny::Ingress => netenf_derive::DefaultDeny::Ingress,
                DefaultDeny::Egress => netenf_derive::DefaultDeny::Egress,
                DefaultDeny::None => netenf_derive::DefaultDeny::None,
            },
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
pub(crate) fn referenced_objects(inputs: &Inputs) -> ReferencedObjects {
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

/// The declared connections that `objects`, which were written for `policies`, deny all the same.
pub(crate) fn still_blocked(
    derivation: &Derivation<'_>,
    inputs: &Inputs,
    policies: &[Policy<'_>],
    objects: &[Value],
    mode: netenf_api::Mode,
) -> BTreeSet<String> {
    let parsed = objects
        .iter()
        .filter_map(|object| parse_object(object["kind"].as_str()?, object.clone()).ok());
    let state = super::StateArgs {
        enforcer: Some(derivation.enforcer),
        cluster_domain: Some(derivation.options.cluster_domain.clone()),
        ..super::StateArgs::default()
    };
    let written = LoadedPolicies::of(parsed.collect(), referenced_objects(inputs), &state);
    let blocked = netenf_derive::audit::still_blocked(
        derivation,
        policies,
        &written.for_expected_pods(),
        mode,
    );
    blocked.into_iter().map(ToString::to_string).collect()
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
        .with_hint("apply them with --form native, or install the agent with --provider node")
}

/// Whether a document could not be read, so that the result is incomplete.
pub(crate) fn is_incomplete(derivation: &Derivation<'_>) -> bool {
    derivation.has_finding(FindingKind::Invalid)
}

/// Whether the result lacks workloads or other objects, so that the exit code is not 0.
pub(crate) fn lacks_objects(derivation: &Derivation<'_>) -> bool {
    is_incomplete(derivation) || derivation.has_finding(FindingKind::Unrendered)
}

fn parse_namespace(text: &str) -> Result<String, &'static str> {
    netenf_learn::name::is_namespace_name(text)
        .then(|| text.to_owned())
        .ok_or("not the name of a namespace")
}
