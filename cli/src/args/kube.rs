//! The global flags of kubectl. As there, only the verb `options` lists them.

use std::collections::HashMap;
use std::path::PathBuf;
use std::time::Duration;

use clap::ValueHint::FilePath;
use kube::config::{AuthInfo, Cluster};
use netenf_client::Options;

/// The flags that select and reach a cluster.
#[derive(Clone, Default, clap::Args)]
pub(crate) struct KubeArgs {
    /// Kubeconfig to use instead of KUBECONFIG or ~/.kube/config
    #[arg(long, global = true, hide = true, value_name = "FILE", value_hint = FilePath)]
    kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig to use
    #[arg(long, global = true, hide = true, value_name = "NAME")]
    pub(crate) context: Option<String>,
    /// Cluster of the kubeconfig to use
    #[arg(long, global = true, hide = true, value_name = "NAME")]
    cluster: Option<String>,
    /// User of the kubeconfig to use
    #[arg(long, global = true, hide = true, value_name = "NAME")]
    user: Option<String>,
    /// Address of the API server
    #[arg(short, long, global = true, hide = true, value_name = "URL")]
    server: Option<String>,
    /// User or service account to impersonate
    #[arg(long = "as", global = true, hide = true, value_name = "USER")]
    pub(crate) as_user: Option<String>,
    /// Group to impersonate (repeatable)
    #[arg(long, global = true, hide = true, value_name = "GROUP")]
    as_group: Option<Vec<String>>,
    /// UID to impersonate
    #[arg(long, global = true, hide = true, value_name = "UID")]
    as_uid: Option<String>,
    /// Extra attribute of the user to impersonate (repeatable)
    #[arg(long, global = true, hide = true, value_name = "KEY=VALUE", value_parser = parse_extra)]
    as_user_extra: Vec<(String, String)>,
    /// Bearer token for the API server
    #[arg(long, global = true, hide = true, allow_hyphen_values = true)]
    token: Option<String>,
    /// User name for basic authentication
    #[arg(long, global = true, hide = true, value_name = "NAME")]
    username: Option<String>,
    /// Password for basic authentication
    #[arg(long, global = true, hide = true, allow_hyphen_values = true)]
    password: Option<String>,
    /// Client certificate for TLS
    #[arg(long, global = true, hide = true, value_name = "FILE", value_hint = FilePath)]
    client_certificate: Option<String>,
    /// Key of the client certificate
    #[arg(long, global = true, hide = true, value_name = "FILE", value_hint = FilePath)]
    client_key: Option<String>,
    /// CA certificates to verify the API server with
    #[arg(long, global = true, hide = true, value_name = "FILE", value_hint = FilePath)]
    certificate_authority: Option<String>,
    /// Name to expect in the API server's certificate
    #[arg(long, global = true, hide = true, value_name = "NAME")]
    tls_server_name: Option<String>,
    /// Do not verify the API server's certificate
    #[arg(long, global = true, hide = true, num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", value_name = "BOOL")]
    insecure_skip_tls_verify: Option<bool>,
    /// Time limit of a request, 30s by default; 0 for none
    #[arg(long, global = true, hide = true, value_name = "DURATION", value_parser = parse_timeout)]
    request_timeout: Option<Duration>,
    /// Exit with 1 if the API server sent a warning
    #[arg(long, global = true, hide = true, num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", value_name = "BOOL")]
    pub(crate) warnings_as_errors: Option<bool>,
    /// Log the context and server from 1, and each request from 6
    #[arg(short, long = "v", global = true, hide = true, value_name = "LEVEL")]
    pub(crate) verbosity: Option<u8>,
    /// Namespace of the agent, for users who may not search for it
    #[arg(
        long,
        global = true,
        hide = true,
        value_name = "NAMESPACE",
        env = "NETENF_AGENT_NAMESPACE"
    )]
    agent_namespace: Option<String>,
    /// Namespace of Hubble Relay or Goldmane, if no agent runs and it is not the usual one
    #[arg(long, global = true, hide = true, value_name = "NAMESPACE")]
    pub(crate) source_namespace: Option<String>,
    /// If no agent runs, read the Secret with the certificate for Hubble Relay or Goldmane without asking
    #[arg(long, global = true, hide = true)]
    pub(crate) read_secret: bool,
    /// Reach the agent's gRPC service at this address, without a port-forward
    #[arg(long, global = true, hide = true, value_name = "HOST:PORT")]
    pub(crate) direct: Option<String>,
    // These flags of kubectl have no effect here. Aliases and scripts may pass them.
    #[arg(long, global = true, hide = true)]
    #[arg(aliases = ["kuberc", "log-flush-frequency", "profile", "profile-output", "vmodule"])]
    cache_dir: Vec<String>,
    #[arg(long, global = true, hide = true, alias = "match-server-version", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", value_name = "BOOL")]
    disable_compression: Vec<bool>,
    /// Receives what happens on the connection.
    #[arg(skip)]
    pub(crate) listener: Option<fn(netenf_client::Notice<'_>)>,
}

