//! The status of a cluster: the agent, its source, gaps in the evidence, and the user's rights.

use std::collections::BTreeMap;

use netenf_analysis::recorded_traffic::request::Request;
use netenf_api::{GROUP, Gap};
use netenf_client::{ClientError, Connection, version_skew};
use netenf_store::Resource;
use netenf_workflow::NamespaceStatus;
use netenf_workspace::Session;
use netenf_workspace::denial_reports::DenialReports;
use serde::Serialize;

use super::namespaces::{self, NamespaceJson};
use super::{Args, SHOWN, objects, report_problems, suspensions, unexpected_denials};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, JsonFormat, escaped, print};
use crate::wiring::agent_status::{AgentStatus, Flows};
use crate::wiring::learning_window::LearningWindow;
use crate::wiring::requests::{self, RequestJson};

struct Status<'a> {
    cluster: &'a Connection,
    namespace: Option<&'a str>,
    /// The namespace of `-n`.
    only: Option<&'a str>,
    agent: AgentStatus,
    /// What the user may do, and may not.
    rights: Vec<(&'static str, bool)>,
    /// `None` if the user may not list objects.
    session: Option<Session>,
    namespaces: Vec<NamespaceStatus>,
    requests: Vec<Request>,
    unenforced: Option<String>,
}

/// The output of `-o json` for a cluster.
#[derive(Serialize)]
struct StatusJson<'a> {
    #[serde(flatten)]
    flows: Option<&'a Flows>,
    namespaces: Vec<NamespaceJson<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    requests: Vec<RequestJson<'a>>,
    agent: AgentJson<'a>,
    platform: Option<&'a str>,
    context: &'a str,
    user: Option<String>,
    rights: BTreeMap<&'static str, bool>,
    window: LearningWindow,
    gaps: Vec<&'a Gap>,
    problems: Vec<String>,
}

#[derive(Serialize)]
struct AgentJson<'a> {
    namespace: Option<&'a str>,
    pod: Option<&'a str>,
    version: Option<&'a str>,
    enforcer: Option<&'a str>,
}

pub(super) fn run(
    global: &GlobalArgs,
    cluster: &Connection,
    only: Option<&str>,
    args: &Args,
) -> Result<Exit, CommandError> {
    let namespace = global.selected_namespace();
    let agent = AgentStatus::read(global, cluster)?;
    let rights = rights(cluster, namespace, &agent)?;
    let mut session =
        rights.contains(&("view", true)).then(|| Session::open(&global.workspace())).transpose()?;
    let (namespaces, requests) = match &mut session {
        Some(session) => {
            let list = namespaces::read(session, global, only);
            session.remove_neighbors();
            list
        }
        None => (Vec::from_iter(namespace.map(NamespaceStatus::forbidden)), Vec::new()),
    };
    let unenforced = DenialReports::read(&global.workspace()).unenforced();
    let status = Status {
        cluster,
        namespace,
        only,
        agent,
        rights,
        session,
        namespaces,
        requests,
        unenforced,
    };
    print(&match args.output {
        Some(JsonFormat::Json) => output::json(&status.json())?,
        None => {
            let requests = namespaces::requests_text(&status.namespaces, &status.requests);
            namespaces::text(&status.namespaces) + &requests + &status.text()
        }
    })?;
    status.agent.report_missing();
    Ok(if args.check { report_problems(&status.problems()) } else { Exit::Done })
}

fn rights(
    cluster: &Connection,
    namespace: Option<&str>,
    agent: &AgentStatus,
) -> Result<Vec<(&'static str, bool)>, ClientError> {
    let can = |verb, resource| cluster.can(verb, &format!("{resource}.{GROUP}"), namespace);
    let mut rights = vec![
        ("view", can("list", "workloadnetworkpolicyproposals")?),
        ("review", can("update", "workloadnetworkpolicyproposals")?),
        ("promote", can("create", "workloadnetworkpolicies")?),
    ];
    match &agent.answer {
        Ok(_) => rights.push(("flows", true)),
        Err(error) if error.code() == Some(403) => rights.push(("flows", false)),
        Err(_) => {}
    }
    Ok(rights)
}

/// The problems of the agent and its source.
fn find_problems(agent: &AgentStatus) -> Vec<String> {
    let Some(flows) = &agent.flows else {
        let problem = match (agent.absence(), &agent.answer) {
            (Some(_), _) => "no agent is running",
            (None, Ok(_)) => "the agent has no source of flows",
            (None, Err(_)) => "the state of the agent is unknown",
        };
        return vec![problem.to_owned()];
    };
    let learned = flows.outcomes.as_ref().map_or(flows.received, |outcomes| outcomes.learned);
    let missing = flows.missing_nodes().count();
    [
        agent.version().and_then(version_skew),
        (!flows.source.ready).then(|| "the source is not ready".to_owned()),
        flows.source.is_silent().then(|| "the source is silent".to_owned()),
        (learned == 0).then(|| "nothing was learned".to_owned()),
        (flows.errors > 0).then(|| format!("errors: {}", flows.errors)),
        (flows.lost > 0).then(|| format!("lost by the sources: {}", flows.lost)),
        (missing > 0).then(|| format!("nodes that do not report: {missing}")),
    ]
    .into_iter()
    .flatten()
    .collect()
}

// === impl Status ===

