//! Runs `netenf-agent node --enforce`: passes the changes of the cluster to the enforcer.
//!
//! Until every kind is listed, the rules of an earlier process stay as they are. Without the API
//! server, the last known policies stay in force.

use std::time::Duration;

use anyhow::Context as _;
use k8s_openapi::api::apps::v1::DaemonSet;
use kube::{Api, Client};
use netenf_cluster::Kind;
use netenf_cluster::health::{self, Schedule, ServerHealth};
use netenf_cluster::watch::{self as watches, States, Watches};
use netenf_node::enforcer::{self, Denials, Enforcer, Urgency, has_rules, remove_rules};
use netenf_node::{Names, Outbox};
use netenf_objects::Plugin;
use netenf_objects::enforcer::runs_enforcing_agent;
use netenf_objects::index::ModelChange;
use netenf_policy::Labels;
use prometheus_client::registry::Registry;
use tokio::sync::watch;
use tokio::task::block_in_place;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until, timeout};

use super::names_file::NamesFile;
use super::objects::Objects;
use super::pod_scanner::PodScanner;
use crate::arguments::{DaemonSetName, EnforcerArguments, NodeArguments};
use crate::http_server::serve_at;
use crate::metrics::PREFIX;
use crate::metrics_server::metrics_router;

/// How often the rules in the kernel are checked, and a failed update is repeated.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(2);

/// How often the writer of the rules is checked while two agents run.
const HANDOVER_INTERVAL: Duration = Duration::from_millis(20);

/// How often new names are saved. A crash loses those of this time.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// The most changes that are applied at once.
const BATCH: usize = 256;

/// How long a stopping agent waits for its `DaemonSet`.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// The state of the loop.
struct Enforcing<'a> {
    flags: &'a EnforcerArguments,
    enforcer: Enforcer,
    objects: Objects,
    scanner: PodScanner,
    names_file: NamesFile,
    /// The name of this node.
    node: String,
    has_started: bool,
    /// Whether the engine has changes that are not in force.
    has_changes: bool,
    /// Why the last update failed.
    failure: Option<String>,
    /// The version of the NetworkPolicies in force.
    enforced_version: u64,
    outbox: Outbox,
}

/// Runs until `signal`. `fault` receives the reason why the agent is not ready.
pub(super) async fn run(
    arguments: &NodeArguments,
    denials: Denials,
    names: Names,
    outbox: Outbox,
    fault: &watch::Sender<Option<String>>,
    signal: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let flags = &arguments.enforcer;
    let node = arguments.node_name()?;
    let config = flags.config(&node, arguments.resolvers());
    let mut registry = Registry::with_prefix(PREFIX);
    let metrics = enforcer::Metrics::new(&mut registry);
    let names_file = NamesFile::new(flags.names_file.clone(), names.clone());
    let enforcer = match Enforcer::new(config, denials, names, metrics) {
        Ok(enforcer) => enforcer,
        // A restart would not help, and would hide the cause from `/readyz`.
        Err(error) => {
            tracing::error!(%error, "no policy is enforced");
            fault.send_replace(Some(error.to_string()));
            signal.await;
            return Ok(());
        }
    };
    let client = Client::try_default()
        .await
        .context("cannot find the cluster's address; run in a pod or set KUBECONFIG")?;
    let metrics = watches::Metrics::for_kinds(&mut registry, Kind::for_enforcing().collect());
    let health = health::start(client.clone(), Schedule::SLOW, health::Metrics::new(&mut registry));
    serve_at("metrics", flags.metrics_bind_address, flags.busy_port(), metrics_router(registry))
        .await?;
    let mut enforcing = Enforcing {
        flags,
        enforcer,
        objects: Objects::new(&node),
        scanner: PodScanner::new(flags.proc_root.clone()),
        names_file,
        node,
        has_started: false,
        has_changes: false,
        failure: None,
        enforced_version: 0,
        outbox,
    };
    tokio::select! {
        Err(error) = enforcing.follow(Watches::start(&client, metrics), &health, fault) => return Err(error),
        () = signal => {}
    }
    if enforcing.has_started {
        enforcing.save_names();
    }
    if let Some(name) = &flags.daemon_set
        && !enforcing.enforcer.is_on_standby()
        && is_uninstalled(client, name, enforcing.node_labels()).await
    {
        remove_rules()?;
        tracing::info!("removed the rules, since the DaemonSet no longer enforces on this node");
    }
    Ok(())
}

