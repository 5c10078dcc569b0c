//! A program with the protocol and the resource types of the release. It sends what the node agent
//! of the release sent, and uses the resources and fields that this release added.
//!
//! The other files are copied from the release and must not be changed.
#![expect(dead_code, unreachable_pub, reason = "the modules were public ones of a library")]

use std::fmt::Debug;
use std::path::Path;
use std::time::{Duration, SystemTime};
use std::{env, fs};

use anyhow::{Context as _, bail, ensure};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::Timestamp;
use kube::Client;
use kube::api::{Api, Patch, PatchParams, PostParams};
use prost::Message as _;
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};

use backend::Mode;
use flow_source::FlowSource;
use policy::WorkloadNetworkPolicy;
use proposal::WorkloadNetworkPolicyProposal;
use revision::{WorkloadNetworkPolicyRevision, WorkloadNetworkPolicyRevisionSpec};
use v1::controller_client::ControllerClient;
use v1::node_flows_client::NodeFlowsClient;

#[rustfmt::skip]
mod backend;
#[rustfmt::skip]
mod condition;
#[rustfmt::skip]
mod evidence;
#[rustfmt::skip]
mod flow_source;
#[rustfmt::skip]
mod istio;
#[rustfmt::skip]
mod metadata;
#[rustfmt::skip]
mod policy;
#[rustfmt::skip]
mod promotion;
#[rustfmt::skip]
mod proposal;
#[rustfmt::skip]
mod reference;
#[rustfmt::skip]
mod revision;
#[rustfmt::skip]
mod schema;
#[rustfmt::skip]
mod string_enum;
#[rustfmt::skip]
mod violation;

#[allow(clippy::all, clippy::pedantic, reason = "generated code")]
mod v1 {
    include!("netenf.v1.rs");
}

/// Each message that the node agent sent, after its length.
const REPORTS: &[u8] = include_bytes!("../node/reports.bin");

const NAME: &str = "pod-web-egress";
const TIMEOUT: Duration = Duration::from_mins(1);

/// Arguments: the address of the agent's server, the address for node agents, and the folder with
/// the certificates of a node agent.
#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let [_, controller, nodes, certificates] = &env::args().collect::<Vec<_>>()[..] else {
        bail!("expected two addresses and a folder");
    };
    let client = Client::try_default().await?;
    let nodes = connect_as_node(nodes, Path::new(certificates)).await?;
    timeout(TIMEOUT, send_reports(nodes)).await?.context("send the reports")?;
    read_source(&client).await.context("read the FlowSource")?;
    timeout(TIMEOUT, follow_flows(controller)).await?.context("follow flows")?;
    let policy = protect_for_a_time(&client).await.context("protect with a time limit")?;
    add_revision(&client, &policy).await.context("add a revision")
}

async fn connect_as_node(address: &str, certificates: &Path) -> anyhow::Result<Channel> {
    let read = |name| fs::read(certificates.join(name));
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(read("ca.crt")?))
        .identity(Identity::from_pem(read("tls.crt")?, read("tls.key")?));
    Ok(Endpoint::from_shared(format!("https://{address}"))?.tls_config(tls)?.connect().await?)
}

/// Sends each report at the end of its window, and waits until the last one is acknowledged.
async fn send_reports(channel: Channel) -> anyhow::Result<()> {
    let (sender, receiver) = mpsc::channel(1);
    let mut client = NodeFlowsClient::new(channel);
    let mut responses = client.report_edges(ReceiverStream::new(receiver)).await?.into_inner();
    let mut last = 0;
    for report in reports_from_now()? {
        let end = SystemTime::try_from(report.window_end.context("no window")?)?;
        sleep(end.duration_since(SystemTime::now()).unwrap_or_default()).await;
        last = report.sequence;
        sender.send(report).await?;
    }
    while responses.message().await?.context("the stream ended")?.acknowledged_sequence < last {}
    Ok(())
}

/// The recorded reports, with all times moved so that the earliest is within the next second.
fn reports_from_now() -> anyhow::Result<Vec<v1::ReportEdgesRequest>> {
    let (mut rest, mut reports) = (REPORTS, Vec::new());
    while !rest.is_empty() {
        reports.push(v1::ReportEdgesRequest::decode_length_delimited(&mut rest)?);
    }
    let mut times = Vec::new();
    for report in &mut reports {
        times.extend([&mut report.window_start, &mut report.window_end]);
        for edge in &mut report.edges {
            times.extend([&mut edge.first_seen, &mut edge.last_seen, &mut edge.idle_since]);
        }
    }
    let times: Vec<_> = times.into_iter().flatten().collect();
    let earliest = times.iter().map(|time| time.seconds).min().context("no report")?;
    let shift = Timestamp::now().as_second() - earliest;
    for time in times {
        time.seconds += shift;
    }
    Ok(reports)
}

