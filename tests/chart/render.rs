//! What Helm renders and refuses, without a cluster.

use std::process::Command;

use netenf_testkit::binary::workspace_program;
use rstest::rstest;
use serde_json::{Value, json};

use crate::helm::{self, CHART};
use crate::{documents, items, named, read, run, text, write};

fn find<'a>(objects: &'a [Value], kind: &str, suffix: &str) -> Option<&'a Value> {
    objects.iter().find(|it| it["kind"] == kind && text(&it["metadata"]["name"]).ends_with(suffix))
}

fn agent_pod(values: &str) -> Value {
    let objects = helm::objects(values);
    find(&objects, "Deployment", "controller-manager").unwrap()["spec"]["template"].clone()
}

#[test]
fn each_combination_passes_lint_and_has_only_the_parts_that_it_needs() {
    for values in helm::combinations() {
        run(&mut helm::command(&["lint", "--strict", CHART], &values)).unwrap();
        let objects = helm::objects(&values);
        let [is_istio, is_node, has_collector, has_standby] =
            ["=istio", "=node", "=default", "replicas=2"].map(|it| values.contains(it));
        for (kind, name, is_expected) in [
            ("DaemonSet", "istio-fluent-bit", is_istio),
            ("Service", "istio-otlp", is_istio),
            ("DaemonSet", "node-agent", is_node),
            ("Service", "node-reports", is_node),
            ("Secret", "node-agent", is_node),
            ("Deployment", "otel-collector", has_collector),
            ("Certificate", "ca", is_istio || has_collector),
            ("PodDisruptionBudget", "controller-manager", has_standby),
            ("Role", "provider-tls", false),
        ] {
            assert_eq!(find(&objects, kind, name).is_some(), is_expected, "{kind}: {values}");
        }
        let exports = json!(objects).to_string().contains("OTEL_EXPORTER_OTLP_ENDPOINT");
        assert_eq!(exports, !values.contains("=none"), "{values}");
    }
}

#[rstest]
fn sockets_are_listed_without_privileges_and_apart_from_the_provider(
    #[values("cilium", "calico", "istio")] provider: &str,
) {
    let values = format!(
        "controller.provider.name={provider} controller.provider.tls.issuerRef.name=theirs \
         controller.provider.tls.serverName=theirs nodeAgent.sockets=true nodeAgent.dnsNames=true nodeAgent.reportDrops=true"
    );
    let objects = helm::objects(&values);
    let pod = &find(&objects, "DaemonSet", "node-agent").unwrap()["spec"]["template"]["spec"];
    assert_eq!(json!([pod["hostPID"], pod["securityContext"]["runAsUser"]]), json!([true, 64217]));
    assert_eq!(pod["securityContext"]["seLinuxOptions"]["type"], "spc_t");
    assert_eq!(pod["containers"][0]["securityContext"]["capabilities"], json!({"drop": ["ALL"]}));
    assert!(!pod.to_string().contains("theirs") && !pod.to_string().contains("DROPS"), "{pod}");
    for (kind, name) in
        [("Secret", "node-agent"), ("Secret", "node-reports"), ("Service", "node-reports")]
    {
        assert!(find(&objects, kind, name).is_some(), "{kind} {name}");
    }
    assert!(agent_pod(&values).to_string().contains("--node-agent-account"));
}

