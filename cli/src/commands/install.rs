//! `install`: installs or upgrades the agent from the Helm chart in this program.

mod certificates;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};

use include_dir::{Dir, include_dir};
use netenf_api::Backend;
use netenf_client::{Agent, Connection};
use netenf_proposals::advice;
use netenf_proposals::text::{Command, Subcommand};
use netenf_proto::netenf::v1::Provider;
use netenf_workspace::other_backend;
use serde_json::{Value, json};
use tempfile::TempDir;

use self::certificates::Certificates;
use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{agrees, can_ask, confirm, escaped, print, report, report_advice};
use crate::wiring::enforcer;
use crate::wiring::helm::{CHART_NAME, Helm, Release};

static CHART: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../charts/network-enforcer");

/// The repository of the agent's image, which the build of a release sets.
const DEFAULT_IMAGE: Option<&str> = option_env!("NETENF_DEFAULT_IMAGE");

const DEFAULT_NAMESPACE: &str = "netenf";

/// Images are pulled in this time, and node agents are replaced a few at a time.
const DEFAULT_TIMEOUT: Duration = Duration::from_mins(5);

const OPEN_CONNECTIONS: &str = "this source misses connections that are open already, such as database pools; \
    a pod on each node finds them, with the node's PID and network namespaces, but without root or capabilities";

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Install or upgrade the agent in the cluster
///
/// It runs helm with the chart of this version, in the namespace netenf unless you give -n. A new
/// installation has no OpenTelemetry Collector, and an upgrade keeps the earlier values. Nothing is
/// blocked until you promote a policy to protect mode, except that --enforce puts the cluster's
/// existing policies in force.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Install the agent, with the source of flows that the cluster has
  kubectl netenf install --image registry.example.com/netenf-agent --sockets

  # The same on flannel or a plain bridge, where nothing else enforces policies
  kubectl netenf install --image registry.example.com/netenf-agent --enforce

  # Check values of the chart without a change
  kubectl netenf install --values values.yaml --dry-run=server

  # Upgrade to the version of this plugin, and add a replica
  kubectl netenf install --set controller.replicas=2")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct Args {
    /// Image of the agent, needed unless the plugin is from a release; the tag defaults to the
    /// plugin's version
    #[arg(long, value_name = "REPOSITORY[:TAG][@DIGEST]")]
    image: Option<String>,
    /// Source of the flows; a new installation takes the first that the cluster has
    #[arg(long, value_name = "NAME", value_parser = ["auto", "cilium", "calico", "istio", "node", "logs"])]
    provider: Option<String>,
    /// Let the node agents enforce policies and report domain names, for a cluster whose network
    /// plugin enforces nothing
    #[arg(long, conflicts_with = "provider")]
    enforce: bool,
    /// Also learn the connections that are open already, with a pod on each node that lists
    /// sockets; it needs the Pod Security level privileged
    #[arg(long)]
    sockets: bool,
    /// Upgrade although the node agents stop enforcing policies, which then block nothing
    #[arg(long)]
    open_cluster: bool,
    /// File with values of the chart (repeatable)
    #[arg(long, value_name = "FILE")]
    values: Vec<PathBuf>,
    /// Value of the chart, as for helm (repeatable)
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
    /// Use the certificates of Goldmane or Hubble Relay without asking
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let helm = Helm::connect(global)?;
    let existing = helm.find_release(global.selected_namespace())?;
    let is_new = existing.is_none();
    let running = existing.as_ref().map(|release| helm.status(release)).transpose()?;
    let (verb, defaults) = match existing.as_ref().zip(running.as_ref()) {
        Some((release, running)) => ("upgraded", args.outdated_values(&helm, release, running)?),
        None => ("installed", args.first_values()?),
    };
    let release = existing.unwrap_or_else(|| Release {
        name: CHART_NAME.to_owned(),
        namespace: global.selected_namespace().unwrap_or(DEFAULT_NAMESPACE).to_owned(),
    });
    let folder = unpack(&defaults, DEFAULT_IMAGE).map_err(cannot_unpack)?;
    let timeout = global.timeout_or(DEFAULT_TIMEOUT);
    let mut arguments = args.for_helm(&release, folder.path());
    let dry_run = [&arguments[..], &["--dry-run=server".to_owned()]].concat();
    let planned: Value = helm.query("install the chart", &dry_run)?;
    match (running.as_ref().is_some_and(enforcer::is_in_release), enforcer::is_in_release(&planned))
    {
        (false, true) => enforcer::refuse_second(&helm.cluster, &planned)?,
        (true, false) if !args.open_cluster => enforcer::refuse_opening(&helm.cluster, &release)?,
        (_, _) => {}
    }
    // A script that does not wait may create its Secret afterwards.
    if !timeout.is_zero() || args.yes || can_ask() {
        arguments.extend(args.offer_certificates(&helm, &release, &planned)?);
    }
    let is_asked = can_ask() && !args.yes && args.dry_run.mode.is_none();
    if is_asked && is_new && lacks_sockets(&planned) {
        report(OPEN_CONNECTIONS);
        arguments.push(format!("--set=nodeAgent.sockets={}", agrees("run these pods")?));
    }

    let answer: Value = helm.query("install the chart", &arguments)?;
    print(&escaped(&format!("release/{} {verb}{}\n", release.name, args.dry_run.suffix())))?;
    let exit = report_notes(answer["info"]["notes"].as_str().unwrap_or_default(), timeout);
    if args.sockets && provider_of(&answer) == Some("node") {
        report("--sockets is not needed, because the node agents also find open connections");
    }
    if lacks_sockets(&answer) {
        let command = Subcommand::Install.with(["--sockets"]);
        report_advice(advice![format!("{OPEN_CONNECTIONS}\nhint: run "), command]);
    }
    if args.dry_run.mode.is_none() && !timeout.is_zero() {
        await_agent(&helm.cluster, &release, timeout)?;
        offer_enforcing(&helm.cluster);
        report_advice(advice![
            "the agent runs; ",
            Command::from(Subcommand::Learn).in_all_namespaces(),
            " shows what it sees, and ",
            Subcommand::Promote.with(["namespace/NAME"]),
            " begins to protect a namespace"
        ]);
    }
    global.reporter.send(other_backend::describe_leftovers(&helm.cluster, backend_of(&answer)));
    Ok(exit)
}

