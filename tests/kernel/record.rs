//! Records what the node agent of a release writes and sends, for `tests/compat`.

use std::fs;
use std::sync::{Arc, Mutex};

use futures_util::stream::{BoxStream, StreamExt as _};
use netenf_proto::netenf::v1::node_flows_server::{NodeFlows, NodeFlowsServer};
use netenf_proto::netenf::v1::{ReportEdgesRequest, ReportEdgesResponse};
use netenf_testkit::compatibility::Release;
use prost::Message as _;
use rustix::process::Signal;
use tokio::runtime::Runtime;
use tonic::transport::server::{Server, TcpIncoming};
use tonic::{Request, Response, Status, Streaming};

use crate::agent::{self, Recorder};
use crate::dns::answer;
use crate::namespace::{Namespace, exchange};
use crate::node::{Node, SERVICE};
use crate::wait;

const FLAGS: &str = "--report-interval=500ms --dns-servers=10.96.0.10";

/// Acknowledges all reports, and keeps each one after its length.
#[derive(Clone, Default)]
pub(crate) struct Reports(Arc<Mutex<Vec<u8>>>);

#[test]
#[ignore = "writes the files of a new release"]
fn record_a_release() {
    let folder = Release::from_environment().unwrap().recorded().join("node");
    let Node { host, web, db, dns, outside } = Node::create().unwrap();
    let _servers = [db.listen(8080), db.listen(5432), host.listen(9100), outside.listen(443)];
    db.shell(
        "nft 'add table ip f; add chain ip f c { type filter hook input priority 0; }; \
         add rule ip f c tcp dport 9999 drop'",
    );
    let _open_before = web.connect("10.244.0.3:5432").unwrap();

    let (runtime, reports) = (Runtime::new().unwrap(), Reports::default());
    let flags = reports.serve(&host, &runtime);
    let reporter = agent::start(&host, "+net_admin,+net_raw", &flags);
    reporter.expect("observing connections");
    let recorder = Recorder::start(&host, FLAGS);

    exchange(&web.udp(0), "10.96.0.10:53", &dns.udp(5353), &answer(b'u'));
    for address in [SERVICE, SERVICE, "[fd00:96::20]:80", "10.244.0.1:9100", "192.0.2.2:443"] {
        web.connect(address).unwrap();
    }
    web.connect("10.244.0.3:81").unwrap_err();
    web.attempt("10.244.0.3:9999");
    wait("the attempt times out", || recorder.read().edges().concat().contains("unanswered"));

    reporter.stop(Signal::TERM);
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("flows.jsonl"), recorder.stop().text()).unwrap();
    fs::write(folder.join("reports.bin"), reports.bytes()).unwrap();
}

impl Reports {
    /// Listens in the node's namespace, and returns the flags with which an agent reports to it.
    pub(crate) fn serve(&self, host: &Namespace, runtime: &Runtime) -> String {
        format!("{FLAGS} {}", self.listen(host, runtime))
    }

    /// Like [`Self::serve`], with only the flags of the connection.
    pub(crate) fn listen(&self, host: &Namespace, runtime: &Runtime) -> String {
        let incoming = host.enter(|| {
            let _runtime = runtime.enter();
            TcpIncoming::bind(([127, 0, 0, 1], 0).into()).unwrap()
        });
        let endpoint = incoming.local_addr().unwrap();
        let service = NodeFlowsServer::new(self.clone());
        runtime.spawn(Server::builder().serve_with_incoming(service, incoming));
        format!("--provider-endpoint={endpoint} --provider-tls-mode=insecure --report-delay=1ms")
    }

    pub(crate) fn bytes(&self) -> Vec<u8> {
        self.0.lock().unwrap().clone()
    }
}

#[tonic::async_trait]
impl NodeFlows for Reports {
    type ReportEdgesStream = BoxStream<'static, Result<ReportEdgesResponse, Status>>;

    async fn report_edges(
        &self,
        request: Request<Streaming<ReportEdgesRequest>>,
    ) -> Result<Response<Self::ReportEdgesStream>, Status> {
        let kept = Arc::clone(&self.0);
        let responses = request.into_inner().map(move |report| {
            let report = report?;
            kept.lock().unwrap().extend(report.encode_length_delimited_to_vec());
            Ok(ReportEdgesResponse { acknowledged_sequence: report.sequence, starting_pods: None })
        });
        Ok(Response::new(responses.boxed()))
    }
}
