//! The API server accepts what `derive` prints.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{Shop, plane_with_cilium};

const SETS: [&str; 6] =
    ["argo-cd-ha", "flux", "kube-prometheus", "kubeflow", "online-boutique", "rook"];

#[test]
#[ignore = "slow; `make test-all` runs it"]
fn every_form_passes_strict_validation() {
    let plane = plane_with_cilium();
    let shop = Shop::new(plane.admin(), "shop");
    shop.replace(
        "192.0.2.0/24",
        "192.0.2.0/24 apiserver nodes:53/UDP *.example.com:443 pay.example.com:443",
    );
    let sets = netenf_testkit::shared()
        .into_iter()
        .flat_map(|it| SETS.map(|set| it.join("corpora/manifests").join(set).join("input")));
    let files: String = sets.map(|path| format!(" -f {}", path.display())).collect();
    let mut namespaces = BTreeSet::from(["default".to_owned()]);
    for flags in [
        "calico --direction egress",
        "calico --scope workload --order-for argo-cd",
        "cilium --scope workload --form native",
        "calico --scope workload --form protect",
        "calico --form proposal",
    ] {
        let output = shop
            .command(&format!("derive --allow-hints --accept isolated,uncovered,open --from-cluster{files} --enforcer {flags}"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let text = String::from_utf8(output.stdout).unwrap();
        let objects: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
        assert!(objects.len() >= 3, "{text}");
        for name in objects.iter().map(|it| it["metadata"]["namespace"].as_str().unwrap()) {
            if namespaces.insert(name.to_owned()) {
                shop.kubectl.apply(
                    &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}),
                );
            }
        }
        let create =
            ["create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-"];
        assert_eq!(
            plane.admin().kubectl_with_input(&text, &create).unwrap().lines().count(),
            objects.len()
        );
    }
}