// === impl Args ===

impl Args {
    /// What a new release has instead of the chart's defaults. The collector would need cert-manager.
    fn first_values(&self) -> Result<Value, CommandError> {
        let has_image = self.image.is_some() || DEFAULT_IMAGE.is_some();
        if !has_image && self.values.is_empty() && self.set.is_empty() {
            return Err(CommandError::usage(
                "no image of the agent is given, and this plugin was built without one",
            )
            .with_hint("build one with make image, push it, and add --image REPOSITORY"));
        }
        Ok(json!({
            "controller": {"provider": {"name": "auto"}},
            "telemetry": {"collectorStrategy": "none"},
        }))
    }

    /// The chart's defaults for what was set for another provider. Fails if the new one cannot
    /// enforce the cluster's policies.
    fn outdated_values(
        &self,
        helm: &Helm,
        release: &Release,
        running: &Value,
    ) -> Result<Value, CommandError> {
        let folder = unpack(&default_connection(), DEFAULT_IMAGE).map_err(cannot_unpack)?;
        let planned = helm.try_query(
            &[self.for_helm(release, folder.path()), vec!["--dry-run=server".to_owned()]].concat(),
        );
        let Some(wanted) = planned.as_ref().and_then(provider_of) else { return Ok(json!({})) };
        if let Some(backend) = planned.as_ref().map(backend_of)
            && backend != backend_of(running)
        {
            other_backend::refuse_change(&helm.cluster, backend)?;
        }
        if provider_of(running).is_none_or(|provider| provider == wanted) {
            return Ok(json!({}));
        }
        report("the provider changes, so the earlier endpoint and certificates are not used");
        Ok(default_connection())
    }