/// `@` stands for `controller.provider.`.
#[rstest]
#[case::unknown_key("controler.replicas=2", "controler")]
#[case::unknown_nested_key("@tls.existingSecret.nmae=a", "nmae")]
#[case::unknown_provider("@name=flannel", "cilium")]
#[case::no_provider("@name=null", "name")]
#[case::unknown_strategy("telemetry.collectorStrategy=all", "collectorStrategy")]
#[case::negative_replicas("controller.replicas=-1", "replicas")]
#[case::two_units("controller.wnpStatusUpdateInterval=1m30s", "wnpStatusUpdateInterval")]
#[case::log_level("controller.logLevel=loud", "logLevel")]
#[case::pattern_as_namespace("istio.ztunnelNamespace=*", "ztunnelNamespace")]
#[case::no_scheme("telemetry.externalCollector.endpoint=otel:4317", "endpoint")]
#[case::no_image("controller.image.repository=", "make image")]
#[case::tag_in_repository("controller.image.repository=r:5000/x:1", "has a tag")]
#[case::unused_collector("telemetry.externalCollector.endpoint=https://a:1", "is not used")]
#[case::included_and_excluded("learning.includeNamespaces={kube-system}", "included and excluded")]
#[case::host_for_istio("@endpoint=host:4317", "set a port")]
#[case::port_0("@endpoint=0", "set a port")]
#[case::port_too_high("@endpoint=65536", "set a port")]
#[case::port_of_metrics("@endpoint=8443", "set a port")]
#[case::port_for_cilium("@name=cilium @endpoint=80", "HOST:PORT")]
#[case::calico_without_tls("@name=calico @tls.mode=insecure", "needs mutual TLS")]
#[case::unused_name("@name=cilium @tls.serverName=a", "not used without TLS")]
#[case::unused_secret("@tls.mode=insecure @tls.existingSecret.name=a", "not used in the mode")]
#[case::no_secret("@tls.mode=existingSecret", "existingSecret.name is empty")]
#[case::no_issuer("@name=cilium @tls.mode=issuer", "issuerRef.name is empty")]
#[case::no_client_secret("@tls.existingSecret.name=a", "fluentBit.certificateSecret")]
#[case::auto_without_a_cluster("@name=auto", "needs access to the cluster")]
#[case::generated_for_cilium("@name=cilium @tls.mode=generated", "only for the providers")]
#[case::enforce_beside_cilium("@name=cilium nodeAgent.enforce=true", "needs the node agents")]
#[case::no_node_secret("@name=node @tls.existingSecret.name=a", "nodeAgent.certificateSecret")]
#[case::no_sockets_secrets(
    "nodeAgent.sockets=true nodeAgent.socketsTls.mode=existingSecret",
    "controllerSecret and"
)]
#[case::unused_sockets_secret(
    "nodeAgent.sockets=true nodeAgent.socketsTls.controllerSecret=a",
    "is not used"
)]
#[case::no_shipper("fluentBit.enabled=false", "logShippersFrom")]
#[case::no_collector("telemetry.collectorStrategy=external", "endpoint is empty")]
#[case::unused_authority(
    "telemetry.collectorStrategy=external telemetry.externalCollector.endpoint=http://a:1 \
     telemetry.externalCollector.otelCollectorCertificateSecret=a",
    "plain text"
)]
fn refuses_values_that_cannot_work(#[case] values: &str, #[case] expected: &str) {
    let error = helm::template(&values.replace('@', "controller.provider.")).unwrap_err();
    assert!(error.to_string().contains(expected), "{error}");
}

#[rstest]
#[case("agent/rbac.yaml", "ClusterRole", "controller-manager", "rules")]
#[case("agent/rbac.yaml", "Role", "controller-manager", "rules")]
#[case("agent/provider-tls.yaml", "Role", "provider-tls", "rules")]
#[case("agent/admission.yaml", "ValidatingAdmissionPolicy", "promote-label", "spec")]
fn equals_the_manifests_for_kubectl(
    #[case] file: &str,
    #[case] kind: &str,
    #[case] name: &str,
    #[case] field: &str,
) {
    let objects = helm::objects(
        "controller.provider.name=calico \
         controller.provider.tls.existingSecret.name=netenf-provider-tls \
         controller.provider.tls.existingSecret.caBundleConfigMap=netenf-provider-ca",
    );
    let manifests = documents(&read(file));
    let expected = manifests.iter().filter(|it| it["kind"] == kind).map(|it| &it[field]);
    assert_eq!(expected.collect::<Vec<_>>(), [&find(&objects, kind, name).unwrap()[field]]);
}

#[test]
fn installs_the_collector_that_the_tests_run() {
    let values = &documents(&read(format!("{CHART}/values.yaml")))[0];
    let tag = text(&values["telemetry"]["defaultCollector"]["image"]["tag"]);
    assert!(read("tests/peers/otelcol/go.mod").contains(&format!("collector/otelcol v{tag}\n")));
    let connectors = |path: &str| documents(&read(path))[0]["connectors"].take();
    let tested = connectors("tests/peers/otelcol/collector.yaml");
    assert_eq!(connectors(&format!("{CHART}/files/collector.yaml")), tested);
}

