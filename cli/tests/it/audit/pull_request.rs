//! What keeps an audit short: `--base`, one finding for a cause, and the limit of lines.

use rstest::rstest;
use serde_json::Value;

use super::{AUDIT, audit, findings, policy, with_policy};

const TYPO: &str = "{from: [{podSelector: {matchLabels: {app: wep}}}], ports: [{port: 1}]}";
const WEB: &str = "{from: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: 2}]}";

#[rstest]
#[case::same(&[TYPO], 0, 0)]
#[case::moved(&[WEB, TYPO], 0, 0)]
#[case::fixed(&[WEB], 0, 1)]
#[case::another(&[&*TYPO.replace("wep", "apy")], 1, 1)]
#[case::once_more(&[TYPO, &*TYPO.replace('1', "3")], 1, 0)]
fn only_a_new_finding_fails(#[case] rules: &[&str], #[case] added: usize, #[case] fixed: usize) {
    let environment = with_policy(&policy("cache", &format!("ingress: [{}]", rules.join(", "))));
    environment.write("base.yaml", policy("cache", &format!("ingress: [{TYPO}]")));
    let line = format!("{AUDIT} --base base.yaml");
    let report = audit(&environment, &line);
    assert_eq!(
        [findings(&report).len(), report["base"]["fixed"].as_array().unwrap().len()],
        [added, fixed],
        "{report}"
    );
    assert_eq!(environment.run(&format!("{line} --fail-on low")).code, i32::from(added > 0));
}

#[test]
fn sarif_follows_a_rule_that_moves() {
    let [before, after] = [TYPO.to_owned(), format!("{WEB},\n  {TYPO}")].map(|rules| {
        let environment = with_policy(&policy("cache", &format!("ingress: [\n  {rules}]")));
        let log: Value =
            serde_json::from_str(&environment.run_ok(&format!("{AUDIT} -o sarif"))).unwrap();
        log["runs"][0]["results"][0].clone()
    });
    let line = |result: &Value| {
        result["locations"][0]["physicalLocation"]["region"]["startLine"].as_u64().unwrap()
    };
    assert_eq!([&before, &after].map(line), [4, 5]);
    assert_eq!(
        before["partialFingerprints"]["netenf/v1"].as_str().unwrap(),
        after["partialFingerprints"]["netenf/v1"]
    );
}

#[test]
fn the_text_fits_on_a_page_and_counts_the_rest() {
    let policies =
        (0..100).map(|number| policy(&format!("gone{number}"), &format!("ingress: [{TYPO}]")));
    let environment = with_policy(&policies.collect::<String>());
    let [short, all] = [AUDIT, &format!("{AUDIT} --all")].map(|line| environment.run_ok(line));
    assert!(
        short.lines().count() <= 60
            && short.contains("200 medium")
            && short.contains("94 not shown without --all"),
        "{short}"
    );
    assert_eq!([&short, &all].map(|text| text.matches("empty-peer").count()), [1, 100]);
}
