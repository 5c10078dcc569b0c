//! The chart's pods, rights, upgrade and uninstallation.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use netenf_proto::netenf::v1::controller_client::ControllerClient;
use netenf_proto::netenf::v1::{StatusRequest, StatusResponse};
use netenf_testkit::cluster::Cluster;
use netenf_testkit::command::run;
use tonic::transport::Endpoint;

use crate::namespace::{Namespace, POLICY};
use crate::release::{self, Agent, Release};
use crate::{await_equal, kubectl, try_kubectl, wait};

#[test]
fn the_agents_run_without_privileges() {
    let Some(_release) = Release::shared() else { return };
    let agent = Agent::leader();
    assert_eq!(
        ["Uid", "CapBnd", "NoNewPrivs", "Seccomp"].map(|field| agent.process_status(field)),
        ["65532", "0000000000000000", "1", "2"]
    );
    assert_refused(&format!("-n=netenf exec {} -- sh", agent.name()), "executable file not found");
    let account = "--as=system:serviceaccount:netenf:network-enforcer-controller-manager";
    kubectl(&format!("{account} get pods -A"));
    assert_refused(&format!("{account} -n=netenf get secrets"), "forbidden");
    assert_refused(&format!("{account} -n=netenf delete pod {}", agent.name()), "forbidden");
}

#[test]
fn admission_roles_and_network_policies_refuse_what_they_should() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::monitored("rights");
    for role in ["viewer", "reviewer", "promoter"] {
        shop.kubectl(&format!(
            "create rolebinding {role} --clusterrole=network-enforcer-{role} --user={role}"
        ));
        wait("the role applies", || {
            try_kubectl(&format!("-n=rights --as={role} get wnpp/deployment-web-egress")).is_ok()
        });
    }
    let promote =
        "-n=rights label wnpp/deployment-web-egress networkenforcer.kubewarden.io/promote";
    assert_refused(&format!("{promote}=monitor --as=viewer"), "cannot patch");
    assert_refused(&format!("{promote}=monitor --as=reviewer"), "ValidatingAdmissionPolicy");
    assert_refused(&format!("{promote}=enforce --as=promoter"), "set it to monitor");
    kubectl(&format!("{promote}=monitor --as=promoter"));
    shop.await_condition("deployment-web-egress", "Ready", "True");

    let agent = Agent::leader();
    let collector = "network-enforcer-otel-collector.netenf";
    for (host, metrics, other) in [(agent.address(), 8443, 8081), (collector, 9090, 4317)] {
        assert!(shop.connects("guest", &format!("{host}:{metrics}")));
        assert!(!shop.connects("guest", &format!("{host}:{other}")));
    }
}

#[test]
fn only_a_permitted_port_forward_reaches_the_grpc_api() {
    let Some(_release) = Release::shared() else { return };
    let agent = Agent::leader();
    // NetworkPolicies do not apply to the pod's own node.
    let is_open = |port| {
        let mut netcat = agent.node().command("busybox").unwrap();
        run(netcat.args(["nc", "-w", "20", agent.address(), port, "-e", "true"])).is_ok()
    };
    assert_eq!(["8081", "9443"].map(is_open), [true, false]);

    kubectl("-n=netenf delete role,rolebinding pod-reader forwarder --ignore-not-found");
    grant("pod-reader", "get", "pods");
    let refusal = forwarded_status(&agent).unwrap_err();
    assert!(refusal.contains(r#"cannot create resource "pods/portforward""#), "{refusal}");
    grant("forwarder", "create", "pods/portforward");
    // On a busy machine, the leader may change at any time.
    wait("the leader reports its role", || {
        let agent = Agent::leader();
        let status = forwarded_status(&agent).unwrap();
        assert_eq!(status.pod, agent.name());
        status.role().as_str_name() == "ROLE_ACTIVE"
    });
}

#[test]
fn upgrade_and_uninstall_keep_policies_and_protection() {
    let Some(_release) = Release::exclusive() else { return };
    let shop = Namespace::monitored("upgrade");
    let old = Agent::leader();
    assert!(shop.connects("guest", "db:8081"));
    release::install(&["--set=learning.maxRules=200"]);
    assert!(Agent::all().iter().all(|agent| agent.name() != old.name()));
    assert!(shop.connects("guest", "db:8082"));
    await_equal(|| shop.violations(), &["guest > db:8081 x1", "guest > db:8082 x1"]);
    shop.acknowledge_all();
    shop.protect(POLICY);
    wait("guest is blocked", || !shop.connects("guest", "db:8081"));

    let objects =
        || shop.kubectl("get wnpp,wnp,networkpolicy -o=jsonpath={.items[*].metadata.uid}");
    let before = objects();
    run(Cluster::shared().command("helm").args(["uninstall", "network-enforcer", "-n=netenf"]))
        .unwrap();
    let kinds =
        "all,serviceaccount,networkpolicy,clusterrole,clusterrolebinding,validatingadmissionpolicy";
    // With Kubernetes 1.30, kubectl prints this for an empty list of admission policies.
    let empty_list = "validatingadmissionpolicylist.admissionregistration.k8s.io/<unknown>\n";
    await_equal(
        || {
            kubectl(&format!(
                "get {kinds} -A -o=name -l=app.kubernetes.io/instance=network-enforcer"
            ))
            .replace(empty_list, "")
        },
        &"",
    );
    assert_eq!(objects(), before);
    assert!(shop.connects("web", "db:8080") && !shop.connects("guest", "db:8081"));

    release::install(&[]);
    assert_eq!(objects(), before);
    shop.set_mode(POLICY, "monitor");
    wait("the new release manages the policy", || shop.connects("guest", "db:8081"));
}

#[track_caller]
fn assert_refused(words: &str, cause: &str) {
    let error = try_kubectl(words).unwrap_err().to_string();
    assert!(error.contains(cause), "{error}");
}

/// Gives the user `jane` a right in the namespace of the release.
fn grant(name: &str, verb: &str, resource: &str) {
    kubectl(&format!("-n=netenf create role {name} --verb={verb} --resource={resource}"));
    kubectl(&format!("-n=netenf create rolebinding {name} --role={name} --user=jane"));
    let question = format!(
        "-n=netenf --as=jane auth can-i {verb} {}",
        resource.replace('/', " --subresource=")
    );
    wait("the role applies", || try_kubectl(&question).is_ok());
}

/// Calls `Status` through a port-forward of the user `jane`. The error is that of kubectl.
fn forwarded_status(agent: &Agent) -> Result<StatusResponse, String> {
    let mut command = Cluster::shared().command("kubectl");
    command.args([
        "port-forward",
        "--as=jane",
        "-n=netenf",
        "--address=127.0.0.1",
        agent.name(),
        ":9443",
    ]);
    let mut forward = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let Some(Ok(line)) = BufReader::new(forward.stdout.as_mut().unwrap()).lines().next() else {
        return Err(String::from_utf8(forward.wait_with_output().unwrap().stderr).unwrap());
    };
    let status = tokio::runtime::Runtime::new().unwrap().block_on(async {
        let url = format!("http://{}", line.split(' ').nth(2).unwrap_or_default());
        let channel = Endpoint::try_from(url)?.timeout(crate::TIMEOUT).connect().await?;
        anyhow::Ok(ControllerClient::new(channel).status(StatusRequest::default()).await?)
    });
    forward.kill().unwrap();
    forward.wait().unwrap();
    Ok(status.unwrap().into_inner())
}