    /// Arguments that add the certificates which the provider needs, if the user agrees.
    fn offer_certificates(
        &self,
        helm: &Helm,
        release: &Release,
        planned: &Value,
    ) -> Result<Option<String>, CommandError> {
        let provider = provider_of(planned).unwrap_or_default();
        let needed =
            Certificates::needed(&helm.cluster, provider, &release.namespace, &planned["config"])?;
        let Some(certificates) = needed else { return Ok(None) };
        certificates.require(&helm.cluster)?;
        if self.yes || self.dry_run.mode.is_some() {
            report(&format!("the values {}", certificates.action()));
        } else {
            confirm(&certificates.action())?;
        }
        Ok(Some(format!("--set={}", certificates.values())))
    }

    fn for_helm(&self, release: &Release, folder: &Path) -> Vec<String> {
        let mut arguments = [
            "upgrade",
            "--install",
            "--create-namespace",
            "--reset-then-reuse-values",
            "--output=json",
        ]
        .map(str::to_owned)
        .to_vec();
        arguments.push(format!("--namespace={}", release.namespace));
        let files = [folder.join("defaults.json")].into_iter().chain(self.values.clone());
        arguments.extend(files.map(|path| format!("--values={}", path.display())));
        let image = self.image.iter().flat_map(|image| image_values(image));
        arguments.extend(
            image.map(|(key, value)| format!("--set-literal=controller.image.{key}={value}")),
        );
        arguments.extend(
            self.provider.iter().map(|name| format!("--set=controller.provider.name={name}")),
        );
        if self.enforce {
            arguments.push("--set=controller.provider.name=node,nodeAgent.enforce=true,nodeAgent.dnsNames=true".to_owned());
        }
        if self.sockets && !self.enforce {
            arguments.push("--set=nodeAgent.sockets=true".to_owned());
        }
        arguments.extend(self.set.iter().map(|value| format!("--set={value}")));
        // The provider auto has to look into the cluster, also for a dry run of the client.
        arguments.extend(self.dry_run.mode.map(|_| "--dry-run=server".to_owned()));
        arguments.extend([release.name.clone(), folder.join(CHART_NAME).display().to_string()]);
        arguments
    }
}

/// The provider that the chart chose for a release, as Helm prints it.
fn provider_of(release: &Value) -> Option<&str> {
    argument_of(release, "--provider-name=")
}

fn argument_of<'a>(release: &'a Value, flag: &str) -> Option<&'a str> {
    let (_, rest) = release["manifest"].as_str()?.split_once(flag)?;
    rest.split(|letter: char| !letter.is_ascii_lowercase()).next()
}

/// The backend of a release: that of its provider, unless the agent's arguments name one.
fn backend_of(release: &Value) -> Backend {
    let name = argument_of(release, "--backend=").or_else(|| provider_of(release));
    if name == Some("istio") { Backend::Istio } else { Backend::Kubernetes }
}

/// Whether the release misses open connections, and the user has not decided about that.
fn lacks_sockets(release: &Value) -> bool {
    provider_of(release) != Some("node") && release["config"]["nodeAgent"]["sockets"].is_null()
}

/// The chart's defaults for the connection to the source of flows.
fn default_connection() -> Value {
    let text = CHART.get_file("values.yaml").and_then(|file| file.contents_utf8());
    let all: Value =
        netenf_objects::object::from_yaml(text.unwrap_or_default()).unwrap_or_default();
    json!({
        "controller": {"provider": {"endpoint": "", "tls": all["controller"]["provider"]["tls"]}},
        "nodeAgent": {"certificateSecret": ""},
        "fluentBit": {"certificateSecret": ""},
    })
}

