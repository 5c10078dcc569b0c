//! A node whose pods exist in an API server, and an agent that enforces policies on them.

use std::io::{self, Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::sync::Mutex;
use std::{env, fs, thread};

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{Client, ControlPlane, Loan, Options};
use netenf_testkit::deadline::wait_for;
use netenf_testkit::foreign_crds::POLICY_KINDS;
use serde_json::{Value, json};
use socket2::{Domain, Socket, Type};

use crate::controller::{address, relay};
use crate::namespace::Namespace;
use crate::node::Node;
use crate::{TIMEOUT, agent, wait};

pub(super) const POLICIES: &str = "/apis/networking.k8s.io/v1/namespaces/shop/networkpolicies";
pub(super) const PODS: &str = "/api/v1/namespaces/shop/pods";

/// Names the kubeconfig of the API server outside, in the machine of `make test-vm`.
pub(super) const VM_KUBECONFIG: &str = "NETENF_TEST_VM_KUBECONFIG";

/// Denies all connections to `db`.
pub(super) const ISOLATE_DB: &str = "{podSelector: {matchLabels: {app: db}}}";

/// Lets `web` reach the port 8080 of `db`, and nothing else.
pub(super) const WEB_TO_DB: &str = "
podSelector: {matchLabels: {app: db}}
ingress:
- from: [{podSelector: {matchLabels: {app: web}}}]
  ports: [{port: 8080}, {port: 8080, protocol: UDP}]";

/// The pods `web`, `db` and `dns` are in the namespace `shop`, with their name as the label `app`.
pub(super) struct Cluster {
    pub(super) node: Node,
    pub(super) admin: Client,
    /// `None` in the virtual machine.
    pub(super) plane: Option<Loan>,
}

pub(super) struct Agent<'a> {
    pub(super) process: Background,
    host: &'a Namespace,
}

/// A TCP connection whose first packet is sent.
pub(super) struct Attempt {
    socket: Socket,
    /// The length of the agent's log before it.
    log_start: usize,
}

pub(super) fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

pub(super) fn borrow_plane() -> Loan {
    let options = Options { schemaless_kinds: POLICY_KINDS.into(), ..Options::default() };
    ControlPlane::borrow(&options).unwrap()
}

/// `ADDRESS:PORT`
pub(super) fn api_server_address(client: &Client) -> String {
    let kubeconfig = yaml(&fs::read_to_string(client.kubeconfig()).unwrap());
    let server = kubeconfig["clusters"][0]["cluster"]["server"].as_str().unwrap();
    server.trim_start_matches("https://").to_owned()
}

/// In the virtual machine: the client of the API server outside, without the objects of earlier tests.
fn outside_client() -> Option<Client> {
    let client = Client::from_kubeconfig(env::var_os(VM_KUBECONFIG)?.into()).unwrap();
    let group = "/apis/policy.networking.k8s.io";
    for collection in [
        &format!("{PODS}?gracePeriodSeconds=0"),
        POLICIES,
        "/api/v1/nodes",
        "/apis/apps/v1/namespaces/shop/daemonsets",
        &format!("{group}/v1alpha1/adminnetworkpolicies"),
        &format!("{group}/v1alpha1/baselineadminnetworkpolicies"),
        &format!("{group}/v1alpha2/clusternetworkpolicies"),
    ] {
        client.request("DELETE", collection, &Value::Null).unwrap();
    }
    Some(client)
}

impl Cluster {
    /// `None` if this machine cannot run the tests.
    pub(super) fn create() -> Option<Self> {
        let node = Node::create()?;
        let (admin, plane) = if let Some(admin) = outside_client() {
            (admin, None)
        } else {
            let plane = borrow_plane();
            (Client::from_kubeconfig(plane.admin().kubeconfig().into()).unwrap(), Some(plane))
        };
        let cluster = Self { node, admin, plane };
        cluster.forward_api_server(&cluster.node.host);
        let addresses = json!([{"type": "InternalIP", "address": "192.0.2.1"}]);
        let node = json!({
            "metadata": {"name": "node-1"}, "status": {"addresses": addresses},
            "spec": {"podCIDR": "10.244.0.0/24", "podCIDRs": ["10.244.0.0/24", "fd00:244::/64"]},
        });
        cluster.request("POST", "/api/v1/nodes", &node);
        let namespace = json!({"metadata": {"name": "shop", "labels": {"zone": "inner"}}});
        if cluster.request("GET", "/api/v1/namespaces/shop", &Value::Null).is_null() {
            cluster.request("POST", "/api/v1/namespaces", &namespace);
        }
        let account = "/api/v1/namespaces/shop/serviceaccounts/default";
        wait("pods have an account", || !cluster.request("GET", account, &Value::Null).is_null());
        for (name, number) in [("web", 2), ("db", 3), ("dns", 4)] {
            cluster.schedule_pod(name);
            cluster.set_address(name, number);
        }
        Some(cluster)
    }