impl Status<'_> {
    fn objects(&self) -> impl Iterator<Item = &Resource> + Clone {
        let all = self.session.iter().flat_map(|session| &session.listing().objects);
        all.map(|stored| &stored.object)
            .filter(|object| self.namespace.is_none_or(|name| object.key().namespace == name))
    }

    fn window(&self) -> LearningWindow {
        LearningWindow::observed(self.objects(), self.cluster.last_flow())
    }

    /// The distinct gaps of the objects, newest first.
    fn gaps(&self) -> Vec<&Gap> {
        let gaps = self.objects().flat_map(Resource::gaps);
        let gaps =
            gaps.map(|gap| ((gap.since.as_ref().map(|it| it.0), &gap.node, &gap.reason), gap));
        gaps.collect::<BTreeMap<_, _>>().into_values().rev().collect()
    }

    fn unexpected_denials(&self) -> Option<String> {
        unexpected_denials(self.session.as_ref()?, self.namespace)
    }

    fn suspensions(&self) -> Option<String> {
        suspensions(self.session.as_ref()?, self.namespace)
    }

    fn open_pods(&self) -> Vec<String> {
        self.session.iter().flat_map(|session| super::open_pods(session, self.namespace)).collect()
    }

    /// The problems for which `--exit-code` fails.
    fn problems(&self) -> Vec<String> {
        let unchecked = match &self.session {
            Some(_) => super::unknown_namespace(&self.namespaces, self.only),
            None => Some("you may not list the proposals and policies".to_owned()),
        };
        unchecked
            .into_iter()
            .chain(self.unexpected_denials())
            .chain(self.unenforced.clone())
            .chain(self.suspensions())
            .chain(self.open_pods())
            .chain(find_problems(&self.agent))
            .collect()
    }

    fn enforcer(&self) -> Option<&str> {
        self.agent.answer.as_ref().ok().map(|it| it.enforcer.as_str()).filter(|it| !it.is_empty())
    }

    fn platform(&self) -> Option<&str> {
        self.agent.answer.as_ref().ok().map(|it| it.platform.as_str()).filter(|it| !it.is_empty())
    }

    fn json(&self) -> StatusJson<'_> {
        let leader = self.agent.leader.as_ref().ok();
        StatusJson {
            flows: self.agent.flows.as_ref(),
            namespaces: namespaces::json(&self.namespaces),
            requests: requests::to_json(&self.requests),
            agent: AgentJson {
                namespace: leader.map(|leader| leader.namespace.as_str()),
                pod: leader.map(|leader| leader.pod.as_str()),
                version: self.agent.version(),
                enforcer: self.enforcer(),
            },
            platform: self.platform(),
            context: self.cluster.context(),
            user: self.cluster.user(),
            rights: self.rights.iter().copied().collect(),
            window: self.window(),
            gaps: self.gaps(),
            problems: self.problems(),
        }
    }

    fn text(&self) -> String {
        let right = |(name, is_held): &(&str, bool)| {
            format!("{name} {}", if *is_held { "yes" } else { "no" })
        };
        let mut lines = vec![
            format!("context     {} ({})", self.cluster.context(), self.cluster.server()),
            format!("namespace   {}", self.namespace.unwrap_or("<all>")),
            format!("user        {}", self.cluster.user().as_deref().unwrap_or("<unknown>")),
            format!("rights      {}", self.rights.iter().map(right).collect::<Vec<_>>().join(", ")),
            format!("agent       {}", self.agent_text()),
            format!("enforcer    {}", self.enforcer().unwrap_or("<unknown>")),
        ];
        if let Some(platform) = self.platform() {
            lines.insert(0, format!("platform    {platform}"));
        }
        for text in self.open_pods() {
            lines.insert(0, format!("OPEN        {text}"));
        }
        if let Some(text) = self.suspensions() {
            lines.insert(0, format!("SUSPENDED   {text}"));
        }
        if let Some(denials) = self.unexpected_denials() {
            lines.insert(0, format!("DEGRADED    {denials}"));
        }
        if let Some(text) = &self.unenforced {
            lines.insert(0, format!("OPEN        {text}"));
        }
        lines.extend(self.agent.lines());
        if let Some(session) = &self.session {
            let gaps = self.gaps();
            lines.extend([objects(session), self.window().line(self.namespace)]);
            lines.push(format!("gaps        {}", gaps.len()));
            lines.extend(gaps.into_iter().take(SHOWN).map(gap_text));
        }
        escaped(&(lines.join("\n") + "\n"))
    }

    fn agent_text(&self) -> String {
        let name = match &self.agent.leader {
            Ok(leader) => format!("{}/{}", leader.namespace, leader.pod),
            Err(_) if self.agent.absence().is_some() => "not running".to_owned(),
            Err(_) => "<unknown>".to_owned(),
        };
        let Some(version) = self.agent.version() else { return name };
        format!("{name}, {}", version_skew(version).unwrap_or(format!("version {version}")))
    }
}

fn gap_text(gap: &Gap) -> String {
    let since = gap.since.as_ref().map_or_default(|time| format!(" from {}", time.0));
    let until = gap.until.as_ref().map_or_default(|time| format!(" to {}", time.0));
    format!("  {:<21} {}{since}{until}", gap.node.as_deref().unwrap_or("all nodes"), gap.reason)
}
