use rstest::rstest;

use super::*;

fn names(text: &str) -> (Vec<String>, Vec<Diagnostic>) {
    let (objects, diagnostics) = parse_objects("in", text);
    let name = |object: Object| match object {
        Object::Pod(it) => format!("Pod/{}", it.metadata.name.unwrap()),
        Object::Service(it) => format!("Service/{}", it.metadata.name.unwrap()),
        Object::Namespace(it) => format!("Namespace/{}", it.metadata.name.unwrap()),
        Object::NetworkPolicy(it) => format!("NetworkPolicy/{}", it.metadata.name.unwrap()),
        Object::PolicyDocument(it) => format!("{}/{}", it.kind, it.name()),
        Object::Other(it) => format!("Other/{}", it["metadata"]["name"].as_str().unwrap_or("?")),
        Object::Broken { kind, name } => format!("Broken {kind}/{name}"),
        other => format!("{other:?}"),
    };
    (objects.into_iter().map(name).collect(), diagnostics)
}

#[rstest]
#[case::yaml("kind: Pod\nmetadata: {name: a}", &["Pod/a"])]
#[case::documents("kind: Pod\nmetadata: {name: a}\n---\nkind: Namespace\nmetadata: {name: b}\n", &["Pod/a", "Namespace/b"])]
#[case::empty_documents("---\nkind: Pod\nmetadata: {name: a}\n---\n---\n# nothing\n", &["Pod/a"])]
#[case::json(r#"{"kind": "Pod", "metadata": {"name": "a"}}"#, &["Pod/a"])]
#[case::several_json(r#"{"kind": "Pod", "metadata": {"name": "a"}} {"kind": "Pod", "metadata": {"name": "b"}}"#, &["Pod/a", "Pod/b"])]
#[case::flow_style("{kind: Pod, metadata: {name: a}}", &["Pod/a"])]
#[case::list("kind: List\nitems:\n- {kind: Pod, metadata: {name: a}}\n- {kind: Namespace, metadata: {name: b}}", &["Pod/a", "Namespace/b"])]
#[case::typed_list("kind: PodList\nitems: [{metadata: {name: a}}, {metadata: {name: b}}]", &["Pod/a", "Pod/b"])]
#[case::list_in_a_list("kind: List\nitems: [{kind: PodList, items: [{metadata: {name: a}}]}]", &["Pod/a"])]
#[case::json_list(r#"{"kind": "List", "items": [{"kind": "Pod", "metadata": {"name": "a"}}]}"#, &["Pod/a"])]
#[case::empty_list("kind: List\nitems: []", &[])]
#[case::nothing("", &[])]
#[case::unknown_kind("kind: Rollout\nmetadata: {name: a}", &["Other/a"])]
#[case::knative("apiVersion: serving.knative.dev/v1\nkind: Service\nmetadata: {name: a}", &["Other/a"])]
#[case::calico("apiVersion: projectcalico.org/v3\nkind: NetworkPolicy\nmetadata: {name: a}\nspec: {selector: all()}", &["NetworkPolicy/a"])]
#[case::native("apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: a}\nspec: {podSelector: {}}", &["NetworkPolicy/a"])]
#[case::admin("apiVersion: policy.networking.k8s.io/v1alpha1\nkind: AdminNetworkPolicy\nmetadata: {name: a}", &["AdminNetworkPolicy/a"])]
#[case::baseline("apiVersion: policy.networking.k8s.io/v1alpha1\nkind: BaselineAdminNetworkPolicy\nmetadata: {name: default}", &["BaselineAdminNetworkPolicy/default"])]
#[case::cluster("apiVersion: policy.networking.k8s.io/v1alpha2\nkind: ClusterNetworkPolicy\nmetadata: {name: a}", &["ClusterNetworkPolicy/a"])]
#[case::cluster_later("apiVersion: policy.networking.k8s.io/v1beta1\nkind: ClusterNetworkPolicy\nmetadata: {name: a}", &["ClusterNetworkPolicy/a"])]
#[case::cluster_without_version("kind: ClusterNetworkPolicy\nmetadata: {name: a}", &["ClusterNetworkPolicy/a"])]
#[case::cluster_list("apiVersion: policy.networking.k8s.io/v1beta1\nkind: ClusterNetworkPolicyList\nitems: [{metadata: {name: a}}, {metadata: {name: b}}]", &["ClusterNetworkPolicy/a", "ClusterNetworkPolicy/b"])]
#[case::list_of_cluster("kind: List\nitems: [{apiVersion: policy.networking.k8s.io/v1beta1, kind: ClusterNetworkPolicy, metadata: {name: a}}]", &["ClusterNetworkPolicy/a"])]
#[case::old_network_policy("apiVersion: extensions/v1beta1\nkind: NetworkPolicy\nmetadata: {name: a}\nspec: {podSelector: {}}", &["NetworkPolicy/a"])]
#[case::list_of_documents("- kind: Pod\n  metadata: {name: a}\n- kind: Namespace\n  metadata: {name: b}\n", &["Pod/a", "Namespace/b"])]
#[case::json_array(r#"[{"kind": "Pod", "metadata": {"name": "a"}}, {"kind": "Namespace", "metadata": {"name": "b"}}]"#, &["Pod/a", "Namespace/b"])]
#[case::json_then_yaml("{\"kind\": \"Pod\", \"metadata\": {\"name\": \"a\"}}\n---\nkind: Pod\nmetadata: {name: b}", &["Pod/a", "Pod/b"])]
#[case::typed_list_in_any_order(r#"{"items": [{"metadata": {"name": "a"}}], "apiVersion": "v1", "kind": "PodList"}"#, &["Pod/a"])]
#[case::block_list("apiVersion: v1\nitems:\n- kind: Pod\n  metadata:\n    name: a\n\n# a comment\n- kind: Pod\n  metadata:\n    name: b\nkind: List\nmetadata: {}\n", &["Pod/a", "Pod/b"])]
#[case::indented_list("apiVersion: v1\nkind: PodList\nitems:\n  -\n    metadata:\n      name: a\n  - metadata:\n      name: b\n", &["Pod/a", "Pod/b"])]
#[case::windows_line_ends("apiVersion: v1\r\nitems:\r\n- kind: Pod\r\n  metadata:\r\n    name: a\r\nkind: List\r\n", &["Pod/a"])]
#[case::byte_order_mark("\u{feff}kind: Pod\nmetadata: {name: a}", &["Pod/a"])]
#[case::lists_of_a_dump("{\"kind\": \"NodeList\", \"apiVersion\": \"v1\", \"items\": []}\n==== START logs for container app of pod shop/web ====\n{\"kind\": 1}\nName: {\n==== END logs for container app of pod shop/web ====\n{\n    \"kind\": \"PodList\",\n    \"items\": [\n        {\"metadata\": {\"name\": \"a\"}}\n    ]\n}\n", &["Pod/a"])]
#[case::antrea("apiVersion: crd.antrea.io/v1beta1\nkind: ClusterNetworkPolicy\nmetadata: {name: a}", &["Other/a"])]
#[case::antrea_list("apiVersion: crd.antrea.io/v1beta1\nkind: ClusterNetworkPolicyList\nitems: [{metadata: {name: a}}]", &["Other/a"])]
fn reads_every_form_that_kubectl_prints(#[case] text: &str, #[case] expected: &[&str]) {
    assert_eq!(names(text), (expected.iter().map(ToString::to_string).collect(), Vec::new()));
}