    #[track_caller]
    pub(super) fn request(&self, method: &str, path: &str, body: &Value) -> Value {
        self.admin.request(method, path, body).unwrap()
    }

    /// Creates a pod without an address.
    pub(super) fn schedule_pod(&self, name: &str) {
        let pod = json!({
            "metadata": {"name": name, "labels": {"app": name}},
            "spec": {"nodeName": "node-1", "containers": [{"name": "main", "image": name}]},
        });
        self.request("POST", PODS, &pod);
    }

    pub(super) fn set_address(&self, pod: &str, number: u8) {
        let [ipv4, ipv6] = [format!("10.244.0.{number}"), format!("fd00:244::{number}")];
        let status = json!({"phase": "Running", "hostIP": "192.0.2.1", "podIP": ipv4, "podIPs": [{"ip": ipv4}, {"ip": ipv6}]});
        self.request("PATCH", &format!("{PODS}/{pod}/status"), &json!({"status": status}));
    }

    pub(super) fn delete_pod(&self, name: &str) {
        self.request("DELETE", &format!("{PODS}/{name}?gracePeriodSeconds=0"), &Value::Null);
    }

    pub(super) fn label_pod(&self, name: &str, labels: &Value) {
        self.request("PATCH", &format!("{PODS}/{name}"), &json!({"metadata": {"labels": labels}}));
    }

    /// Creates or replaces a NetworkPolicy.
    pub(super) fn set_policy(&self, name: &str, spec: &str) {
        self.set(POLICIES, "networking.k8s.io/v1", "NetworkPolicy", name, spec);
    }

    /// Creates or replaces a cluster-wide policy.
    pub(super) fn set_cluster_policy(&self, kind: &str, name: &str, spec: &str) {
        let version = if kind == "ClusterNetworkPolicy" { "v1alpha2" } else { "v1alpha1" };
        let version = format!("policy.networking.k8s.io/{version}");
        let path = format!("/apis/{version}/{}", kind.to_lowercase().replace("policy", "policies"));
        self.set(&path, &version, kind, name, spec);
    }

    /// Starts an agent, and does not wait for it.
    pub(super) fn spawn_agent(&self, capabilities: &str, flags: &str) -> Agent<'_> {
        self.spawn_program(&agent::program(), capabilities, flags)
    }

    /// Like [`Self::spawn_agent`], for the agent at this path.
    pub(super) fn spawn_program(
        &self,
        program: &Path,
        capabilities: &str,
        flags: &str,
    ) -> Agent<'_> {
        self.spawn_on(&self.node.host, program, capabilities, flags)
    }

    /// Like [`Self::spawn_program`], on a node that has [`Self::forward_api_server`].
    pub(super) fn spawn_on<'a>(
        &self,
        host: &'a Namespace,
        program: &Path,
        capabilities: &str,
        flags: &str,
    ) -> Agent<'a> {
        let log = if flags.contains("--log") { "" } else { "--log-level=info,netenf_node=debug" };
        let flags = format!(
            "--enforce --metrics-bind-address=127.0.0.1:0 --health-probe-bind-address=127.0.0.1:0 \
             {log} {flags}"
        );
        let mut command = agent::command_of(program, capabilities, &flags);
        command.env("KUBECONFIG", self.admin.kubeconfig());
        Agent { process: host.enter(|| Background::start(command)), host }
    }

    /// Returns when the policies that exist are in force.
    pub(super) fn start_agent(&self, flags: &str) -> Agent<'_> {
        let agent = self.spawn_agent("+net_admin,+net_raw", flags);
        agent.process.expect("enforcing policies");
        agent
    }

    pub(super) fn has_rules(&self) -> bool {
        self.node.host.shell("nft list tables").contains("netenf")
    }

    fn set(&self, collection: &str, version: &str, kind: &str, name: &str, spec: &str) {
        let path = format!("{collection}/{name}");
        let stored = self.request("GET", &path, &Value::Null);
        let metadata =
            json!({"name": name, "resourceVersion": stored["metadata"]["resourceVersion"]});
        let object =
            json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": yaml(spec)});
        let (method, path) = if stored.is_null() { ("POST", collection) } else { ("PUT", &*path) };
        self.request(method, path, &object);
    }

    /// Lets a node reach the API server at the address in the kubeconfig.
    pub(super) fn forward_api_server(&self, host: &Namespace) {
        let server = api_server_address(&self.admin);
        let listener = host.enter(|| TcpListener::bind(&server).unwrap());
        let target = Mutex::new(server);
        thread::spawn(move || listener.incoming().for_each(|client| drop(relay(client, &target))));
    }
}

