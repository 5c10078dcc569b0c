//! Flags about the source of flows.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, anyhow};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use netenf_api::Backend;
use netenf_cluster::named_object::ObjectName;
use netenf_flows::live::otlp::Log;
use netenf_flows::{FORMATS, Format};
use netenf_learn::Provider;
use netenf_tls::ClientAuth;
use rustls::pki_types::ServerName;

use crate::listen_address::ListenAddress;
use crate::source::{
    CertificateObjects, CertificateOrigin, Client, Listener, NodeTokens, Recording, Senders,
    Server, Source,
};

const NODE_ENDPOINT: &str = ":9444";
const OTLP_ENDPOINT: &str = ":4317";
const GOLDMANE_ENDPOINT: &str = "goldmane.calico-system.svc:7443";
const GOLDMANE_CERTIFICATES: &str = "/etc/goldmane/certs";
const HUBBLE_ENDPOINT: &str = "hubble-relay.kube-system.svc:80";
const HUBBLE_TLS_ENDPOINT: &str = "hubble-relay.kube-system.svc:443";

/// Cilium issues Relay's certificate for `*.hubble-relay.cilium.io`, not for its Service.
const HUBBLE_SERVER_NAME: &str = "ui.hubble-relay.cilium.io";

/// The source of flows, and how its connections are secured.
#[derive(Debug, Args)]
pub(crate) struct ProviderArguments {
    /// Source of the flows to learn from [default: none]
    #[arg(long, env = "NETENF_PROVIDER_NAME")]
    provider_name: Option<ProviderName>,

    /// HOST:PORT for cilium and calico, listen address for istio, logs and node, path for replay
    /// [default: the usual one of the provider]
    #[arg(long, env = "NETENF_PROVIDER_ENDPOINT")]
    provider_endpoint: Option<String>,

    /// Log that the shippers send, for the provider logs
    #[arg(long, env = "NETENF_PROVIDER_LOG_FORMAT", value_parser = log_format())]
    provider_log_format: Option<&'static Format>,

    /// Origin of the TLS certificates
    #[arg(long, env = "NETENF_PROVIDER_TLS_MODE")]
    provider_tls_mode: Option<TlsMode>,

    /// Folder with tls.crt, tls.key and ca.crt
    #[arg(long, env = "NETENF_PROVIDER_TLS_CERT_DIR")]
    provider_tls_cert_dir: Option<PathBuf>,

    /// Secret with tls.crt and tls.key, NAMESPACE/NAME
    #[arg(long, env = "NETENF_PROVIDER_TLS_CERT_SECRET")]
    provider_tls_cert_secret: Option<ObjectName>,

    /// `ConfigMap` with the CA certificates, NAMESPACE/NAME [default: the Secret]
    #[arg(long, env = "NETENF_PROVIDER_TLS_CA_CONFIGMAP")]
    provider_tls_ca_configmap: Option<ObjectName>,

    /// Key of the CA certificates in the `ConfigMap` or the Secret
    #[arg(long, env = "NETENF_PROVIDER_TLS_CA_BUNDLE_KEY", default_value = "ca.crt")]
    provider_tls_ca_bundle_key: String,

    /// Host name in the provider's certificate [default: that of --provider-endpoint]
    #[arg(long, env = "NETENF_PROVIDER_TLS_SERVER_NAME")]
    provider_tls_server_name: Option<String>,

    /// Whether log shippers and node agents need a client certificate
    #[arg(long, env = "NETENF_PROVIDER_TLS_CLIENT_AUTH", default_value = "require")]
    provider_tls_client_auth: ClientAuthMode,

    /// `ServiceAccount` of the node agents, NAMESPACE/NAME; each may then report only for the node of
    /// its token
    #[arg(long, env = "NETENF_NODE_AGENT_ACCOUNT")]
    node_agent_account: Option<ObjectName>,

    /// Address for the reports of `netenf-agent node --sockets`, beside cilium, calico or istio
    #[arg(long, env = "NETENF_SOCKETS_BIND_ADDRESS", requires_all = ["provider_name", "sockets_tls_cert_dir"])]
    sockets_bind_address: Option<ListenAddress>,

    /// Folder with tls.crt, tls.key and ca.crt for that address
    #[arg(long, env = "NETENF_SOCKETS_TLS_CERT_DIR", requires = "sockets_bind_address")]
    sockets_tls_cert_dir: Option<PathBuf>,