#[rstest]
#[case::no_kind("metadata: {name: x}", "line 1", "no kind", "")]
#[case::wrong_type(
    "kind: Pod\nmetadata: {name: x, labels: [a]}",
    "line 1",
    "Pod/x cannot be read",
    "Broken Pod/x"
)]
#[case::plain_text("just words", "line 1", "no kind", "")]
#[case::broken_item(
    "kind: List\nitems: [{kind: Pod, metadata: {name: x, labels: 1}}]",
    "item 1",
    "Pod/x",
    "Broken Pod/x"
)]
#[case::unknown_version(
    "apiVersion: policy.networking.k8s.io/v1\nkind: ClusterNetworkPolicy\nmetadata: {name: x}",
    "line 1",
    "this kind is not supported in policy.networking.k8s.io/v1",
    "Broken ClusterNetworkPolicy/x"
)]
#[case::kind_of_another_version(
    "apiVersion: policy.networking.k8s.io/v1beta1\nkind: AdminNetworkPolicy\nmetadata: {name: x}",
    "line 1",
    "AdminNetworkPolicy/x cannot be read and was left out",
    "Broken AdminNetworkPolicy/x"
)]
fn reports_an_unreadable_document_and_reads_the_others(
    #[case] text: &str,
    #[case] location: &str,
    #[case] message: &str,
    #[case] broken: &str,
) {
    let broken: Vec<&str> = Some(broken).filter(|broken| !broken.is_empty()).into_iter().collect();
    let (objects, diagnostics) = names(text);
    assert_eq!(objects, broken);
    assert!(
        diagnostics[0].location.contains(location) && diagnostics[0].message.contains(message),
        "{diagnostics:?}"
    );
    let (objects, diagnostics) =
        names(&format!("{text}\n---\nkind: Pod\nmetadata: {{name: good}}"));
    assert_eq!(objects, [broken, vec!["Pod/good"]].concat());
    assert_eq!(diagnostics.len(), 1);
}

