//! Writes `docs/derive-score.md`, with np-guard's own program beside ours.
#![expect(clippy::disallowed_methods, reason = "the page is a file")]

use std::fmt::Write as _;
use std::process::Command;

use super::*;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/derive-score.md");

/// The numbers of a row, which add up to the last one.
type Counts = [usize; 10];

fn counts(score: &Score, declared: &BTreeSet<String>) -> Counts {
    let correct = score.predicted.len() - score.wrong.len();
    let of_declared = names(&score.found).intersection(declared).count();
    let (allowed, by_truth) = score.allowed;
    [
        of_declared,
        declared.len(),
        score.found.len(),
        score.truth.len(),
        correct,
        score.predicted.len(),
        score.opens.len(),
        score.false_opens.len(),
        allowed,
        by_truth,
    ]
}

/// One table: a row for each set, and the sum.
fn table(
    corpus: &Path,
    hints: Hints,
    generate: impl Fn(&Derivation<'_>, &Path) -> Vec<Policy>,
) -> String {
    let mut text = "| set | declared edges | all edges | precision | open ports | false opens | allowed, to truth |\n|---|---|---|---|---|---|---|\n".to_owned();
    let (labels, mut sum) = (labels(), Counts::default());
    let mut row = |name: &str, [a, b, c, d, e, f, g, h, i, j]: Counts| {
        writeln!(
            text,
            "| {name} | {a} of {b} | {c} of {d} | {e} of {f} | {g} | {h} | {i} to {j} |"
        )
        .unwrap();
    };
    for set in SETS {
        let input = corpus.join(set).join("input");
        let manifests = read(&input, |_| true);
        let derivation = derive(&manifests, &[], &options(hints)).unwrap();
        let counts = counts(
            &score(&derivation, &truth(&corpus.join(set)), &generate(&derivation, &input)),
            &labels[set].declared,
        );
        sum.iter_mut().zip(counts).for_each(|(sum, count)| *sum += count);
        row(set, counts);
    }
    row("**sum**", sum);
    text
}

fn own_table(corpus: &Path, hints: Hints) -> String {
    table(corpus, hints, |derivation, _| ours(derivation))
}

fn np_guard(_: &Derivation<'_>, input: &Path) -> Vec<Policy> {
    let mut command = Command::new(netenf_testkit::binary::peer_program("nettop"));
    let output = command
        .args(["-q", "-netpols", "-format", "yaml", "-dirpath"])
        .arg(input)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    policies_in(crate::manifest::read(&String::from_utf8(output.stdout).unwrap()))
}

fn np_guard_table(corpus: &Path) -> String {
    let mut text =
        "| set | its edges | ours | its open ports | ours |\n|---|---|---|---|---|\n".to_owned();
    for set in NP_GUARD_SETS.into_iter().chain(["acs-security-demos"]) {
        let (manifests, expected) = np_guard_set(corpus, set);
        let [theirs, own] = compare_with_np_guard(
            &derive(&manifests, &[], &options(Hints::List)).unwrap(),
            &expected,
        );
        writeln!(
            text,
            "| {set} | {} | {} | {} | {} |",
            theirs.0.len(),
            own.0.len(),
            theirs.1.len(),
            own.1.len()
        )
        .unwrap();
    }
    text
}

fn disputed() -> String {
    let all = labels()
        .into_iter()
        .flat_map(|(set, labels)| labels.disputed.into_iter().map(move |it| (set.clone(), it)));
    all.map(|(set, (edge, reason))| format!("- {set}, `{edge}`: {reason}\n")).collect()
}

#[test]
#[ignore = "builds np-guard; run it with `make score`"]
fn write() {
    let corpus = corpus().unwrap();
    let page = include_str!("page.md")
        .replace("{ours}\n", &own_table(&corpus, Hints::List))
        .replace("{hints}\n", &own_table(&corpus, Hints::Accept))
        .replace("{applications}\n", &applications::table(&corpus))
        .replace("{np-guard}\n", &table(&corpus, Hints::List, np_guard))
        .replace("{np-guard-sets}\n", &np_guard_table(&corpus))
        .replace("{disputed}\n", &disputed());
    std::fs::write(PAGE, &page).unwrap();
    println!("{page}");
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn the_page_has_the_current_scores() {
    let Some(corpus) = corpus() else { return };
    let page = std::fs::read_to_string(PAGE).unwrap();
    for part in [
        own_table(&corpus, Hints::List),
        own_table(&corpus, Hints::Accept),
        applications::table(&corpus),
        np_guard_table(&corpus),
        disputed(),
    ] {
        assert!(page.contains(&part), "run `make score`; the page lacks\n{part}");
    }
}