/// `image` becomes the chart's default, so that an upgrade keeps an image that the user chose.
fn unpack(defaults: &Value, image: Option<&str>) -> io::Result<TempDir> {
    let folder = tempfile::tempdir()?;
    fs::write(folder.path().join("defaults.json"), defaults.to_string())?;
    fs::create_dir(folder.path().join(CHART_NAME))?;
    CHART.extract(folder.path().join(CHART_NAME))?;
    if let Some(image) = image {
        let path = folder.path().join(CHART_NAME).join("values.yaml");
        let repository = format!("repository: {}", json!(image));
        fs::write(&path, fs::read_to_string(&path)?.replace(r#"repository: """#, &repository))?;
    }
    Ok(folder)
}

fn cannot_unpack(error: io::Error) -> CommandError {
    CommandError::failed("cannot unpack the chart")
        .with_cause(error)
        .with_hint("set TMPDIR to a writable folder")
}

/// Missing parts are empty, so that they replace those of an earlier image.
fn image_values(image: &str) -> [(&'static str, &str); 3] {
    let (name, digest) = image.split_once('@').unwrap_or((image, ""));
    let tagged = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
    let (repository, tag) = tagged.unwrap_or((name, ""));
    [("repository", repository), ("tag", tag), ("digest", digest)]
}

/// Reports the first paragraph, and what keeps the agent from getting flows. That fails the command,
/// unless it does not wait: a script may create the rest afterwards. The other paragraphs are for users
/// without the plugin.
fn report_notes(notes: &str, timeout: Duration) -> Exit {
    let mut paragraphs = notes.trim().split("\n\n");
    report(&escaped(paragraphs.next().unwrap_or_default()));

    let mut exit = Exit::Done;
    for obstacle in paragraphs.filter_map(|text| text.strip_prefix("WARNING: ")) {
        if timeout.is_zero() {
            report(&escaped(&format!("left to do: {obstacle}")));
        } else {
            report(&escaped(&format!("error: {obstacle}")));
            exit = Exit::Negative;
        }
    }
    exit
}

/// Names `--enforce` if node agents observe a cluster in which no enforcer is found.
fn offer_enforcing(cluster: &Connection) {
    let Ok(status) = Agent::in_cluster(cluster).status() else { return };
    let has_node_agents = status.sources.iter().any(|source| source.provider() == Provider::Node);
    if has_node_agents && status.enforcer.is_empty() {
        report_advice(advice![
            "nothing was found that enforces policies, so protect mode may block nothing\nhint: ",
            Subcommand::Install.with(["--enforce"]),
            " lets the node agents enforce them"
        ]);
    }
}

fn await_agent(
    cluster: &Connection,
    release: &Release,
    timeout: Duration,
) -> Result<(), CommandError> {
    let namespace = &release.namespace;
    if let Some((name, refusal)) = cluster.refused_daemon_set(namespace, &release.name) {
        let message = format!("the release is stored, but daemonset/{name} {refusal}");
        return Err(CommandError::failed(message).with_hint(format!(
            "run kubectl label namespace {namespace} --overwrite pod-security.kubernetes.io/enforce=privileged, and install again"
        )));
    }
    report(&format!("waiting up to {}s for the agent", timeout.as_secs()));
    let start = Instant::now();
    loop {
        let pending = cluster.pending_rollouts(&release.namespace, &release.name)?;
        if pending.is_empty() && cluster.leader().is_ok() {
            return Ok(());
        }
        if start.elapsed() >= timeout {
            let missing = pending
                .first()
                .map_or("no agent leads".to_owned(), |it| format!("{it} is not ready"));
            return Err(CommandError::failed(format!("the release is stored, but {missing} yet"))
                .with_hint(format!(
                    "check it with kubectl describe pods,daemonsets -n {}",
                    release.namespace
                )));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

#[cfg(test)]
mod tests;
