//! A cluster without any enforcer gets one from `kubectl netenf install --enforce`. It has VXLAN and a
//! DNS cache on each node.

use std::process::Command;

use netenf_image::agent;
use netenf_testkit::background::Background;
use netenf_testkit::binary::workspace_program;
use netenf_testkit::cluster::{Cluster, Dns, Enforcer, Name, Network, Options, host};
use netenf_testkit::command::run;
use netenf_testkit::foreign_crds;
use serde_json::{Value, json};

use crate::namespace::{POLICY, connect_once, pod};
use crate::release::agent_archive;
use crate::{REPOSITORY, condition, wait};

mod overlay;
mod upgrade;

/// Lets `guest` reach the gateway of the nodes only under one of its two names.
const ONE_NAME: &str = "
apiVersion: policy.networking.k8s.io/v1alpha1
kind: AdminNetworkPolicy
metadata: {name: one-name}
spec:
  priority: 1
  subject: {pods: {namespaceSelector: {}, podSelector: {matchLabels: {app: guest}}}}
  egress:
  - {action: Allow, to: [{domainNames: [api.example.test]}]}
  - {action: Deny, to: [{networks: [172.30.0.254/32]}]}";

/// A cluster with the commands of its user.
pub(crate) struct User(pub(crate) Cluster);

#[test]
fn a_cluster_without_an_enforcer_is_protected_until_the_uninstall() {
    if !host::is_supported() {
        return;
    }
    let Some(admin_policies) = foreign_crds::published("AdminNetworkPolicy") else { return };
    let options = Options {
        network: Network::Vxlan,
        dns: Dns::NodeLocal,
        enforcer: Enforcer::None,
        ..Options::default()
    };
    let _turn = crate::lock_own_cluster();
    let user = User(Cluster::start(&Name::unique(), options).unwrap());
    user.install();
    user.kubectl(&format!("create -f {}", admin_policies.display())).unwrap();
    user.start_workloads();
    user.learn_and_protect();
    user.start_with_a_hook();
    overlay::protect_egress(&user);
    overlay::admit_nodes(&user);
    upgrade::send_during_a_rollout(&user);
    user.allow_one_name();

    user.kubectl("create namespace applied").unwrap();
    let apply = format!(
        "apply -n applied -f {REPOSITORY}/docs/demo/shop.yaml --scope workload --form native"
    );
    Background::start(user.plugin(&apply)).ends(0, &["for node", "have put the policies in force"]);
    assert!(
        user.kubectl("get networkpolicies -n=applied -o=yaml").unwrap().contains(overlay::CACHE)
    );

    run(user.0.command("helm").args(["uninstall", "-n=netenf", "network-enforcer"])).unwrap();
    for node in user.0.nodes() {
        wait("no rule is left", || {
            !run(node.command("nft").unwrap().args(["list", "tables"])).unwrap().contains("netenf")
        });
    }
    user.connect("guest", "db:8080", "20s").unwrap();
}

impl User {
    pub(crate) fn install(&self) {
        self.0.load_archive(agent_archive().path()).unwrap();
        let values = "learning.flushInterval=1s,controller.wnpStatusUpdateInterval=1s,\
                      nodeAgent.args={--report-interval=1s,--report-delay=2s}";
        let install = format!("install --image={} --set={values}", agent::NAME);
        Background::start(self.plugin(&install))
            .ends(0, &["hint: kubectl netenf install --enforce"]);
        let text = Background::start(self.plugin("install --enforce")).ends(0, &["upgraded"]);
        assert!(!text.contains("hint: "), "{text}");
    }

    pub(crate) fn start_workloads(&self) {
        let idle = pod("node-1", "exec /agnhost pause");
        let server = pod("node-1", "httpd -p 8080; exec /agnhost pause");
        let client = pod(self.0.nodes().last().unwrap().name(), "exec /agnhost pause");
        for (name, spec) in [("db", server), ("web", client), ("guest", idle)] {
            self.deploy(name, &spec);
        }
        self.kubectl("expose deployment/db --port=8080").unwrap();
        self.0.await_workloads("default").unwrap();
    }