// === impl KubeArgs ===

impl KubeArgs {
    /// The given flags that choose the cluster and its source of flows. Credentials are left out.
    pub(crate) fn cluster_flags(&self) -> Vec<String> {
        let file = self.kubeconfig.as_ref().map(|file| file.display().to_string());
        let flags = [
            ("--kubeconfig", file),
            ("--context", self.context.clone()),
            ("--cluster", self.cluster.clone()),
            ("--server", self.server.as_deref().map(without_user)),
            ("--source-namespace", self.source_namespace.clone()),
        ];
        flags
            .into_iter()
            .filter_map(|(flag, value)| Some([flag.to_owned(), value?]))
            .flatten()
            .chain(self.read_secret.then(|| "--read-secret".to_owned()))
            .collect()
    }

    /// The first given flag that names a cluster, or a user of one.
    pub(crate) fn first_cluster_flag(&self) -> Option<&'static str> {
        let flags = [
            ("--context", self.context.is_some()),
            ("--kubeconfig", self.kubeconfig.is_some()),
            ("--cluster", self.cluster.is_some()),
            ("--server", self.server.is_some()),
            ("--user", self.user.is_some()),
            ("--as", self.as_user.is_some()),
            ("--as-group", self.as_group.is_some()),
            ("--as-uid", self.as_uid.is_some()),
            ("--as-user-extra", !self.as_user_extra.is_empty()),
            ("--token", self.token.is_some()),
            ("--username", self.username.is_some()),
            ("--password", self.password.is_some()),
            ("--client-certificate", self.client_certificate.is_some()),
            ("--client-key", self.client_key.is_some()),
            ("--certificate-authority", self.certificate_authority.is_some()),
            ("--tls-server-name", self.tls_server_name.is_some()),
            ("--insecure-skip-tls-verify", self.insecure_skip_tls_verify.is_some()),
            ("--source-namespace", self.source_namespace.is_some()),
            ("--read-secret", self.read_secret),
            ("--direct", self.direct.is_some()),
        ];
        flags.into_iter().find(|(_, is_given)| *is_given).map(|(flag, _)| flag)
    }

    /// Whether the server may be another one than that of the context.
    pub(crate) fn overrides_server(&self) -> bool {
        self.cluster.is_some() || self.server.is_some()
    }

    /// The flags that select a kubeconfig, cluster or user, as they are typed. Credentials are left out.
    pub(crate) fn identity_flags(&self) -> Vec<String> {
        let kubeconfig = self.kubeconfig.as_ref().map(|path| path.display().to_string());
        let context = self.context.clone().filter(|_| self.overrides_server());
        let flags = [
            ("kubeconfig", kubeconfig.as_slice()),
            ("context", context.as_slice()),
            ("cluster", self.cluster.as_slice()),
            ("user", self.user.as_slice()),
            ("as", self.as_user.as_slice()),
            ("as-group", self.as_group.as_deref().unwrap_or_default()),
            ("as-uid", self.as_uid.as_slice()),
        ];
        flags
            .iter()
            .flat_map(|(name, values)| values.iter().map(move |value| format!("--{name}={value}")))
            .collect()
    }

    /// The flags for another context. Those that name a server or credentials do not apply to it.
    pub(crate) fn for_context(&self, context: String) -> Self {
        let flags = self.clone();
        Self {
            context: Some(context),
            kubeconfig: flags.kubeconfig,
            as_user: flags.as_user,
            as_group: flags.as_group,
            as_uid: flags.as_uid,
            request_timeout: flags.request_timeout,
            agent_namespace: flags.agent_namespace,
            listener: flags.listener,
            ..Self::default()
        }
    }

    /// The flags as environment variables of Helm, which keep a token out of the process list.
    /// Fails with the name of a flag that Helm does not have.
    pub(crate) fn helm_variables(&self) -> Result<Vec<(&'static str, String)>, &'static str> {
        let unsupported = [
            ("--cluster", self.cluster.is_some()),
            ("--user", self.user.is_some()),
            ("--as-uid", self.as_uid.is_some()),
            ("--as-user-extra", !self.as_user_extra.is_empty()),
            ("--username", self.username.is_some()),
            ("--password", self.password.is_some()),
            ("--client-certificate", self.client_certificate.is_some()),
            ("--client-key", self.client_key.is_some()),
        ];
        if let Some((flag, _)) = unsupported.into_iter().find(|(_, is_given)| *is_given) {
            return Err(flag);
        }
        let flags = self.clone();
        let variables = [
            ("KUBECONFIG", flags.kubeconfig.map(|path| path.display().to_string())),
            ("HELM_KUBECONTEXT", flags.context),
            ("HELM_KUBEAPISERVER", flags.server),
            ("HELM_KUBEASUSER", flags.as_user),
            ("HELM_KUBEASGROUPS", flags.as_group.map(|groups| groups.join(","))),
            ("HELM_KUBETOKEN", flags.token),
            ("HELM_KUBECAFILE", flags.certificate_authority),
            ("HELM_KUBETLS_SERVER_NAME", flags.tls_server_name),
            (
                "HELM_KUBEINSECURE_SKIP_TLS_VERIFY",
                flags.insecure_skip_tls_verify.map(|it| it.to_string()),
            ),
        ];
        Ok(variables.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())
    }

    /// The settings of a connection.
    pub(crate) fn options(&self) -> Options {
        let flags = self.clone();
        let mut extra: HashMap<String, Vec<String>> = HashMap::new();
        for (key, value) in flags.as_user_extra {
            extra.entry(key).or_default().push(value);
        }
        Options {
            kubeconfig: flags.kubeconfig,
            context: flags.context,
            cluster: flags.cluster,
            user: flags.user,
            cluster_overrides: Cluster {
                server: flags.server,
                certificate_authority: flags.certificate_authority,
                tls_server_name: flags.tls_server_name,
                insecure_skip_tls_verify: flags.insecure_skip_tls_verify,
                ..Cluster::default()
            },
            user_overrides: AuthInfo {
                token: flags.token.filter(|token| !token.is_empty()).map(Into::into),
                username: flags.username,
                password: flags.password.map(Into::into),
                client_certificate: flags.client_certificate,
                client_key: flags.client_key,
                impersonate: flags.as_user,
                impersonate_groups: flags.as_group,
                impersonate_uid: flags.as_uid,
                impersonate_user_extra: (!extra.is_empty()).then_some(extra),
                ..AuthInfo::default()
            },
            timeout: flags.request_timeout,
            is_unattended: false,
            agent_namespace: flags.agent_namespace,
            listener: flags.listener,
        }
    }
}

