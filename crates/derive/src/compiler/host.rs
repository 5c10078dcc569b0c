//! Resolves host names as the cluster's DNS does.

use std::net::IpAddr;

use super::Compiler;
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, is_domain_name};
use crate::service::Service;

/// The last parts of names that no resolver outside the pod answers, and of usual file names.
const LOCAL_ENDINGS: [&str; 17] = [
    "cfg",
    "conf",
    "crt",
    "example",
    "html",
    "ini",
    "invalid",
    "json",
    "key",
    "localhost",
    "log",
    "pem",
    "sock",
    "toml",
    "txt",
    "yaml",
    "yml",
];

/// With another ending of more than two letters, `a.b` is more likely the Service `a` in `b`.
const TOP_DOMAINS: [&str; 22] = [
    "app", "aws", "biz", "cloud", "com", "corp", "dev", "edu", "goog", "gov", "home", "info",
    "internal", "intranet", "lan", "local", "net", "online", "org", "site", "tech", "xyz",
];

/// What a host name or address means.
pub(crate) enum Host<'a, 'b> {
    Service {
        service: &'b Service<'a>,
        /// Whether the name contains `.svc`, or is the Service's address.
        is_qualified: bool,
    },
    ApiServer,
    /// A name with `.svc` that no known Service has.
    UnknownService,
    /// A domain name or an address outside the cluster.
    Outside(EdgeEnd),
    /// The pod itself, or a word that names nothing.
    Other,
}

impl<'a, 'b> Compiler<'a, 'b> {
    /// Resolves `host` for a pod in `namespace`.
    pub(crate) fn resolve(&self, host: &str, namespace: &str) -> Host<'a, 'b> {
        if let Ok(address) = host.parse() {
            return self.resolve_address(address);
        }
        let domain = format!(".svc.{}", self.options.cluster_domain);
        let qualified =
            [&*domain, ".svc.cluster.local", ".svc"].iter().find_map(|end| host.strip_suffix(end));
        let qualified = qualified.or_else(|| self.without_cluster_domain(host));
        let parts: Vec<&str> = qualified.unwrap_or(host).split('.').collect();
        let service = |namespace, name| self.inventory.service(namespace, name);
        let of_pod = |namespace, name| service(namespace, name).filter(|it| it.is_headless);
        let found = match (&parts[..], qualified.is_some()) {
            (["kubernetes", "default"], _) => return Host::ApiServer,
            ([.., name, namespace], true) => service(namespace, name),
            ([name], false) => service(namespace, name),
            // The search domain of the pod's own namespace comes first.
            ([first, second], false) => {
                let own = of_pod(namespace, second).filter(|_| is_pod_name(first));
                own.or_else(|| service(second, first))
            }
            ([_, name, namespace], false) => of_pod(namespace, name),
            _ => None,
        };
        match (found, &parts[..]) {
            (Some(service), _) => Host::Service { service, is_qualified: qualified.is_some() },
            (None, _) if qualified.is_some() => Host::UnknownService,
            (None, [_, second]) if self.inventory.namespaces.contains_key(*second) => {
                Host::UnknownService
            }
            (None, [pod, name] | [pod, name, _]) if is_member(pod, name, &parts) => {
                Host::UnknownService
            }
            (None, [.., last]) if !is_domain_name(host) || LOCAL_ENDINGS.contains(last) => {
                Host::Other
            }
            (None, [_, last]) if last.len() > 2 && !TOP_DOMAINS.contains(last) => {
                Host::UnknownService
            }
            (None, _) => Host::Outside(EdgeEnd::DomainName(host.to_owned())),
        }
    }

    /// The part of a name before `.svc.`, if the cluster's domain is not known and that part names a
    /// Service.
    fn without_cluster_domain<'h>(&self, host: &'h str) -> Option<&'h str> {
        let (name, _) =
            host.split_once(".svc.").filter(|_| self.options.cluster_domain.is_empty())?;
        let mut labels = name.rsplit('.');
        self.inventory.service(labels.next()?, labels.next()?).map(|_| name)
    }

    fn resolve_address(&self, address: IpAddr) -> Host<'a, 'b> {
        if address.is_loopback() || address.is_unspecified() {
            return Host::Other;
        }
        let text = address.to_string();
        let has_address =
            |service: &&Service<'_>| service.document.value.text("spec.clusterIP") == Some(&text);
        match self.inventory.all_services().find(has_address) {
            Some(service) if (&*service.namespace, &*service.name) == ("default", "kubernetes") => {
                Host::ApiServer
            }
            Some(service) => Host::Service { service, is_qualified: true },
            None => Host::Outside(EdgeEnd::Block(address.into())),
        }
    }
}

/// Whether the `parts` of a name begin with a pod of a StatefulSet and its Service, as `pg-0.pg` does.
fn is_member(pod: &str, service: &str, parts: &[&str]) -> bool {
    let set = pod.rsplit_once('-').map_or(pod, |(set, _)| set);
    is_pod_name(pod)
        && (service.starts_with(set) || set.starts_with(service))
        && parts
            .last()
            .is_some_and(|last| !TOP_DOMAINS.contains(last) && (parts.len() == 2 || last.len() > 2))
}

/// Whether a name ends like that of a pod of a StatefulSet.
fn is_pod_name(name: &str) -> bool {
    name.rsplit_once('-').is_some_and(|(_, ordinal)| ordinal.parse::<u32>().is_ok())
}