    pub(crate) fn deploy(&self, name: &str, pod: &Value) {
        self.deploy_in("default", name, pod);
    }

    pub(crate) fn deploy_in(&self, namespace: &str, name: &str, pod: &Value) {
        let labels = json!({"app": name});
        let template = json!({"metadata": {"labels": labels}, "spec": pod});
        let spec = json!({"selector": {"matchLabels": labels}, "template": template});
        let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": namespace, "name": name}, "spec": spec});
        self.0.apply(&deployment.to_string()).unwrap();
    }

    fn learn_and_protect(&self) {
        wait("the connection is learned", || {
            self.connect("web", "db:8080", "20s").is_ok()
                && self.kubectl(&format!("get wnpp/{POLICY}")).is_ok()
        });
        run(&mut self.plugin(&format!("promote {POLICY}"))).unwrap();
        let violations = Background::start(self.plugin("violations --watch"));
        let protect = format!(
            "promote {POLICY} --protect --accept=window,new-rules,restart --revert-after=0"
        );
        wait("the preflight passes", || run(&mut self.plugin(&protect)).is_ok());
        // The command has waited for the node, so the very next connection is blocked.
        assert!(self.is_blocked("db:8080"));
        let policy = self.0.admin().get(&format!("-n=default wnp/{POLICY}")).unwrap();
        assert_eq!(condition(&policy, "Enforced"), "True");
        wait("the blocked connection is shown", || {
            violations.text().lines().any(|line| line.contains("guest") && line.contains("protect"))
        });
        self.connect("web", "db:8080", "20s").unwrap();
        assert!(!violations.text().contains("do not see"), "{}", violations.text());
    }

    /// The kubelet publishes the pod's address only after the hook has reached the protected server on
    /// the other node. A pod that the server does not allow never ends its start.
    fn start_with_a_hook(&self) {
        let mut spec = pod("node-2", "exec /agnhost pause");
        spec["containers"][0]["lifecycle"] =
            json!({"postStart": {"exec": {"command": ["sleep", "3600"]}}});
        self.deploy("stranger", &spec);
        let command = ["sh", "-c", &connect_once("db 8080")];
        spec["containers"][0]["lifecycle"] = json!({"postStart": {"exec": {"command": command}}});
        self.deploy("web", &spec);
        self.kubectl("rollout status deployment/web --timeout=3m").unwrap();
    }

    fn allow_one_name(&self) {
        wait("admin policies are served", || self.0.apply(ONE_NAME).is_ok());
        wait("the other name is blocked", || self.is_blocked("other.example.test.:6443"));
        self.connect("guest", "api.example.test.:6443", "20s").unwrap();
        wait("the flows name the admin policy", || {
            run(&mut self.plugin("flows -o=wide --port=6443"))
                .is_ok_and(|text| text.contains("one-name"))
        });
    }

    pub(crate) fn is_blocked(&self, target: &str) -> bool {
        let result = self.connect("guest", target, "3s");
        result.is_err_and(|error| error.to_string().contains("TIMEOUT"))
    }

    pub(crate) fn connect(
        &self,
        from: &str,
        target: &str,
        timeout: &str,
    ) -> anyhow::Result<String> {
        self.kubectl(&format!(
            "exec deployment/{from} -- /agnhost connect --timeout={timeout} {target}"
        ))
    }

    pub(crate) fn kubectl(&self, words: &str) -> anyhow::Result<String> {
        self.0.admin().kubectl(&words.split(' ').collect::<Vec<_>>())
    }

    /// Waits until at least `count` connections are undecided, and keeps all of them blocked.
    pub(crate) fn block_undecided(&self, count: usize) {
        let rows = || run(&mut self.plugin("violations -A --no-headers")).unwrap().lines().count();
        wait("the blocked calls are listed", || rows() >= count);
        if rows() > 0 {
            run(&mut self.plugin("ack --all -A --yes --reason unwanted")).unwrap();
        }
    }

    pub(crate) fn plugin(&self, words: &str) -> Command {
        let mut command = self.0.command(workspace_program("kubectl-netenf"));
        command.args(words.split(' '));
        command
    }
}