impl Agent<'_> {
    /// Starts to connect from `client` to `ADDRESS:PORT`.
    pub(super) fn attempt(&self, client: &Namespace, address: &str) -> Attempt {
        let (address, log_start): (SocketAddr, _) = (address.parse().unwrap(), self.log_length());
        let domain = Domain::for_address(address);
        let socket =
            client.enter(|| Socket::new(domain, Type::STREAM.nonblocking(), None).unwrap());
        let error = socket.connect(&address.into()).unwrap_err();
        assert_eq!(error.raw_os_error(), Some(rustix::io::Errno::INPROGRESS.raw_os_error()));
        Attempt { socket, log_start }
    }

    /// Waits until the server answers, if only with a reset, or until the agent drops the attempt.
    #[track_caller]
    pub(super) fn is_answered(&self, Attempt { socket, log_start }: &Attempt) -> bool {
        let port = socket.local_addr().unwrap().as_socket().unwrap().port();
        let outcome = wait_for(TIMEOUT, "an attempt is answered or dropped", || {
            let is_refused = |error: io::Error| error.kind() == io::ErrorKind::ConnectionRefused;
            if socket.peer_addr().is_ok() || socket.take_error()?.is_some_and(is_refused) {
                return Ok(Some(true));
            }
            Ok(self
                .has_dropped(*log_start, |packet| packet["source_port"] == port)
                .then_some(false))
        });
        assert!(outcome.is_ok(), "{outcome:?}\n{}", self.process.text());
        outcome.unwrap()
    }

    #[track_caller]
    pub(super) fn allows(&self, client: &Namespace, address: &str) -> bool {
        self.is_answered(&self.attempt(client, address))
    }

    pub(super) fn log_length(&self) -> usize {
        self.process.text().len()
    }

    /// Whether the log has a dropped packet after this position.
    pub(super) fn has_dropped(&self, log_start: usize, is_meant: impl Fn(&Value) -> bool) -> bool {
        let text = self.process.text();
        let mut lines = text[log_start..].lines().filter_map(|line| line.parse::<Value>().ok());
        lines.any(|line| {
            line["message"] == "packet" && line["verdict"] != "accepted" && is_meant(&line)
        })
    }

    /// Makes a change, and waits until the agent has put it in force.
    #[track_caller]
    pub(super) fn await_update(&self, change: impl FnOnce()) {
        let updates = || self.metric("update_duration_seconds_count");
        let before = updates();
        change();
        wait("the change is in force", || updates() > before);
    }

    /// The sum of all series of `netenf_node_NAME`.
    pub(super) fn metric(&self, name: &str) -> u64 {
        let (text, name) = (self.get("metrics", "/metrics"), format!("netenf_node_{name}"));
        let series = text.lines().filter(|line| line.starts_with(&name));
        series.map(|line| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap()).sum()
    }

    /// The answer of one of the agent's servers, with its status and headers.
    pub(super) fn get(&self, server: &str, path: &str) -> String {
        let mut stream = self.host.connect(&address(&self.process, server)).unwrap();
        stream.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes()).unwrap();
        io::read_to_string(stream).unwrap()
    }
}

/// Opens a connection, and returns the client's and the server's end.
pub(super) fn open(client: &Namespace, address: &str, server: &TcpListener) -> [TcpStream; 2] {
    let ends = [client.connect(address).unwrap(), server.accept().unwrap().0];
    for end in &ends {
        end.set_read_timeout(Some(TIMEOUT)).unwrap();
        end.set_nodelay(true).unwrap();
    }
    ends
}

/// Sends a byte, and waits until it arrives.
#[track_caller]
pub(super) fn transfer(mut sender: &TcpStream, mut receiver: &TcpStream) {
    sender.write_all(b"?").unwrap();
    receiver.read_exact(&mut [0]).unwrap();
}

/// Sends a byte, and waits until the agent drops it.
#[track_caller]
pub(super) fn assert_cut(agent: &Agent<'_>, mut sender: &TcpStream, mut receiver: &TcpStream) {
    let log_start = agent.log_length();
    let ports = [sender, receiver].map(|end| json!(end.local_addr().unwrap().port()));
    sender.write_all(b"?").unwrap();
    wait("the packet is dropped", || {
        agent.has_dropped(log_start, |packet| ports.contains(&packet["source_port"]))
    });
    receiver.set_nonblocking(true).unwrap();
    assert_eq!(receiver.read(&mut [0]).unwrap_err().kind(), io::ErrorKind::WouldBlock);
}