    /// Namespace of ztunnel; log lines of other namespaces are refused
    #[arg(long, env = "NETENF_ZTUNNEL_NAMESPACE", default_value = "istio-system")]
    ztunnel_namespace: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ProviderName {
    /// The logs of ztunnel, which shippers send over OTLP to :4317
    Istio,
    /// Goldmane, at goldmane.calico-system.svc:7443
    Calico,
    /// Hubble Relay, at hubble-relay.kube-system.svc:80, or :443 with certificates
    Cilium,
    /// Agents on the nodes, which report to :9444
    Node,
    /// The log of --provider-log-format, which shippers send over OTLP to :4317
    Logs,
    /// A recording or a named pipe at --provider-endpoint
    Replay,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "camelCase")]
pub(super) enum TlsMode {
    /// Certificates signed by an issuer in the cluster
    Issuer,
    /// Certificates from a Secret that you manage
    ExistingSecret,
    /// No TLS
    Insecure,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ClientAuthMode {
    /// Mutual TLS
    Require,
    /// Anyone who reaches the address can report flows
    None,
}

// === impl ProviderArguments ===

impl ProviderArguments {
    /// The source of flows; `None` without a provider.
    ///
    /// # Errors
    /// If a flag that the provider needs is missing or invalid.
    pub(crate) fn source(&self) -> anyhow::Result<Option<Arc<dyn Source>>> {
        let Some(name) = self.provider_name else {
            anyhow::ensure!(
                self.provider_endpoint.is_none(),
                "--provider-endpoint needs --provider-name"
            );
            return Ok(None);
        };
        Ok(Some(match name {
            ProviderName::Cilium => Arc::new(self.hubble()?),
            ProviderName::Calico => Arc::new(self.goldmane()?),
            ProviderName::Istio => {
                let log = Log::Ztunnel(self.ztunnel_namespace.clone());
                Arc::new(self.listener(Senders::LogShippers(log), OTLP_ENDPOINT)?)
            }
            ProviderName::Logs => {
                let format = self
                    .provider_log_format
                    .context("--provider-name logs needs --provider-log-format")?;
                Arc::new(self.listener(Senders::LogShippers(Log::Other(format)), OTLP_ENDPOINT)?)
            }
            ProviderName::Node => Arc::new(self.listener(
                Senders::NodeAgents(netenf_flows::node::AgentStates::default()),
                NODE_ENDPOINT,
            )?),
            ProviderName::Replay => {
                let path = self.provider_endpoint.as_ref().context(
                    "--provider-name replay needs the path of a recording as --provider-endpoint",
                )?;
                Arc::new(Recording(path.into()))
            }
        }))
    }

    /// The server for node agents that list sockets, if it is turned on.
    pub(crate) fn sockets(&self) -> Option<Arc<dyn Source>> {
        Some(Arc::new(Listener {
            senders: Senders::NodeAgents(netenf_flows::node::AgentStates::default()),
            address: self.sockets_bind_address?,
            certificates: Some(CertificateOrigin::Folder(self.sockets_tls_cert_dir.clone()?)),
            client_auth: ClientAuth::Required,
            node_tokens: self.node_tokens(),
        }))
    }

    fn node_tokens(&self) -> Option<Arc<NodeTokens>> {
        let account = self.node_agent_account.as_ref();
        account.map(|account| Arc::new(NodeTokens::new(&account.namespace, &account.name)))
    }

    fn hubble(&self) -> anyhow::Result<Client> {
        let wants_tls = self.provider_tls_mode.is_some() || self.provider_tls_server_name.is_some();
        let certificates =
            if wants_tls { self.required_certificates()? } else { self.certificates()? };
        let default = if certificates.is_some() { HUBBLE_TLS_ENDPOINT } else { HUBBLE_ENDPOINT };
        let mut client = self.client(Server::Hubble, default, certificates)?;
        if client.server_name.is_none() && client.endpoint() == HUBBLE_TLS_ENDPOINT {
            client.server_name = Some(HUBBLE_SERVER_NAME.try_into()?);
        }
        Ok(client)
    }

    fn goldmane(&self) -> anyhow::Result<Client> {
        anyhow::ensure!(
            !self.is_insecure(),
            "Goldmane only accepts mutual TLS: leave out --provider-tls-mode insecure"
        );
        let default = || CertificateOrigin::Folder(GOLDMANE_CERTIFICATES.into());
        let certificates = self.certificates()?.unwrap_or_else(default);
        self.client(Server::Goldmane, GOLDMANE_ENDPOINT, Some(certificates))
    }

    fn client(
        &self,
        server: Server,
        default_endpoint: &str,
        certificates: Option<CertificateOrigin>,
    ) -> anyhow::Result<Client> {
        let endpoint = self.provider_endpoint.as_deref().unwrap_or(default_endpoint);
        let address =
            endpoint.parse().map_err(|hint| anyhow!("--provider-endpoint {endpoint}: {hint}"))?;
        let server_name = server_name(self.provider_tls_server_name.as_deref())?;
        Ok(Client { server, address, server_name, certificates })
    }

