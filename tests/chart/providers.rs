//! The commands of `docs/reference/helm.md` lead from an empty cluster to a protected workload.

use k8s_openapi::jiff::{Timestamp, ToSpan as _};
use netenf_testkit::binary::{peer_program, workspace_program};
use netenf_testkit::goldmane::Goldmane;
use netenf_testkit::guide::Shell;
use netenf_testkit::hubble::{Hubble, Options, Tls};
use netenf_testkit::pki::Pki;
use rstest::rstest;
use serde_json::json;

use crate::cluster::Cluster;
use crate::fluent_bit::FluentBit;
use crate::helm::{HELM, IMAGE};
use crate::pod::{NODE, Pod};
use crate::sandbox::sandboxed;
use crate::{network, plugin, read, shop, wait};

/// The section whose command gets no values.
const PLUGIN: &str = "Install with the plugin";

#[test]
fn cilium() {
    sandboxed(|| {
        let (cluster, hubble) = (Cluster::start(), shop::start_hubble());
        protect(&cluster, "Cilium", || hubble.node(0).send(&[shop::hubble_flow(5432)]).unwrap());
        assert_network_policy(&cluster);
    });
}

#[test]
fn the_guide_shows_the_real_output() {
    sandboxed(|| {
        let cluster = Cluster::start();
        let hubble = shop::start_hubble();
        cluster.kubectl("-n=kube-system create service clusterip hubble-relay --tcp=80");
        shop::create(&cluster);

        let programs = [HELM.clone(), peer_program("kubectl")];
        let shell = Shell::new(&workspace_program("kubectl-netenf"))
            .with_cluster(cluster.plane.admin().kubeconfig(), &programs);
        // No kubelet starts the agent's pod, so `install` must not wait for it.
        shell.set("PLUGIN_FLAGS", "--timeout=0s");

        let mut agent = None;
        shell.follow("docs/guides/install.md", |_, _| {
            shell.set("PLUGIN_FLAGS", "");
            agent.insert(Pod::agent(&cluster)).await_probe("readinessProbe");
            hubble.node(0).send(&[shop::hubble_flow(5432)]).unwrap();
            cluster.kubectl("-n=shop wait --for=create wnpp/deployment-db-ingress --timeout=2m");
        });
        agent.unwrap().stop();
    });
}

#[rstest]
#[case::helm("Relay with TLS")]
#[case::plugin(PLUGIN)]
fn cilium_with_tls(#[case] heading: &str) {
    sandboxed(|| {
        let (cluster, pki) = (Cluster::start(), Pki::create().unwrap());
        let hubble =
            Hubble::start(&Options { tls: Tls::Mutual(&pki), ..Options::default() }).unwrap();
        network::expose("hubble-relay.kube-system", 443, hubble.address());
        cluster.create_secret("kube-system", "hubble-relay-client-certs", &pki.client());
        cluster.kubectl("-n=kube-system create service clusterip hubble-relay --tcp=443");
        protect(&cluster, heading, || {
            hubble.node(0).send(&[shop::hubble_flow(5432)]).unwrap();
        });
        assert_network_policy(&cluster);
    });
}

#[rstest]
#[case::certificates_of_calico("Calico")]
#[case::mounted_secret("Your own client certificate")]
#[case::plugin(PLUGIN)]
fn calico(#[case] heading: &str) {
    sandboxed(|| {
        let (cluster, pki) = (Cluster::start(), Pki::create().unwrap());
        let goldmane = Goldmane::start(&pki).unwrap();
        network::expose("goldmane.calico-system", 7443, &goldmane.address());
        std::os::unix::fs::symlink(pki.client(), cluster.plane.folder().join("certificates"))
            .unwrap();
        cluster.shell(
            r#"cd "$CERTIFICATES"
            kubectl create namespace calico-system
            kubectl -n calico-system create service clusterip goldmane --tcp=7443
            kubectl -n calico-system create secret tls goldmane-key-pair --cert=tls.crt --key=tls.key
            kubectl -n calico-system create configmap goldmane-ca-bundle --from-file=tigera-ca-bundle.crt=ca.crt"#,
        );
        protect(&cluster, heading, || goldmane.send(&[shop::goldmane_flow()]).unwrap());
        assert_network_policy(&cluster);
    });
}