#[rstest]
#[case("", "/spec/containers/0/securityContext/capabilities/add", json!(["NET_ADMIN"]))]
#[case("", "/spec/containers/0/env/2/name", json!("NETENF_REPORT_DROPS"))]
#[case("nodeAgent.reportDrops=false", "/spec/containers/0/env/2/name", json!("NETENF_DAEMON_SET"))]
#[case("nodeAgent.dnsNames=true", "/spec/containers/0/securityContext/capabilities/add", json!(["NET_ADMIN", "NET_RAW"]))]
#[case("nodeAgent.dnsNames=true", "/spec/containers/0/securityContext/readOnlyRootFilesystem", json!(true))]
#[case("nodeAgent.enforce=true", "/spec/priorityClassName", json!("system-node-critical"))]
#[case("nodeAgent.enforce=true", "/spec/containers/0/args/4", json!("--fail-open=false"))]
#[case("nodeAgent.enforce=true nodeAgent.failOpen=true", "/spec/containers/0/args/4", json!("--fail-open=true"))]
#[case("nodeAgent.enforce=true @tls.mode=insecure", "/spec/volumes/0/hostPath/path", json!("/run/network-enforcer"))]
#[case("nodeAgent.enforce=true nodeAgent.stateDirectory= nodeAgent.readProc=false", "/spec/volumes/0/name", json!("tls"))]
#[case("", "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms/0/matchExpressions/0/values", json!(["fargate"]))]
#[case("controller.imagePullSecrets[0].name=a", "/spec/imagePullSecrets/0/name", json!("a"))]
#[case("@tls.mode=issuer", "/spec/volumes/0/csi/driver", json!("csi.cert-manager.io"))]
#[case("@tls.mode=insecure", "/spec/containers/0/args/2", json!("--provider-tls-mode=insecure"))]
#[case("@tls.existingSecret.name=a nodeAgent.certificateSecret=b", "/spec/volumes/0/secret/secretName", json!("b"))]
fn values_reach_the_node_agent(
    #[case] values: &str,
    #[case] pointer: &str,
    #[case] expected: Value,
) {
    let objects =
        helm::objects(&format!("@name=node {values}").replace('@', "controller.provider."));
    let pod = &find(&objects, "DaemonSet", "node-agent").unwrap()["spec"]["template"];
    assert_eq!(pod.pointer(pointer), Some(&expected));
}

#[test]
fn own_flags_and_variables_replace_those_of_the_chart() {
    let pod = agent_pod(
        "controller.args={--leader-elect,--log-level=debug} \
         controller.env[0].name=OTEL_EXPORTER_OTLP_PROTOCOL controller.env[0].value=http/protobuf",
    );
    let container = &pod["spec"]["containers"][0];
    let flags = items(&container["args"])
        .map(text)
        .filter(|it| it.contains("-elect") || it.contains("-level"));
    assert_eq!(flags.collect::<Vec<_>>(), ["--leader-elect", "--log-level=debug"]);
    let variables = items(&container["env"]).filter(|it| text(&it["name"]).ends_with("PROTOCOL"));
    assert_eq!(variables.map(|it| &it["value"]).collect::<Vec<_>>(), ["http/protobuf"]);
}

#[rstest]
#[case("controller.podLabels.team=a", "/metadata/labels/team", "a")]
#[case("controller.podAnnotations.team=a", "/metadata/annotations/team", "a")]
#[case("controller.nodeSelector.pool=a", "/spec/nodeSelector/pool", "a")]
#[case("controller.tolerations[0].key=a", "/spec/tolerations/0/key", "a")]
#[case("controller.imagePullSecrets[0].name=a", "/spec/imagePullSecrets/0/name", "a")]
#[case(
    "kubernetesClusterDomain=example.org",
    "/spec/containers/0/env/1/value",
    "https://network-enforcer-otel-collector.netenf.svc.example.org:4317"
)]
#[case(
    "controller.provider.name=cilium controller.provider.tls.issuerRef.name=hubble",
    "/spec/volumes/1/csi/volumeAttributes/csi.cert-manager.io~1issuer-name",
    "hubble"
)]
#[case(
    "controller.podSecurityContext.fsGroup=1000680000",
    "/spec/volumes/1/csi/volumeAttributes/csi.cert-manager.io~1fs-group",
    "1000680000"
)]
fn values_reach_the_pod(#[case] values: &str, #[case] pointer: &str, #[case] expected: &str) {
    assert_eq!(agent_pod(values).pointer(pointer), Some(&json!(expected)));
}

/// `@` stands for the prefix of the names.
#[rstest]
#[case("ds/@istio-fluent-bit", "svc/@istio-otlp:4317", true)]
#[case("ds/@istio-fluent-bit", "svc/@otel-collector:4317", false)]
#[case("ds/@istio-fluent-bit", "world:443", false)]
#[case("deploy/@controller-manager", "svc/@otel-collector:4317", true)]
#[case("deploy/@controller-manager", "world:443", true)]
#[case("deploy/@otel-collector", "world:443", false)]
#[case("pod/other", "svc/@istio-otlp:4317", false)]
#[case("pod/other", "svc/@otel-collector:4317", false)]
#[case("pod/other", "svc/@otel-collector:9090", true)]
#[case("pod/other", "svc/@metrics:8443", true)]
fn network_policies_allow_only_what_is_needed(
    #[case] from: &str,
    #[case] to: &str,
    #[case] is_allowed: bool,
) {
    let mut objects = helm::objects("");
    objects.push(json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "other", "namespace": "netenf"},
        "spec": {"containers": [{"name": "other"}]},
    }));
    let state = tempfile::NamedTempFile::with_suffix(".json").unwrap();
    write(state.path(), &json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
    let words = format!("check -n netenf --from {from} --to {to} --cluster-state");
    let mut check = Command::new(workspace_program("kubectl-netenf"));
    check.env_clear().args(words.replace('@', "network-enforcer-").split(' ')).arg(state.path());
    let output = check.output().unwrap();
    assert_eq!(output.status.code(), Some((!is_allowed).into()), "{output:?}");
}