/// kubectl refuses the same values.
#[rstest]
#[case::boolean("metadata: {name: a, labels: {team: y}}", "metadata.labels.team is true")]
#[case::number(
    "metadata: {name: a, annotations: {version: 1.0}}",
    "metadata.annotations.version is 1.0"
)]
#[case::deep(
    "metadata: {name: a}, spec: {podSelector: {}, ingress: [{}, {from: [{podSelector: {matchLabels: {rev: 12}}}]}]}",
    "spec.ingress[1].from[0].podSelector.matchLabels.rev is 12"
)]
fn names_a_label_without_quotes(#[case] text: &str, #[case] expected: &str) {
    for kind in ["NetworkPolicy", "AuthorizationPolicy", "WorkloadNetworkPolicy"] {
        let (objects, diagnostics) = names(&format!("{{kind: {kind}, {text}}}"));
        assert_eq!(objects, [format!("Broken {kind}/a")]);
        let message = format!(
            "{kind}/a cannot be read and was left out: {expected} and not a text: put it in quotes"
        );
        assert_eq!(diagnostics[0].message, message);
    }
}

/// These kinds are kept as documents.
#[rstest]
#[case::admin("AdminNetworkPolicy")]
#[case::baseline("BaselineAdminNetworkPolicy")]
#[case::cluster("ClusterNetworkPolicy")]
#[case::istio("AuthorizationPolicy")]
#[case::unknown("Rollout")]
fn values_are_corrected_in_every_kind(#[case] kind: &str) {
    let text = |port, tier| {
        format!(
            "{{kind: {kind}, metadata: {{name: a}}, spec: {{ports: [{{portNumber: {{port: {port}}}}}], \
             selector: {{matchLabels: {{tier: {tier}}}}}}}}}"
        )
    };
    assert_eq!(parse_objects("in", &text("80.0", "")), parse_objects("in", &text("80", "''")));
}

/// The schema of a custom resource describes labels.
#[test]
fn fields_of_other_kinds_may_look_like_labels() {
    let text = "{kind: CustomResourceDefinition, metadata: {name: a}, properties: {labels: {nullable: true}}}";
    assert_eq!(names(text), (vec!["Other/a".to_owned()], Vec::new()));
}

/// Templates write such labels, and the API server stores them as empty texts.
#[test]
fn a_label_without_a_value_is_empty() {
    let (objects, diagnostics) =
        parse_objects("in", "kind: Pod\nmetadata:\n  name: a\n  labels:\n    version:\n");
    let [Object::Pod(pod)] = &objects[..] else { panic!("{objects:?} {diagnostics:?}") };
    let labels = pod.metadata.labels.clone().unwrap();
    assert_eq!(labels.into_iter().collect::<Vec<_>>(), [("version".to_owned(), String::new())]);
}

#[test]
fn whole_numbers_may_have_a_point() {
    let (objects, diagnostics) = parse_objects(
        "in",
        r#"{"kind": "Service", "metadata": {"name": "a"}, "spec": {"ports": [{"port": 80.0, "targetPort": 8080.0}]}}"#,
    );
    let [Object::Service(service)] = &objects[..] else { panic!("{objects:?} {diagnostics:?}") };
    let port = &service.spec.as_ref().unwrap().ports.as_ref().unwrap()[0];
    let target = k8s_openapi::apimachinery::pkg::util::intstr::IntOrString::Int(8080);
    assert_eq!((port.port, &port.target_port), (80, &Some(target)));
}

#[test]
fn reports_text_that_is_not_yaml() {
    let (objects, diagnostics) = names("kind: [Pod");
    assert_eq!((objects, diagnostics.len()), (vec!["Broken /in, line 1".to_owned()], 1));
    assert_eq!(diagnostics[0].location, "in, line 1");
}

