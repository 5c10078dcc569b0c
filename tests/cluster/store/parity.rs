//! The same objects give the same output in a folder and in a cluster.

use serde_json::{Value, json};

use super::user::User;
use crate::kubectl::Kubectl;
use crate::{plane, repository};

const READING: [&str; 8] = [
    "get -A -o wide",
    "get deployment/web sts/db -o name",
    "diff",
    "violations --acknowledged -o wide",
    "export --form native",
    "export --as wnp",
    "promote --all --protect --accept monitor --all-checks STATE --dry-run --min-window 1h",
    "promote --all --protect --accept monitor --all-checks STATE --dry-run --min-window 1h --deny-uncovered all",
];

/// No agent runs, so the output after these shows the decisions that wait for it.
const CHANGING: [&str; 6] = [
    "ack --all --yes --reason known",
    "ack --all --yes --undo",
    "allow EXTERNAL --cidr 203.0.113.0/24",
    "promote deployment-web-egress --protect --all-checks STATE --accept traffic,monitor,unseen --deny-uncovered all",
    "demote deployment-web-egress",
    "promote deployment/cache; demote deployment/cache --to proposal",
];

/// A connection table without rows and gaps, in the first version of the encoding.
const EMPTY_TABLE: &str = "KLUv/SBAAQIAeyJzaW5jZSI6MTc5MDAwMDAwMDAwMDAwMDAwMCwiZW5kcG9pbnRzIjpbXSwicm93cyI6W10sImdhcHMiOltdfQ==";

#[test]
fn verbs_print_the_same_for_both_stores() {
    let plane = plane();
    let user = User { client: plane.admin(), namespace: "shop" };
    let folder = format!("--dir {}", plane.folder().join("policies").display());
    let run = |words: &str, store: &str| {
        let words = format!("{words} {store}").replace("STATE", "--cluster-state state.yaml");
        let mut command = user.command(&words);
        command.current_dir(repository().join("docs/demo"));
        let output = command.env("NETENF_TEST_NOW", "2026-12-01T00:00:00Z").output().unwrap();
        assert!(output.status.code() < Some(2), "{words}: {output:?}");
        (output.status.code(), String::from_utf8(output.stdout).unwrap())
    };
    run("learn -A --input-file flows.jsonl STATE", &folder);
    run("promote deployment-web-egress", &folder);
    run("learn -A --input-file later.jsonl STATE", &folder);
    let list: Value = serde_json::from_str(&run("get -A -o json", &folder).1).unwrap();
    let objects = list["items"].as_array().unwrap();
    copy_to_cluster(user, objects);

    let mut items = objects.iter().filter_map(|it| it["status"]["uncovered"].as_array()).flatten();
    let external = items.find(|it| it["port"] == 443).unwrap()["id"].as_str().unwrap();
    let steps = CHANGING.into_iter().flat_map(|change| change.split("; ").chain(READING));
    for words in READING.into_iter().chain(steps).map(|it| it.replace("EXTERNAL", external)) {
        let [expected, found] = [&folder, "--timeout 0s"].map(|store| {
            let (code, text) = run(&words, store);
            // Hints repeat the flag that selects the folder.
            let text = text.replace(&format!(" {folder}"), "");
            // This cluster has no agent.
            let text = text.replace("(not-enforced)", "");
            // In a cluster the window starts with each object, and the addresses of a name share a line.
            let lines =
                text.lines().filter(|line| !line.contains(" window ") && !line.contains(".com("));
            let lines = lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
            format!("{code:?}\n{}", lines.collect::<Vec<_>>().join("\n"))
        });
        assert!(found == expected, "{words}\nfolder: {expected}\ncluster: {found}");
    }
}

fn copy_to_cluster(user: User<'_>, objects: &[Value]) {
    for namespace in ["shop", "monitoring"] {
        Kubectl::in_new_namespace(user.client, namespace).apply(&json!({
            "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "ConnectionTable",
            "metadata": {"name": "netenf"}, "spec": {"version": 1, "rows": 0, "data": EMPTY_TABLE},
        }));
    }
    let mut list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    // The end of the recordings, which the agent would store.
    list["items"][0]["status"]["learnedUntil"] = json!("2026-09-02T12:02:10.000000Z");
    for subresource in ["--subresource=", "--subresource=status"] {
        let words = ["apply", "--server-side", subresource, "-f", "-"];
        user.client.kubectl_with_input(&list.to_string(), &words).unwrap();
    }
}
