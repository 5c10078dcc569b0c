//! Merges kubeconfig files and flags by the rules of kubectl, without its default of localhost:8080.
//!
//! <https://kubernetes.io/docs/concepts/configuration/organize-cluster-access-kubeconfig/>

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use kube::Config;
use kube::config::{AuthInfo, Cluster, Context, ExecAuthCluster, Kubeconfig, KubeconfigError};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::options::Options;
use super::proxy;
use crate::error::ClientError;

pub(super) const VIEW: &str = "check the kubeconfig with kubectl config view --minify";

/// Reads the kubeconfig that the options name, or merges the default ones.
pub fn read_kubeconfig(options: &Options) -> Result<Kubeconfig, ClientError> {
    match options.kubeconfig.as_deref() {
        Some(path) => read(path).map_err(|error| unreadable(path, &error)),
        None => merge(&default_paths()),
    }
}

/// The name of the selected context, and its settings.
pub(super) fn load(options: &Options) -> Result<(String, Config), ClientError> {
    let file = read_kubeconfig(options)?;
    let name = given(options.context.as_ref()).or(file.current_context.clone());
    let contexts = file.contexts.iter().map(|it| (&it.name, &it.context));
    let context = find("context", name.as_deref(), contexts)?;
    let cluster_name = given(options.cluster.as_ref()).or(given(Some(&context.cluster)));
    let clusters = file.clusters.iter().map(|it| (&it.name, &it.cluster));
    let cluster = find("cluster", cluster_name.as_deref(), clusters)?;
    let cluster = override_cluster(cluster, &options.cluster_overrides);
    if cluster.server.is_none() && cluster_name.is_none() {
        return without_server(&file, &context, options);
    }
    let users = file.auth_infos.iter().map(|it| (&it.name, &it.auth_info));
    let user = match given(options.user.as_ref()) {
        Some(name) => find("user", Some(&name), users)?,
        None => find("user", context.user.as_deref(), users).unwrap_or_default(),
    };
    let user = override_user(user, &options.user_overrides)?;
    Ok((name.unwrap_or_default(), build(&cluster, user, given(context.namespace.as_ref()))?))
}

/// To kubectl, an empty value is the same as none.
fn given(value: Option<&String>) -> Option<String> {
    value.filter(|value| !value.is_empty()).cloned()
}

fn default_paths() -> Vec<PathBuf> {
    match std::env::var_os("KUBECONFIG").filter(|list| !list.is_empty()) {
        Some(list) => std::env::split_paths(&list).collect(),
        None => std::env::home_dir().iter().map(|home| home.join(".kube").join("config")).collect(),
    }
}

/// Merges the files that exist. The first one that sets a value wins.
fn merge(paths: &[PathBuf]) -> Result<Kubeconfig, ClientError> {
    paths.iter().try_fold(Kubeconfig::default(), |merged, path| match read(path) {
        Err(KubeconfigError::ReadConfig(error, _)) if error.kind() == ErrorKind::NotFound => {
            Ok(merged)
        }
        next => next.and_then(|next| merged.merge(next)).map_err(|error| unreadable(path, &error)),
    })
}

fn read(path: &Path) -> Result<Kubeconfig, KubeconfigError> {
    let file = Kubeconfig::read_from(path)?;
    Ok(Kubeconfig { current_context: given(file.current_context.as_ref()), ..file })
}

fn unreadable(path: &Path, error: &KubeconfigError) -> ClientError {
    let cause = match error {
        KubeconfigError::ReadConfig(error, _) => error.to_string(),
        // The parser's message quotes the lines around the error, which may hold a key.
        KubeconfigError::Parse(error) => match error.location() {
            Some(at) => format!("it is not valid at line {}, column {}", at.line(), at.column()),
            None => "it is not valid".to_owned(),
        },
        other => other.to_string(),
    };
    ClientError::config(
        format!("cannot read the kubeconfig {}: {cause}", path.display()),
        "correct the file, or name another one with --kubeconfig FILE",
    )
}

/// The entry with this name; an empty one if there is no name.
fn find<'a, T: Clone + Default + 'a>(
    kind: &str,
    name: Option<&str>,
    mut entries: impl Iterator<Item = (&'a String, &'a Option<T>)>,
) -> Result<T, ClientError> {
    let Some(name) = name else { return Ok(T::default()) };
    let (_, entry) = entries.find(|(other, _)| *other == name).ok_or_else(|| {
        ClientError::config(
            format!("the kubeconfig has no {kind} {name:?}"),
            format!("list the names with kubectl config get-{kind}s"),
        )
    })?;
    Ok(entry.clone().unwrap_or_default())
}

/// Uses the pod's service account, unless the user meant a kubeconfig.
fn without_server(
    file: &Kubeconfig,
    context: &Context,
    options: &Options,
) -> Result<(String, Config), ClientError> {
    if !file.clusters.is_empty() || options.kubeconfig.is_some() {
        return Err(ClientError::config(
            "the kubeconfig has no current context with a cluster",
            "add --context NAME, or run kubectl config use-context NAME",
        ));
    }
    let mut config = Config::incluster().map_err(|_| ClientError::NoCluster)?;
    config.auth_info = override_user(config.auth_info, &options.user_overrides)?;
    config.default_namespace =
        given(context.namespace.as_ref()).unwrap_or(config.default_namespace);
    Ok(("in-cluster".to_owned(), config))
}

