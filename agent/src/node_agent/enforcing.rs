//! Runs `netenf-agent node --enforce`: passes the changes of the cluster to the enforcer.
//!
//! Until every kind is listed, the rules of an earlier process stay as they are. Without the API
//! server, the last known policies stay in force.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Context as _;
use k8s_openapi::api::apps::v1::DaemonSet;
use kube::{Api, Client};
use netenf_cluster::Kind;
use netenf_cluster::watch::{self as watches, Change, States, Watches};
use netenf_node::enforcer::{self, Denials, Enforcer, Urgency, remove_rules};
use netenf_node::{Names, Outbox};
use netenf_objects::enforcer::{resource_version, runs_enforcing_agent};
use netenf_objects::index::ModelChange;
use netenf_objects::{EngineFeed, Object, Plugin};
use prometheus_client::registry::Registry;
use tokio::sync::watch;
use tokio::task::block_in_place;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until, timeout};

use super::names_file::NamesFile;
use crate::arguments::{DaemonSetName, NodeArguments};
use crate::metrics::PREFIX;
use crate::metrics_server::{Security, serve_metrics};

/// How often the rules in the kernel are checked, and a failed update is repeated.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(2);

/// The most changes that are applied at once.
const BATCH: usize = 256;

/// How long a stopping agent waits for its `DaemonSet`.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// The state of the loop.
struct Enforcing {
    enforcer: Enforcer,
    feed: EngineFeed,
    /// The name of this node.
    node: String,
    /// Kinds that were not listed yet.
    pending: BTreeSet<Kind>,
    allows_other_enforcer: bool,
    has_started: bool,
    /// Why the last update failed.
    failure: Option<String>,
    /// The largest `resourceVersion` of the NetworkPolicies that the engine has; at least 1.
    policy_version: u64,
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
    let config = flags.config(&node, arguments.resolvers())?;
    let mut registry = Registry::with_prefix(PREFIX);
    let metrics = enforcer::Metrics::new(&mut registry);
    let mut names_file = NamesFile::new(flags.names_file.clone(), names.clone());
    metrics.count_damaged_names(names_file.restore());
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
    serve_metrics(flags.metrics_bind_address, Security::None, client.clone(), registry).await?;
    let mut enforcing = Enforcing {
        enforcer,
        feed: EngineFeed::default(),
        node,
        pending: Kind::for_enforcing().collect(),
        allows_other_enforcer: flags.allow_other_enforcer,
        has_started: false,
        failure: None,
        policy_version: 1,
        outbox,
    };
    tokio::select! {
        Err(error) = enforcing.follow(Watches::start(&client, metrics), fault) => return Err(error),
        never = names_file.save_periodically() => match never {},
        () = signal => {}
    }
    names_file.save();
    if let Some(name) = &flags.daemon_set
        && is_uninstalled(client, name).await
    {
        remove_rules()?;
        tracing::info!("removed the rules, since the DaemonSet no longer enforces");
    }
    Ok(())
}

