//! Jobs that get another name each time their chart is rendered.

use netenf_learn::name::short_hash;
use rstest::rstest;
use serde_json::{Value, json};

use super::{
    Environment, PROTECT, add_objects, monitored_network, protect, protected, run_printed,
    undecided, workload, works,
};

fn job(name: &str, app: &str) -> Value {
    workload("Job", name, &json!({"app": app}), &["db:5432"])
}

/// Saves the Jobs as the next release, and returns its questions.
fn render(environment: &Environment, jobs: &[Value]) -> Vec<Value> {
    let texts: Vec<_> = jobs.iter().map(Value::to_string).collect();
    environment.write("next.yaml", texts.join("\n---\n"));
    undecided(environment, &format!("{PROTECT} -f next.yaml"))
}

/// The ID of the call of the database, by the name of the Job.
fn id_by_name(name: &str) -> String {
    format!("c{}", short_hash(&format!("shop/job/{name} shop/statefulset/db 5432/TCP")))
}

#[rstest]
#[case::random(["migrate-ae20s", "migrate-quypk", "migrate-zngmj"])]
#[case::timed(["migrate-2027-01-04-21-34-58", "migrate-2027-01-04-21-35-07", "migrate-2027-01-05-08-00-00"])]
#[case::in_the_middle(["shop-fresh-migrate", "shop-x7k2p-migrate", "shop-abcde-migrate"])]
#[case::without_a_dash(["migrate1799098498", "migrate1799098507", "migrate1799098533"])]
fn an_answer_holds_for_each_rendering(
    #[case] names: [&str; 3],
    #[values("allow", "ack")] answer: &str,
) {
    let environment = protected();
    let first = render(&environment, &[job(names[0], "migrate")]);
    let second = render(&environment, &[job(names[1], "migrate")]);
    assert_eq!(first[0]["id"], second[0]["id"]);

    run_printed(&environment, &first[0][answer]);
    assert_eq!(render(&environment, &[job(names[2], "migrate")]), [""; 0]);
    add_objects(&environment, &[job(names[2], "migrate")]);
    assert_eq!(works(&environment, &format!("job/{}", names[2]), "sts/db:5432"), answer == "allow");
}

#[test]
fn on_a_mesh_an_answer_holds_for_each_rendering_with_the_same_account() {
    let environment = monitored_network("istio");
    protect(&environment, "--accept window,new-rules,restart");
    let with_account = |name: &str, account: &str| {
        let mut job = job(name, "migrate");
        job["spec"]["template"]["spec"]["serviceAccountName"] = json!(account);
        [job]
    };

    let asked = render(&environment, &with_account("migrate-ae20s", "migrate"));
    render(&environment, &with_account("migrate-quypk", "migrate"));
    run_printed(&environment, &asked[0]["ack"]);
    assert_eq!(render(&environment, &with_account("migrate-zngmj", "migrate")), [""; 0]);
    assert_eq!(render(&environment, &with_account("migrate-zngmj", "other")).len(), 1);
}

#[test]
fn an_answer_is_not_for_a_job_with_other_labels() {
    let environment = protected();
    let jobs = [job("task-aaaaa", "export"), job("task-bbbbb", "import")];
    let rows = render(&environment, &jobs);
    run_printed(&environment, &rows[0]["ack"]);
    assert_eq!(render(&environment, &jobs), [rows[1].clone()]);
}

#[rstest]
fn a_lasting_name_keeps_its_id(
    #[values("reindex", "shop-migrate", "wiki-db-init", "wiki-export")] name: &str,
) {
    assert_eq!(render(&protected(), &[job(name, "export")])[0]["id"], id_by_name(name));
}

#[test]
fn a_decision_by_the_id_of_a_name_holds_for_later_names_and_can_be_undone() {
    let environment = protected();
    let flags = "-n shop -f next.yaml --dir policies";
    let asked = render(&environment, &[job("migrate-ae20s", "migrate")]);
    environment.run_ok(&format!("ack {} --reason unwanted {flags}", id_by_name("migrate-ae20s")));
    let later = [job("migrate-quypk", "migrate")];
    assert_eq!(render(&environment, &later), [""; 0]);

    environment.run_ok(&format!("ack {} --undo {flags}", asked[0]["id"].as_str().unwrap()));
    assert_eq!(render(&environment, &later).len(), 1);
}