#[test]
fn the_rules_for_labels_reach_the_agent() {
    let values = "learning.ignoreLabels={slot,ci/*} learning.selectorLabels={version}";
    let rendered = json!(helm::objects(values)).to_string().replace(['\\', '"'], "");
    for option in ["learning-ignore-labels: slot,ci/*", "learning-selector-labels: version"] {
        assert!(
            rendered.contains(option) || rendered.contains(&option.replace(": ", "=")),
            "{option}"
        );
    }
}

#[rstest]
#[case("1.33.5-gke.1080000", "", true)]
#[case("1.33.5", "", false)]
#[case("1.33.5", "nodeAgent.priorityQuota=true", true)]
fn only_gke_gets_a_quota_for_the_enforcer(
    #[case] version: &str,
    #[case] more: &str,
    #[case] has_quota: bool,
) {
    let arguments = ["template", "network-enforcer", CHART, "--kube-version", version];
    let values =
        &format!("crds.enabled=false controller.provider.name=node nodeAgent.enforce=true {more}");
    let objects = documents(&run(&mut helm::command(&arguments, values)).unwrap());
    assert_eq!(find(&objects, "ResourceQuota", "node-agent").is_some(), has_quota);
}

/// `@` stands for `controller.provider.`.
#[rstest]
#[case::istio("enabled=true metrics.serviceMonitor.enabled=true metrics.dashboard.enabled=true")]
#[case::cilium("@name=cilium nodeAgent.sockets=true nodeAgent.socketsTls.mode=issuer")]
#[case::calico(
    "@name=calico nodeAgent.sockets=true nodeAgent.socketsTls.mode=existingSecret \
     nodeAgent.socketsTls.controllerSecret=a nodeAgent.certificateSecret=b"
)]
#[case::node("@name=node @tls.mode=issuer nodeAgent.enforce=true")]
#[case::node_with_secrets("@name=node @tls.existingSecret.name=a nodeAgent.certificateSecret=b")]
#[case::logs(
    "@name=logs @logFormat=aws @tls.mode=issuer networkPolicy.logShippersFrom[0].ipBlock.cidr=10.0.0.0/8"
)]
fn the_values_for_argo_cd_render_the_same_twice(#[case] values: &str) {
    let values = values.replace('@', "controller.provider.");
    let [first, second] = [(); 2].map(|()| helm::template(&values).unwrap());
    assert_eq!(first, second);
}

#[rstest]
#[case::issuer("issuer", "/csi/volumeAttributes/csi.cert-manager.io~1fs-group", ["65532", "64217"])]
#[case::secrets(
    "existingSecret nodeAgent.socketsTls.controllerSecret=a nodeAgent.certificateSecret=b",
    "/secret/secretName",
    ["a", "b"]
)]
fn both_ends_of_socket_reports_get_their_certificates(
    #[case] mode: &str,
    #[case] pointer: &str,
    #[case] expected: [&str; 2],
) {
    let objects = helm::objects(&format!(
        "controller.provider.name=cilium telemetry.collectorStrategy=none nodeAgent.sockets=true \
         nodeAgent.socketsTls.mode={mode}"
    ));
    let ends =
        [("Deployment", "controller-manager", "sockets-tls"), ("DaemonSet", "node-agent", "tls")];
    let found = ends.map(|(kind, name, volume)| {
        let pod = &find(&objects, kind, name).unwrap()["spec"]["template"]["spec"];
        text(named(&pod["volumes"], &json!(volume)).pointer(pointer).unwrap())
    });
    assert_eq!(found, expected);
    assert_eq!(find(&objects, "Issuer", "ca").is_some(), mode == "issuer");
}

#[rstest]
#[case::istio("")]
#[case::node("controller.provider.name=node nodeAgent.enforce=true")]
#[case::cilium("controller.provider.name=cilium nodeAgent.sockets=true")]
fn the_audit_has_no_medium_or_high_finding_without_a_reason(#[case] values: &str) {
    let manifests = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    write(manifests.path(), &helm::template(&format!("crds.enabled=false {values}")).unwrap());
    let mut audit = Command::new(workspace_program("kubectl-netenf"));
    audit.env_clear().args(["audit", "-A", "--fail-on=medium", "-f"]).arg(manifests.path());
    let output = audit.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