async fn read_source(client: &Client) -> anyhow::Result<()> {
    let sources = Api::<FlowSource>::namespaced(client.clone(), "netenf");
    let has_flows = |source: &FlowSource| source.status.as_ref().is_some_and(|s| s.received > 0);
    let status = wait_for(&sources, flow_source::NAME, has_flows).await?.status;
    let status = status.context("no status")?;
    ensure!(status.provider == "node" && status.last_flow.is_some(), "{status:#?}");
    ensure!((status.lost, status.unreadable) == (0, 0), "{status:#?}");
    Ok(())
}

/// The flows that the agent holds come first, and then a response without an event.
async fn follow_flows(address: &str) -> anyhow::Result<()> {
    let channel = Endpoint::from_shared(format!("http://{address}"))?.connect().await?;
    let request =
        v1::WatchFlowsRequest { follow: true, mark_live: true, last: 1, ..Default::default() };
    let mut flows = ControllerClient::new(channel).watch_flows(request).await?.into_inner();
    for has_event in [true, false] {
        let response = flows.message().await?.context("the stream ended")?;
        ensure!(response.event.is_some() == has_event, "{response:#?}");
    }
    Ok(())
}

async fn protect_for_a_time(client: &Client) -> anyhow::Result<WorkloadNetworkPolicy> {
    let proposals = Api::<WorkloadNetworkPolicyProposal>::namespaced(client.clone(), "default");
    let policies = Api::<WorkloadNetworkPolicy>::namespaced(client.clone(), "default");
    let proposal = wait_for(&proposals, NAME, |proposal| proposal.status.is_some()).await?;
    let mut policy =
        WorkloadNetworkPolicy::new("limited", proposal.spec.to_policy_spec(Mode::Protect));
    let limit = |time: &str| [(metadata::REVERT_AFTER_ANNOTATION.to_owned(), time.to_owned())];
    policy.metadata.annotations = Some(limit("1h").into());
    policies.create(&PostParams::default(), &policy).await?;
    let has_deadline = |policy: &WorkloadNetworkPolicy| {
        let mut annotations = policy.metadata.annotations.iter();
        annotations.any(|annotations| annotations.contains_key(metadata::REVERT_AT_ANNOTATION))
    };
    let policy = wait_for(&policies, "limited", has_deadline).await?;
    ensure!(policy.spec.mode == Mode::Protect, "{policy:#?}");
    let deadline = json!({metadata::REVERT_AT_ANNOTATION: "2026-01-01T00:00:00Z"});
    let patch = Patch::Merge(json!({"metadata": {"annotations": deadline}}));
    policies.patch("limited", &PatchParams::default(), &patch).await?;
    wait_for(&policies, "limited", |policy| policy.spec.mode == Mode::Monitor).await
}

async fn add_revision(client: &Client, policy: &WorkloadNetworkPolicy) -> anyhow::Result<()> {
    let spec = WorkloadNetworkPolicyRevisionSpec {
        revision: 1,
        time: Time(Timestamp::from_second(1_790_000_000)?),
        verb: "import".to_owned(),
        author: Some("program".to_owned()),
        summary: "from another tool".to_owned(),
        object: serde_json::to_value(policy)?,
    };
    let revision = WorkloadNetworkPolicyRevision::new("limited-1", spec);
    let revisions = Api::namespaced(client.clone(), "default");
    let stored = revisions.create(&PostParams::default(), &revision).await?;
    ensure!(stored.spec == revision.spec, "{stored:#?}");
    Ok(())
}

/// Waits until the object exists and `holds` returns true.
async fn wait_for<K>(api: &Api<K>, name: &str, holds: impl Fn(&K) -> bool) -> anyhow::Result<K>
where
    K: Clone + Debug + DeserializeOwned,
{
    let attempts = async {
        loop {
            match api.get_opt(name).await? {
                Some(object) if holds(&object) => return anyhow::Ok(object),
                _ => sleep(Duration::from_millis(100)).await,
            }
        }
    };
    match timeout(TIMEOUT, attempts).await {
        Ok(result) => result,
        Err(_) => bail!("timeout: {:#?}", api.get_opt(name).await?),
    }
}
