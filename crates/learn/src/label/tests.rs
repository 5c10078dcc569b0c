use netenf_policy::Labels;
use rstest::rstest;

use super::{KeyPattern, LabelRules, PodOrigin};

fn parse(text: &str) -> Labels {
    text.split_whitespace().filter_map(|pair| pair.split_once('=')).collect()
}

/// Labels of pods as `KEY=VALUE`; the stable ones come first, before `|`.
#[rstest]
#[case::rollouts(
    "app=web app.kubernetes.io/instance=web | pod-template-hash=x rollouts-pod-template-hash=x apps.kubernetes.io/revision=2"
)]
#[case::releases(
    "app=web stage=prod | version=1 app.kubernetes.io/version=1 git-sha=x imageTag=x gitSHA=x example.com/appVersion=1 helm.sh/chart=web-1"
)]
#[case::similar_words("conversion=x topology-aware=x revisions=3 readiness=yes | ")]
#[case::jobs(
    "app=report | batch.kubernetes.io/job-name=x job-completion-index=0 training.kubeflow.org/replica-index=1"
)]
#[case::runs(
    "app=web dag_id=x tekton.dev/task=x | skaffold.dev/run-id=x tekton.dev/taskRunUID=x run_id=x"
)]
#[case::zones("app=web | topology.kubernetes.io/zone=a kubernetes.io/hostname=n1")]
#[case::knative(
    "serving.knative.dev/service=web | serving.knative.dev/revision=x serving.knative.dev/serviceUID=x serving.knative.dev/configurationGeneration=1"
)]
#[case::cloudnative_pg(
    "cnpg.io/cluster=db cnpg.io/podRole=instance | role=primary cnpg.io/instanceRole=primary cnpg.io/instanceName=db-1"
)]
#[case::patroni("application=patroni cluster-name=db | role=replica")]
#[case::zalando("application=spilo cluster-name=db team=a | spilo-role=master")]
#[case::crunchy(
    "postgres-operator.crunchydata.com/cluster=db | postgres-operator.crunchydata.com/role=master"
)]
#[case::proxy_of_crunchy("postgres-operator.crunchydata.com/role=pgbouncer | ")]
#[case::presslabs("mysql.presslabs.org/cluster=db | role=master healthy=yes")]
#[case::oracle("mysql.oracle.com/cluster=db | mysql.oracle.com/cluster-role=PRIMARY")]
#[case::mariadb("app.kubernetes.io/name=mariadb | k8s.mariadb.com/role=primary")]
#[case::kubeblocks("apps.kubeblocks.io/component-name=db | kubeblocks.io/role=leader")]
#[case::redis("app=redis | redis-role=slave redisfailovers-role=master isMaster=true")]
#[case::dragonfly("app=cache app.kubernetes.io/managed-by=dragonfly-operator | role=master")]
#[case::rook("app=rook-ceph-mgr | mgr_role=active topology-location-host=n1")]
#[case::vault(
    "app.kubernetes.io/name=vault | vault-active=true vault-sealed=false vault-initialized=true vault-perf-standby=false vault-version=1"
)]
#[case::openshift("deploymentconfig=web | deployment=web-3")]
#[case::role_in_a_template("app=redis role=master deployment=redis | ")]
#[case::role_with_a_prefix_in_a_template("app=mysql example.com/role=primary db-role=primary | ")]
#[case::role_of_another_operator("cluster-name=db | example.com/role=primary")]
#[case::component_in_a_template(
    "app.kubernetes.io/component=primary app.kubernetes.io/managed-by=Helm role=replica | "
)]
#[case::name_of_a_revision(
    "serving.knative.dev/service=web | app=web-blue serving.knative.dev/revision=web-blue"
)]
#[case::name_of_a_run("team=a | app=report-29012345 job-name=report-29012345")]
#[case::name_of_a_job("app=backup-2 team=a | job-name=backup-2")]
#[case::airflow("dag_id=orders task_id=load | airflow-worker=412 try_number=1")]
#[case::hashes("app=web | a=3f1c2a9 b=5d1c2b3a-1111-4222-8333-444455556666 c=web-x2k4m d=k3v9x2qa")]
#[case::times("app=web | a=20260901T0800 b=run_2026-09-01 c=1788249600 d=1788249600123")]
#[case::counters("app=web team-id=42 shard=0 job=backup | ci/run-id=7 buildNumber=12 attempt=2")]
#[case::words_with_digits("a=web-http2 b=k8s2prod c=log4j2 d=eu-west-1 e=postgres16 f=ed25519 | ")]
#[case::generated_once("app=web-3f1c2a9b tenant-id=5d1c2b3a-1111-4222-8333-444455556666 | ")]
#[case::virtual_machine(
    "kubevirt.io=virt-launcher vm.kubevirt.io/name=vm-x2k4m | kubevirt.io/nodeName=n1"
)]
#[case::last_label("run=web-x2k4m | version=1")]
fn recognizes_volatile_labels(#[case] text: &str) {
    let (stable, _) = text.split_once('|').unwrap();
    assert_eq!(super::stable(&parse(&text.replace('|', ""))), parse(stable));
}

#[rstest]
#[case::controlled(PodOrigin::Controlled("db-1"), "app=db")]
#[case::bare(PodOrigin::Bare("db-1"), "app=db member=db-1")]
fn a_controller_names_its_next_pod_differently(#[case] pod: PodOrigin<'_>, #[case] stable: &str) {
    let split = LabelRules::default().split(&parse("app=db member=db-1"), pod);
    assert_eq!(split.labels, parse(stable));
}

#[test]
fn users_extend_the_table() {
    let patterns = |text: &str| -> Vec<KeyPattern> {
        text.split(',').map(|pattern| pattern.parse().unwrap()).collect()
    };
    let rules = LabelRules::new(&patterns("slot,ci/*"), &patterns("version,ci/team"));
    let labels = parse("app=web slot=a ci/agent=b ci/team=c version=1 pod-template-hash=x");
    let split = rules.split(&labels, PodOrigin::Unknown);
    assert_eq!(split.labels, parse("app=web ci/team=c version=1"));
    assert_eq!(split.left_out, ["ci/agent".into(), "slot".into()].into());
}

#[rstest]
fn rejects_patterns_that_match_no_key(#[values("", "a=b", "a b", "*a", "a/b/*")] text: &str) {
    assert!(text.parse::<KeyPattern>().is_err());
}