#[rstest]
#[case::helm("Istio", &["Certificate", "Issuer", "AuthorizationPolicy"], true)]
#[case::plugin_without_cert_manager(PLUGIN, &["AuthorizationPolicy"], false)]
#[case::plugin_without_csi_driver(PLUGIN, &["Certificate", "Issuer", "AuthorizationPolicy"], false)]
fn istio(#[case] heading: &str, #[case] kinds: &[&'static str], #[case] has_driver: bool) {
    sandboxed(|| {
        let cluster = Cluster::with_kinds(kinds);
        if has_driver {
            let metadata = json!({"name": "csi.cert-manager.io"});
            cluster.apply(&json!({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": metadata, "spec": {}}));
        }
        shop::create_ztunnel(&cluster);
        protect(&cluster, heading, || {
            let fluent_bit = FluentBit::create(&cluster);
            fluent_bit.write_log("istio-system", &[shop::ztunnel_line(5432)]);
            fluent_bit.write_log("not-istio-system", &[shop::ztunnel_line(22)]);
            assert_eq!(fluent_bit.flush().unwrap(), 1);
        });
        let pods = cluster.get("deployments,daemonsets").to_string();
        assert_eq!(pods.contains("csi.cert-manager.io"), has_driver);
        let policy = cluster.get("-n=shop authorizationpolicy/deployment-db-ingress");
        assert!(policy["metadata"]["annotations"]["istio.io/dry-run"].is_null());
        let rule = json!({
            "from": [{"source": {"principals": ["cluster.local/ns/shop/sa/web"]}}],
            "to": [{"operation": {"ports": ["5432"]}}],
        });
        assert_eq!(policy["spec"]["rules"], json!([rule]));
    });
}

#[rstest]
#[case::plain_text("controller.provider.tls.mode=insecure controller.provider.endpoint=14317")]
#[case::no_client_certificate(
    "controller.provider.tls.clientAuth=none learning.maxProposals=1000000"
)]
#[case::secrets(
    "controller.provider.tls.existingSecret.name=server fluentBit.certificateSecret=client \
     controller.provider.tls.serverName=localhost"
)]
fn fluent_bit_and_the_agent_agree_on_other_settings(#[case] values: &str) {
    sandboxed(|| {
        let (cluster, pki) = (Cluster::start(), Pki::create().unwrap());
        cluster.install(&format!("istio.ztunnelNamespace=mesh {values}")).unwrap();
        cluster.create_secret("netenf", "server", &pki.server());
        cluster.create_secret("netenf", "client", &pki.client());
        shop::create(&cluster);
        let (_agent, fluent_bit) = (Pod::agent(&cluster), FluentBit::create(&cluster));
        fluent_bit.write_log("mesh", &[shop::ztunnel_line(5432)]);
        wait("the agent accepts logs", || fluent_bit.flush().is_ok());
        cluster.kubectl("-n=shop wait --for=create wnpp/deployment-db-ingress --timeout=2m");
    });
}

#[test]
fn the_three_commands_of_the_readme_finish_with_istio() {
    sandboxed(|| {
        let cluster = Cluster::with_kinds(&["Certificate", "Issuer", "AuthorizationPolicy"]);
        shop::create_ztunnel(&cluster);
        shop::create(&cluster);
        cluster.apply(&json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": NODE}}));
        cluster
            .install("controller.provider.tls.mode=insecure controller.wnpStatusUpdateInterval=1s")
            .unwrap();
        let _agent = Pod::agent(&cluster);
        let fluent_bit = FluentBit::create(&cluster);

        let times = [Timestamp::now() - 25.hours(), Timestamp::now()];
        fluent_bit.write_log("istio-system", &times.map(|time| shop::ztunnel_line_at(5432, time)));
        wait("the agent accepts logs", || fluent_bit.flush().is_ok());
        cluster.kubectl("-n=shop wait --for=create wnpp/deployment-db-ingress --timeout=2m");

        let readme = read("README.md");
        let commands = readme.lines().filter_map(|line| line.strip_prefix("$ kubectl netenf "));
        let commands: Vec<_> = commands.filter(|line| line.contains("namespace/shop")).collect();
        let [monitor, protect, confirm] = commands[..] else { panic!("{commands:?}") };
        for command in [monitor, protect, &format!("{confirm} --wait 0s")] {
            wait("the source has heartbeats", || {
                fluent_bit.send_heartbeat().is_ok()
                    && cluster.get("-A flowsources")["items"][0]["status"]["hasHeartbeats"] == true
            });
            plugin::start(&cluster, command).ends(0, &[]);
        }

        let boundary = cluster.get("-n=shop authorizationpolicy/namespace-boundary-ingress");
        let inside = json!([{"source": {"principals": ["cluster.local/ns/shop/sa/*"]}}]);
        assert_eq!(boundary["spec"]["rules"][0]["from"], inside);
        assert!(boundary["metadata"]["annotations"]["istio.io/dry-run"].is_null());
    });
}

/// Installs as the section `heading` says, runs the commands in Helm's notes, and protects `db`.
fn protect(cluster: &Cluster, heading: &str, send_traffic: impl FnOnce()) {
    shop::create(cluster);
    let notes = if heading == PLUGIN {
        plugin::start(cluster, &format!("install --image {IMAGE} --yes --timeout 0s")).ends(0, &[]);
        cluster.shell("helm get notes network-enforcer -n netenf")
    } else {
        cluster.follow(heading)
    };
    let mut agent = Pod::agent(cluster);
    let is_command = |line: &&str| line.starts_with("  kubectl ") && !line.contains("NAMESPACE");
    let output = cluster.shell(&notes.split_inclusive('\n').filter(is_command).collect::<String>());
    assert!(output.contains("condition met"), "{notes}");
    agent.await_probe("readinessProbe");
    send_traffic();
    cluster.follow("Protect a workload");
    assert!(!agent.log().to_lowercase().contains("forbidden"));
    agent.stop();
}

fn assert_network_policy(cluster: &Cluster) {
    let web = json!({
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}},
        "podSelector": {"matchLabels": {"app": "web"}},
    });
    let expected = json!({
        "podSelector": {"matchLabels": {"app": "db"}}, "policyTypes": ["Ingress"],
        "ingress": [{"from": [web], "ports": [{"port": 5432, "protocol": "TCP"}]}],
    });
    assert_eq!(cluster.get("-n=shop networkpolicy/deployment-db-ingress")["spec"], expected);
}