fn override_cluster(mut cluster: Cluster, flags: &Cluster) -> Cluster {
    if let Some(server) = given(flags.server.as_ref()) {
        (cluster.server, cluster.tls_server_name) = (Some(server), None);
    }
    if flags.certificate_authority.is_some() || flags.insecure_skip_tls_verify == Some(true) {
        cluster.certificate_authority.clone_from(&flags.certificate_authority);
        (cluster.certificate_authority_data, cluster.insecure_skip_tls_verify) = (None, None);
    }
    let with_scheme =
        |url: String| if url.contains("://") { url } else { format!("https://{url}") };
    Cluster {
        server: given(cluster.server.as_ref()).map(with_scheme),
        tls_server_name: given(flags.tls_server_name.as_ref().or(cluster.tls_server_name.as_ref())),
        insecure_skip_tls_verify: flags
            .insecure_skip_tls_verify
            .or(cluster.insecure_skip_tls_verify),
        certificate_authority_data: given(cluster.certificate_authority_data.as_ref()),
        ..cluster
    }
}

fn override_user(mut user: AuthInfo, flags: &AuthInfo) -> Result<AuthInfo, ClientError> {
    let flags = flags.clone();
    if flags.token.is_some() || flags.password.is_some() {
        (user.token, user.password) = (flags.token, flags.password);
        (user.token_file, user.exec, user.auth_provider) = (None, None, None);
    }
    if flags.client_certificate.is_some() {
        (user.client_certificate, user.client_certificate_data) = (flags.client_certificate, None);
        user.exec = None;
    }
    if flags.client_key.is_some() {
        (user.client_key, user.client_key_data) = (flags.client_key, None);
    }
    user.username = flags.username.or(user.username);
    user.impersonate = given(flags.impersonate.as_ref()).or(given(user.impersonate.as_ref()));
    user.impersonate_uid = given(flags.impersonate_uid.or(user.impersonate_uid).as_ref());
    user.impersonate_groups = flags.impersonate_groups.or(user.impersonate_groups);
    user.impersonate_user_extra = flags.impersonate_user_extra.or(user.impersonate_user_extra);
    let has_groups = user.impersonate_groups.as_ref().is_some_and(|groups| !groups.is_empty());
    if user.impersonate.is_none() && (has_groups || user.impersonate_uid.is_some()) {
        return Err(ClientError::config(
            "cannot impersonate a group or UID without a user",
            "add --as USER",
        ));
    }
    Ok(user)
}

/// kube's own conversion fails on values of `NO_PROXY` that kubectl accepts.
fn build(
    cluster: &Cluster,
    mut user: AuthInfo,
    namespace: Option<String>,
) -> Result<Config, ClientError> {
    let url = cluster.server.as_ref().and_then(|url| url.parse().ok());
    let mut config = Config::new(url.ok_or_else(|| invalid("the server is missing or not a URL"))?);
    let loaded = ExecAuthCluster::try_from(cluster).map_err(invalid)?;
    config.root_cert =
        loaded.certificate_authority_data.as_deref().map(certificates).transpose()?;
    if let Some(plugin) = user.exec.as_mut().filter(|plugin| plugin.provide_cluster_info) {
        plugin.cluster = Some(loaded);
    }
    config.auth_info = user;
    config.default_namespace = namespace.unwrap_or(config.default_namespace);
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify == Some(true);
    config.tls_server_name.clone_from(&cluster.tls_server_name);
    let proxy = given(cluster.proxy_url.as_ref());
    config.proxy_url = proxy::select(&config.cluster_url, proxy, |name| std::env::var(name).ok())?;
    if config.cluster_url.scheme_str() != Some("https") {
        config.auth_info = only_impersonation(config.auth_info);
    }
    Ok(config)
}

/// Like kubectl, this client sends no credentials without TLS.
fn only_impersonation(user: AuthInfo) -> AuthInfo {
    AuthInfo {
        impersonate: user.impersonate,
        impersonate_uid: user.impersonate_uid,
        impersonate_groups: user.impersonate_groups,
        impersonate_user_extra: user.impersonate_user_extra,
        ..AuthInfo::default()
    }
}

fn certificates(pem: &[u8]) -> Result<Vec<Vec<u8>>, ClientError> {
    let all: Option<Vec<_>> =
        CertificateDer::pem_slice_iter(pem).map(|it| Some(it.ok()?.to_vec())).collect();
    all.filter(|all| !all.is_empty())
        .ok_or_else(|| invalid("the certificate authority is not a PEM certificate"))
}

pub(super) fn invalid(cause: impl std::fmt::Display) -> ClientError {
    ClientError::config(format!("cannot use the kubeconfig: {cause}"), VIEW)
}
