//! Reads manifests and the cluster's objects, and derives policies from them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::ValueEnum;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use netenf_api::metadata::APPLICATION_LABEL;
use netenf_client::Connection;
use netenf_derive::{
    Binding, Derivation, Document, Documents, FindingKind, Hints, Language, NoEnforcer, Options,
    Plugin, Policy, Symbol,
};
use netenf_objects::Object;
use netenf_objects::index::without_promoted;
use netenf_objects::object::{Detail, parse_object};
use netenf_objects::translation::CILIUM_SETTINGS;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::cluster_state::GET_STATE;
use super::object_files::read_files;
use super::policies::ReferencedObjects;
use crate::error::CommandError;

mod running;
mod source;
pub(crate) mod store;
pub(crate) mod summary;

pub(crate) use running::Secrets;

/// The flags that `derive` and `apply` share.
#[derive(Debug, clap::Args)]
pub(crate) struct DeriveArgs {
    #[command(flatten)]
    source: source::SourceArgs,
    /// The network plugin that enforces the policies; by default it is found among the objects
    #[arg(long, value_name = "NAME", ignore_case = true)]
    #[arg(value_parser = super::state_args::plugin_parser())]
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
    #[arg(long, alias = "permissiveness", value_enum, default_value_t = UnknownClients::Closed, value_name = "WHO")]
    unknown_clients: UnknownClients,
    /// Also write rules for connections that are guessed from names
    #[arg(long)]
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
    #[value(alias = "strict")]
    Closed,
    /// The pods of its namespace
    Namespace,
    /// All pods
    Cluster,
}

/// The objects that policies are derived from.
#[derive(Debug, Default)]
pub(crate) struct Inputs {
    pub(crate) manifests: Documents,
    cluster: Documents,
    node_resolvers: Vec<std::net::IpAddr>,
    /// The resources of the cluster that the user may not list in all namespaces.
    pub(crate) forbidden: Vec<&'static str>,
}

// === impl DeriveArgs ===

impl DeriveArgs {
    /// Renders the chart once more; nothing if there is none.
    pub(crate) fn render_chart(&self, namespace: &str) -> Result<Documents, CommandError> {
        self.source.render_chart(namespace)
    }

    /// Whether files, a kustomization or a chart are named.
    pub(crate) fn has_source(&self) -> bool {
        !self.source.is_empty()
    }

    /// Reads the manifests. Objects without a namespace belong to `namespace`.
    pub(crate) fn read(&self, namespace: &str, detail: Detail) -> Result<Inputs, CommandError> {
        Ok(Inputs { manifests: self.source.read(namespace, detail)?, ..Inputs::default() })
    }

    /// Derives the connections. Without `--enforcer`, `enforcer` replaces the search for one.
    pub(crate) fn derive<'a>(
        &self,
        inputs: &'a Inputs,
        enforcer: Option<Plugin>,
    ) -> Result<Derivation<'a>, NoEnforcer> {
        let options = Options {
            enforcer: self.enforcer.or(enforcer),
            node_resolvers: inputs.node_resolvers.clone(),
            ..self.options()
        };
        netenf_derive::derive(&inputs.manifests, &inputs.cluster.objects, &options)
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
            enforcer: None,
            scope: match self.scope {
                Scope::Workload => netenf_derive::Scope::Workload,
                Scope::Application => netenf_derive::Scope::Application,
            },
            internet: self.internet.clone(),
            sources: self.source.rendered.application_names(),
            node_resolvers: Vec::new(),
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

// === impl Inputs ===

impl Inputs {
    /// Adds the objects of `--cluster-state`.
    pub(crate) fn read_state(
        &mut self,
        paths: &[PathBuf],
        namespace: &str,
    ) -> Result<(), CommandError> {
        for path in paths {
            read_files(path, "--cluster-state", &mut |name, text| {
                self.cluster.read(name, text, Detail::Used, namespace)
            })?;
        }
        self.manifests.findings.append(&mut self.cluster.findings);
        if self.cluster.objects.is_empty() && !paths.is_empty() {
            return Err(CommandError::failed("--cluster-state has no Kubernetes objects")
                .with_hint(format!("give the output of {GET_STATE}")));
        }
        Ok(())
    }

    /// Adds the objects of a cluster, or those of `namespace` if the user may not list all.
    pub(crate) fn fetch(
        &mut self,
        cluster: &Connection,
        namespace: &str,
    ) -> Result<(), CommandError> {
        // Reading from memory does not fail.
        let mut add = |list: &str| {
            drop(self.cluster.read("the cluster", list.as_bytes(), Detail::Used, namespace));
        };
        self.forbidden = cluster.list_objects(
            Some(namespace),
            super::cluster_state::policy_resources(),
            &mut add,
        )?;
        cluster.list_route_classes(&mut add)?;
        self.node_resolvers = cluster.node_resolvers();
        Ok(())
    }

    /// The objects that policies of network plugins and meshes refer to.
    pub(crate) fn referenced_objects(&self) -> ReferencedObjects {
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
        let [cluster, manifests] = [&self.cluster, &self.manifests]
            .map(|documents| documents.objects.iter().filter(is_referenced).filter_map(parse));
        let (workloads, others) = manifests.partition(|object| {
            matches!(object, Object::Deployment(_) | Object::StatefulSet(_) | Object::DaemonSet(_))
        });
        ReferencedObjects { base: cluster.chain(others).collect(), workloads }
    }

    /// The native objects for `policies`. Promoted workloads stay out of those for applications.
    pub(crate) fn native_policies(
        &self,
        derivation: &Derivation<'_>,
        policies: &[Policy<'_>],
        language: Language,
    ) -> Vec<Value> {
        let mut objects = netenf_derive::backend::native_policies(derivation, policies, language);
        for object in objects.iter_mut().filter(|_| !derivation.applications.is_empty()) {
            let namespace = object["metadata"]["namespace"].as_str().unwrap_or_default();
            let known = self.cluster.objects.iter().chain(&self.manifests.objects);
            let others = known
                .filter(|other| other.kind() == "NetworkPolicy" && *other.namespace == *namespace)
                .filter_map(|other| NetworkPolicy::deserialize(&other.value).ok());
            let workloads = derivation
                .workloads
                .values()
                .filter(|workload| *workload.id.namespace == *namespace)
                .map(|workload| &workload.labels);
            if let Some(selector) = NetworkPolicy::deserialize(&*object)
                .ok()
                .and_then(|own| without_promoted(own, others, workloads))
            {
                object["spec"]["podSelector"] = json!(selector);
            }
        }
        objects
    }

    /// The policies for applications in the managed namespaces of the cluster.
    pub(crate) fn application_policies(
        &self,
        derivation: &Derivation<'_>,
    ) -> impl Iterator<Item = &Document> {
        self.cluster.objects.iter().filter(|document| {
            document.value["metadata"]["labels"][APPLICATION_LABEL].is_string()
                && derivation.managed_namespaces.contains(&document.namespace)
        })
    }

    /// The native policies of this name in the cluster and in the manifests.
    pub(crate) fn policies<'a>(
        &'a self,
        namespace: &'a str,
        name: &'a str,
    ) -> [Option<&'a Document>; 2] {
        let is_named = |it: &&Document| {
            matches!(it.kind(), "NetworkPolicy" | "CiliumNetworkPolicy")
                && (&*it.namespace, it.name()) == (namespace, name)
        };
        [&self.cluster, &self.manifests].map(|documents| documents.objects.iter().find(is_named))
    }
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