impl Enforcing<'_> {
    /// Runs until enforcing fails.
    async fn follow(
        &mut self,
        mut watches: Watches,
        health: &watch::Receiver<ServerHealth>,
        fault: &watch::Sender<Option<String>>,
    ) -> anyhow::Result<()> {
        let [mut maintenance, mut handover, mut saving] =
            [MAINTENANCE_INTERVAL, HANDOVER_INTERVAL, SAVE_INTERVAL].map(|period| {
                let mut ticks = interval(period);
                ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
                ticks
            });
        let (mut changes, mut obstacle) = (Vec::with_capacity(BATCH), Enforcer::find_obstacle());
        let mut next_update = Instant::now();
        loop {
            tokio::select! {
                count = watches.changes.recv_many(&mut changes, BATCH) => {
                    anyhow::ensure!(count > 0, "the watches ended");
                    block_in_place(|| self.apply(changes.drain(..)));
                }
                nodes = self.outbox.next_starting_pods() => {
                    for (node, pods) in nodes {
                        self.has_changes |= self.objects.feed.set_seen_addresses(&node, pods);
                    }
                }
                () = sleep_until(self.scanner.due()), if self.has_started => self.scan(),
                () = sleep_until(next_update), if self.has_changes && self.objects.are_listed() => {
                    let started = Instant::now();
                    block_in_place(|| self.update())?;
                    // Under constant change, updates take at most half of one thread.
                    next_update = Instant::now() + started.elapsed();
                }
                _ = handover.tick(), if self.enforcer.is_handing_over() => self.follow_handover(),
                _ = saving.tick(), if self.has_started => self.save_names(),
                _ = maintenance.tick(), if self.objects.are_listed() => block_in_place(|| {
                    self.has_changes |= !self.has_started;
                    if self.enforcer.maintain()? {
                        self.publish(Urgency::Now);
                    }
                    obstacle = Enforcer::find_obstacle();
                    anyhow::Ok(())
                })?,
                Ok(()) = watches.states.changed() => {}
            }
            let found = self.fault(&watches.states.borrow(), &health.borrow());
            self.report(found.or_else(|| obstacle.clone()), fault);
        }
    }

    fn apply(&mut self, changes: impl Iterator<Item = watches::Change>) {
        self.enforcer
            .change(|engine| changes.for_each(|change| self.objects.apply(change, engine)));
        self.has_changes = true;
    }

    fn scan(&mut self) {
        self.has_changes |= self.objects.feed.set_seen_addresses(&self.node, self.scanner.scan());
    }

    fn follow_handover(&mut self) {
        self.names_file.restore(&self.enforcer);
        if self.enforcer.check_writer() {
            self.publish(Urgency::Now);
        }
    }

    fn save_names(&mut self) {
        self.follow_handover();
        self.names_file.update(&self.enforcer);
    }

    /// Tells the controller, the probes and the log about a fault, or that there is none.
    fn report(&self, found: Option<String>, fault: &watch::Sender<Option<String>>) {
        let version = if found.is_some() { 0 } else { self.enforced_version };
        self.outbox.set_state(version, &self.scanner.announced);
        if !fault.send_if_modified(|known| std::mem::replace(known, found.clone()) != found) {
            return;
        }
        match found {
            Some(cause) if self.has_started => {
                tracing::warn!(cause, "policies may not be enforced");
            }
            Some(cause) if self.objects.are_listed() && self.model_fault().is_some() => {
                tracing::warn!(cause, "not ready to take over");
            }
            Some(_) => {}
            None => tracing::info!("enforcing policies"),
        }
    }

    /// Puts the applied changes in force.
    fn update(&mut self) -> anyhow::Result<()> {
        if !self.has_started {
            self.scan();
        }
        let change = self.enforcer.change(|engine| self.objects.feed.finish(engine));
        self.scanner.set_starting(self.objects.feed.starting_pods());
        match change {
            _ if !self.has_started => self.start()?,
            Some(ModelChange::Policies) => self.publish(Urgency::Now),
            Some(ModelChange::Endpoints) => self.publish(Urgency::Soon),
            None => {}
        }
        (self.has_changes, self.enforced_version) = (false, self.objects.policy_version);
        Ok(())
    }

    /// Writes the first rules, unless those of a running agent are better.
    fn start(&mut self) -> anyhow::Result<()> {
        if self.model_fault().is_some() && self.enforcer.is_on_standby() {
            return Ok(());
        }
        let is_other = |plugin: &Plugin| *plugin != Plugin::NODE_AGENT;
        if let Some(other) = self.objects.feed.index().network_plugins().find(is_other)
            // Rules without an agent would be worse than two enforcers.
            && !(self.flags.allow_other_enforcer || has_rules())
        {
            anyhow::bail!(
                "{} already enforces NetworkPolicies; remove it, or set --allow-other-enforcer",
                other.title
            );
        }
        self.names_file.restore(&self.enforcer);
        self.enforcer.publish(&self.objects.feed.pod_ranges(), Urgency::Now)?;
        self.has_started = true;
        Ok(())
    }

    /// After a failure, the next maintenance tries again.
    fn publish(&mut self, urgency: Urgency) {
        let result = self.enforcer.publish(&self.objects.feed.pod_ranges(), urgency);
        self.failure = result.err().map(|error| format!("{:#}", anyhow::Error::from(error)));
    }

    fn fault(&self, states: &States, health: &ServerHealth) -> Option<String> {
        let mut problems = states.iter().filter_map(|(kind, state)| {
            Some(format!("{kind}: {}", state.problem(kind.presence())?))
        });
        let starting = || (!self.has_started).then(|| "the rules are not written yet".to_owned());
        let unreachable = || match health {
            ServerHealth::Unavailable(cause) => {
                Some(format!("cannot reach the API server: {cause}"))
            }
            ServerHealth::Available | ServerHealth::Unknown => None,
        };
        self.failure
            .clone()
            .or_else(|| problems.next())
            .or_else(unreachable)
            .or_else(|| self.model_fault())
            .or_else(starting)
    }

    /// `None` if the node is not known.
    fn node_labels(&self) -> Option<Labels> {
        let mut nodes = self.objects.feed.index().nodes();
        nodes.find(|node| *node.name == self.node).map(|node| node.labels.clone())
    }

    /// Why the engine lacks a policy, or the pods of this node.
    fn model_fault(&self) -> Option<String> {
        let is_known = self.node_labels().is_some();
        let misnamed = || format!("the cluster has no node {}; set --node-name", self.node);
        self.objects.fault().or_else(|| (self.objects.are_listed() && !is_known).then(misnamed))
    }
}

/// Whether no agent with `--enforce` follows this one on the node with `labels`. An uninstall also
/// removes the permission to ask; any other failure is taken for an upgrade.
async fn is_uninstalled(
    client: Client,
    DaemonSetName { namespace, name }: &DaemonSetName,
    labels: Option<Labels>,
) -> bool {
    match timeout(STOP_TIMEOUT, Api::<DaemonSet>::namespaced(client, namespace).get(name)).await {
        Ok(Ok(set)) => {
            let pod = set.spec.and_then(|spec| spec.template.spec).unwrap_or_default();
            let is_deselected = labels.is_some_and(|labels| {
                let mut selector = pod.node_selector.iter().flatten();
                selector.any(|(key, value)| labels.value(key) != Some(value.as_str()))
            });
            set.metadata.deletion_timestamp.is_some()
                || is_deselected
                || !runs_enforcing_agent(&pod)
        }
        Ok(Err(kube::Error::Api(status))) => matches!(status.code, 401 | 403 | 404),
        Ok(Err(_)) | Err(_) => false,
    }
}