    fn listener(&self, senders: Senders, default_endpoint: &str) -> anyhow::Result<Listener> {
        let endpoint = self.provider_endpoint.as_deref().unwrap_or(default_endpoint);
        let address = match endpoint.parse() {
            Ok(port @ 1..) => ListenAddress::AllInterfaces(port),
            Ok(0) | Err(_) => endpoint
                .parse()
                .map_err(|hint| anyhow!("--provider-endpoint {endpoint}: {hint}"))?,
        };
        let client_auth = match self.provider_tls_client_auth {
            ClientAuthMode::Require => ClientAuth::Required,
            ClientAuthMode::None => ClientAuth::None,
        };
        let node_tokens = self.node_tokens();
        let certificates = self.required_certificates()?;
        Ok(Listener { senders, address, certificates, client_auth, node_tokens })
    }

    /// The backend of the policies that the provider enforces. Without a provider it is Kubernetes,
    /// since only policies for Kubernetes can be enforced then.
    pub(super) fn backend(&self) -> Backend {
        match self.provider_name {
            Some(ProviderName::Istio) => Backend::Istio,
            Some(
                ProviderName::Calico
                | ProviderName::Cilium
                | ProviderName::Node
                | ProviderName::Logs
                | ProviderName::Replay,
            )
            | None => Backend::Kubernetes,
        }
    }

    /// The provider, if it enforces policies as well.
    pub(crate) fn enforcer(&self) -> Option<Provider> {
        match self.provider_name? {
            ProviderName::Istio => Some(Provider::Ztunnel),
            ProviderName::Calico => Some(Provider::Goldmane),
            ProviderName::Cilium => Some(Provider::Hubble),
            ProviderName::Node => Some(Provider::Node),
            ProviderName::Logs | ProviderName::Replay => None,
        }
    }

    /// Where the certificates are; `None` if the flags name none.
    fn certificates(&self) -> anyhow::Result<Option<CertificateOrigin>> {
        let (folder, secret) = (&self.provider_tls_cert_dir, &self.provider_tls_cert_secret);
        anyhow::ensure!(
            secret.is_some() || self.provider_tls_ca_configmap.is_none(),
            "--provider-tls-ca-configmap needs --provider-tls-cert-secret; \
             in a folder, the CA certificates are in ca.crt"
        );
        match (folder, secret) {
            (Some(_), Some(_)) => anyhow::bail!(
                "leave out --provider-tls-cert-dir or --provider-tls-cert-secret: \
                 the certificates can only be in one place"
            ),
            (None, None) => Ok(None),
            _ if self.is_insecure() => anyhow::bail!(
                "--provider-tls-mode insecure uses no certificates: \
                 leave out --provider-tls-cert-dir and --provider-tls-cert-secret"
            ),
            (Some(folder), None) => Ok(Some(CertificateOrigin::Folder(folder.clone()))),
            (None, Some(secret)) => Ok(Some(CertificateOrigin::Objects(CertificateObjects {
                secret: secret.clone(),
                authorities: self.provider_tls_ca_configmap.clone(),
                authorities_key: self.provider_tls_ca_bundle_key.clone(),
            }))),
        }
    }

    /// Where the certificates are; `None` only if TLS is turned off.
    fn required_certificates(&self) -> anyhow::Result<Option<CertificateOrigin>> {
        let certificates = self.certificates()?;
        anyhow::ensure!(
            certificates.is_some() || self.is_insecure(),
            "the provider needs certificates: set --provider-tls-cert-dir or \
             --provider-tls-cert-secret, or --provider-tls-mode insecure for a trial"
        );
        Ok(certificates)
    }

    fn is_insecure(&self) -> bool {
        self.provider_tls_mode == Some(TlsMode::Insecure)
    }
}

/// Reads the value of `--provider-log-format`.
fn log_format() -> impl TypedValueParser<Value = &'static Format> {
    let logs = || FORMATS.iter().copied().filter(|format| format.is_log);
    PossibleValuesParser::new(logs().map(|format| format.provider))
        .try_map(move |name| logs().find(|format| format.provider == name).ok_or("unknown log"))
}

/// Reads the value of `--provider-tls-server-name`.
pub(super) fn server_name(flag: Option<&str>) -> anyhow::Result<Option<ServerName<'static>>> {
    let name = flag.map(|name| name.to_owned().try_into()).transpose();
    name.context("set --provider-tls-server-name to a host name, without port or wildcard")
}