impl Enforcing {
    /// Runs until enforcing fails.
    async fn follow(
        &mut self,
        mut watches: Watches,
        fault: &watch::Sender<Option<String>>,
    ) -> anyhow::Result<()> {
        let mut maintenance = interval(MAINTENANCE_INTERVAL);
        maintenance.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut changes, mut obstacle) = (Vec::with_capacity(BATCH), Enforcer::find_obstacle());
        let (mut has_changes, mut next_update) = (false, Instant::now());
        loop {
            tokio::select! {
                count = watches.changes.recv_many(&mut changes, BATCH) => {
                    anyhow::ensure!(count > 0, "the watches ended");
                    block_in_place(|| self.apply(changes.drain(..)));
                    has_changes = self.pending.is_empty();
                }
                () = sleep_until(next_update), if has_changes => {
                    let started = Instant::now();
                    block_in_place(|| self.update())?;
                    // Under constant change, updates take at most half of one thread.
                    (has_changes, next_update) = (false, Instant::now() + started.elapsed());
                }
                _ = maintenance.tick(), if self.has_started => block_in_place(|| {
                    if self.enforcer.maintain()? {
                        self.publish(Urgency::Now);
                    }
                    obstacle = Enforcer::find_obstacle();
                    anyhow::Ok(())
                })?,
                Ok(()) = watches.states.changed() => {}
            }
            let found = self.fault(&watches.states.borrow()).or_else(|| obstacle.clone());
            if found.is_some() {
                self.outbox.set_policy_version(0);
            } else if !has_changes {
                self.outbox.set_policy_version(self.policy_version);
            }
            if fault.send_replace(found.clone()) != found && self.has_started {
                match found {
                    Some(cause) => tracing::warn!(cause, "policies may not be enforced"),
                    None => tracing::info!("enforcing policies"),
                }
            }
        }
    }

    fn apply(&mut self, changes: impl Iterator<Item = Change>) {
        let Self { enforcer, feed, pending, policy_version, .. } = self;
        enforcer.change(|engine| {
            for change in changes {
                match change {
                    Change::Applied(object) => {
                        if let Object::NetworkPolicy(policy) = &object {
                            let version = resource_version(&policy.metadata).unwrap_or_default();
                            *policy_version = version.max(*policy_version);
                        }
                        feed.apply(object, engine);
                    }
                    Change::Deleted(object) => feed.delete(&object, engine),
                    Change::Listed(kind, names) => {
                        feed.remove_unlisted(&kind.into(), &names, engine);
                        pending.remove(&kind);
                    }
                    Change::Unreadable(object) => {
                        let (kind, name, message) = (object.kind, object.name, object.message);
                        tracing::warn!(%kind, name, message, "cannot read an object");
                    }
                }
            }
        });
    }

    /// Puts the applied changes in force.
    fn update(&mut self) -> anyhow::Result<()> {
        let change = self.enforcer.change(|engine| self.feed.finish(engine));
        if self.has_started {
            match change {
                Some(ModelChange::Policies) => self.publish(Urgency::Now),
                Some(ModelChange::Endpoints) => self.publish(Urgency::Soon),
                None => {}
            }
            return Ok(());
        }
        let is_other = |plugin: &Plugin| *plugin != Plugin::NODE_AGENT;
        if let Some(other) = self.feed.index().network_plugins().find(is_other)
            // Rules without an agent would be worse than two enforcers.
            && !(self.allows_other_enforcer || self.enforcer.has_earlier_rules())
        {
            anyhow::bail!(
                "{} already enforces NetworkPolicies; remove it, or set --allow-other-enforcer",
                other.title
            );
        }
        self.enforcer.publish(&self.feed.pod_ranges(), Urgency::Now)?;
        self.has_started = true;
        Ok(())
    }

    /// After a failure, the next maintenance tries again.
    fn publish(&mut self, urgency: Urgency) {
        let result = self.enforcer.publish(&self.feed.pod_ranges(), urgency);
        self.failure = result.err().map(|error| format!("{:#}", anyhow::Error::from(error)));
    }

    fn fault(&self, states: &States) -> Option<String> {
        let mut problems = states.iter().filter_map(|(kind, state)| {
            Some(format!("{kind}: {}", state.problem(kind.presence())?))
        });
        let starting = || (!self.has_started).then(|| "the rules are not written yet".to_owned());
        let misnamed = || {
            let is_known = self.feed.index().nodes().any(|node| *node.name == self.node);
            (!is_known).then(|| format!("the cluster has no node {}; set --node-name", self.node))
        };
        self.failure.clone().or_else(|| problems.next()).or_else(starting).or_else(misnamed)
    }
}

/// Whether no agent with `--enforce` follows this one. An uninstall also removes the permission to
/// ask; any other failure is taken for an upgrade.
async fn is_uninstalled(client: Client, DaemonSetName { namespace, name }: &DaemonSetName) -> bool {
    match timeout(STOP_TIMEOUT, Api::<DaemonSet>::namespaced(client, namespace).get(name)).await {
        Ok(Ok(set)) => {
            let pod = set.spec.and_then(|spec| spec.template.spec).unwrap_or_default();
            set.metadata.deletion_timestamp.is_some() || !runs_enforcing_agent(&pod)
        }
        Ok(Err(kube::Error::Api(status))) => matches!(status.code, 401 | 403 | 404),
        Ok(Err(_)) | Err(_) => false,
    }
}