#[rstest]
#[case::nothing("podSelector: {matchLabels: {a: b}}, policyTypes: [Ingress], ingress: [], egress: null", &[])]
#[case::selector("podSelectors: {}", &["spec.podSelectors"])]
#[case::null("podSelectors: null", &[])]
#[case::deep("podSelector: {}, ingress: [{}, {from: [{namespaces: {a: b}, podSelector: {matchLabel: {a: b}}}], port: []}]", &["spec.ingress[1].from[0].namespaces", "spec.ingress[1].from[0].podSelector.matchLabel", "spec.ingress[1].port"])]
#[case::expression("podSelector: {matchExpressions: [{key: a, operator: Exists, value: b}]}", &["spec.podSelector.matchExpressions[0].value"])]
#[case::beside_the_spec("podSelector: {}}, specs: {", &["specs"])]
#[case::status("podSelector: {}}, status: {", &[])]
fn reports_unknown_fields_of_a_network_policy(#[case] spec: &str, #[case] paths: &[&str]) {
    let (objects, diagnostics) = parse_objects(
        "in",
        &format!(
            "{{kind: NetworkPolicy, metadata: {{name: p, namespace: shop}}, spec: {{{spec}}}}}"
        ),
    );
    let mut places: Vec<String> = diagnostics.into_iter().map(|it| it.location).collect();
    places.sort();
    let location = |path| format!("in, line 1: NetworkPolicy shop/p: {path}");
    assert_eq!((objects.len(), places), (1, paths.iter().map(location).collect()));
}

#[rstest]
#[case::table(
    "NAMESPACE   NAME    READY   STATUS\nshop        web-1   1/1     Running",
    "line 1: a table of kubectl get: save the objects with -o yaml or -o json"
)]
#[case::description(
    "Name:             web-1\nNamespace:        shop\n",
    "line 1: the output of kubectl describe: save the objects with kubectl get -o yaml"
)]
#[case::nothing_found(
    "\nNo resources found in shop namespace.\n",
    "line 2: kubectl found no objects: name the namespace, or add -A"
)]
#[case::kubectl_error(
    "error: the server doesn't have a resource type \"netpols\"",
    "line 1: an error of kubectl, no objects: error: the server doesn't have a resource type \"netpols\""
)]
#[case::truncated_json(
    "{\"kind\": \"List\", \"items\": [{\"kind\": \"Pod\", \"metadata\": {\"na",
    "line 1: the text ends inside an object: the file may be cut off"
)]
#[case::truncated_yaml(
    "apiVersion: v1\nitems:\n",
    "line 1: not a Kubernetes object: it has no kind and was left out"
)]
fn names_the_cause_of_a_text_without_objects(#[case] text: &str, #[case] expected: &str) {
    let (objects, diagnostics) = names(text);
    assert!(objects.iter().all(|object| object.starts_with("Broken")), "{objects:?}");
    let found = &diagnostics[0];
    assert_eq!(format!("{}: {}", found.location, found.message), format!("in, {expected}"));
}

#[test]
fn items_without_a_kind_are_reported() {
    let text = "- metadata: {name: a}\n---\nkind: PodList\nitems:\n- metadata: {name: b}\n";
    let (objects, diagnostics) = names(text);
    assert_eq!((objects, diagnostics.len()), (vec!["Pod/b".to_owned()], 1));
}

#[test]
fn a_list_that_was_cut_off_is_reported_and_its_items_are_read() {
    let (objects, diagnostics) =
        names("apiVersion: v1\nitems:\n- kind: Pod\n  metadata:\n    name: a\n");
    assert_eq!(objects, ["Pod/a", "Broken /in, line 1"]);
    assert_eq!(
        diagnostics[0].message,
        "items of something that is no List: the file may be cut off"
    );
}

#[test]
fn a_list_of_another_kind_is_reported_and_its_items_are_read() {
    let (objects, diagnostics) = names("kind: LIST\nitems:\n- kind: Pod\n  metadata: {name: a}\n");
    assert_eq!(objects, ["Pod/a", "Broken /in, line 1"]);
    assert_eq!(diagnostics[0].message, "has items, but its kind is LIST instead of List");
}

#[test]
fn messages_of_kubectl_above_the_objects_are_skipped_and_reported() {
    let text = "Warning: v1 Endpoints is deprecated in v1.33+\nW1222 14:00:00.000000    12 warnings.go:70] old\n";
    for object in
        ["kind: Pod\nmetadata: {name: a}\n", "{\"kind\": \"Pod\", \"metadata\": {\"name\": \"a\"}}"]
    {
        let (objects, diagnostics) = names(&format!("{text}{object}"));
        assert_eq!((objects, diagnostics.len()), (vec!["Pod/a".to_owned()], 2));
    }
}