/// Hides the token and the password.
impl std::fmt::Debug for KubeArgs {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.options().fmt(formatter)
    }
}

/// The URL without its user and password.
fn without_user(url: &str) -> String {
    let Some((start, rest)) = url.rsplit_once('@') else { return url.to_owned() };
    let scheme = start.split_once("://").map(|(scheme, _)| format!("{scheme}://"));
    scheme.unwrap_or_default() + rest
}

/// Parses seconds, or a duration with units.
fn parse_timeout(text: &str) -> Result<Duration, &'static str> {
    let with_units = || netenf_objects::time::parse_duration(text);
    let seconds = text.parse().ok().map(Duration::from_secs);
    seconds.or_else(with_units).ok_or("write for example 500ms, 30s or 2m")
}

fn parse_extra(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("write KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    #[rstest]
    #[case::plain("https://other:6443", "https://other:6443")]
    #[case::with_a_password("https://me:se@cret@other:6443", "https://other:6443")]
    #[case::without_a_scheme("me:secret@other", "other")]
    fn a_suggested_command_names_the_same_cluster(#[case] server: &str, #[case] shown: &str) {
        let flags = KubeArgs {
            context: Some("staging".to_owned()),
            server: Some(server.to_owned()),
            token: Some("secret".to_owned()),
            ..KubeArgs::default()
        };
        assert_eq!(flags.cluster_flags(), ["--context", "staging", "--server", shown]);
    }
}
