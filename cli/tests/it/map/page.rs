//! The page in Chromium, with a real mouse and keyboard. One browser serves all parts, since its
//! start takes longer than they do.

use netenf_testkit::browser::Browser;
use netenf_testkit::generate::with_policies;

use super::{MAP, thirty_workloads, with_hostile_names, with_violation};
use crate::environment::Environment;

#[test]
#[ignore = "needs Chromium; `make test-all` runs it"]
fn the_page_works_without_a_request_or_an_error() {
    let Some(mut browser) = Browser::start() else { return };
    let parts: [fn(&mut Browser); 7] = [
        is_legible_with_thirty_workloads,
        explains_a_violation,
        folds_and_moves,
        works_by_keyboard,
        shows_a_large_cluster,
        keeps_names_as_text,
        is_empty,
    ];
    for part in parts {
        part(&mut browser);
        assert_eq!(browser.incidents(), [""; 0]);
    }
    // The policy stops a script that is not the page's own, and the browser reports that.
    browser.evaluate("document.body.append(Object.assign(document.createElement('script'), {text: 'window.ran = true'}))");
    assert_eq!(browser.evaluate("window.ran === undefined"), true);
    assert!(browser.incidents().concat().contains("Content Security Policy"));
}

fn open(browser: &mut Browser, environment: &Environment, line: &str) {
    environment.run(&format!("{line} --output-file map.html"));
    browser.open(&environment.path("map.html"));
}

#[track_caller]
fn assert_panel(browser: &mut Browser, parts: &[&str]) {
    let panel = browser.texts("#panel").concat();
    assert!(parts.iter().all(|part| panel.contains(part)), "{parts:?} in:\n{panel}");
}

/// The script leads edges around boxes with its own code, after each fold and selection.
#[track_caller]
fn assert_no_edge_is_behind_a_box(browser: &mut Browser) {
    let hidden = "(() => {
      const boxes = [...document.querySelectorAll('.node > rect, .card > rect')].map(box => box.getBoundingClientRect());
      const isCovered = ({x, y}) => boxes.some(box => x > box.left + 2 && x < box.right - 2 && y > box.top + 2 && y < box.bottom - 2);
      const point = (line, step) => line.getPointAtLength(line.getTotalLength() * step / 40).matrixTransform(line.getScreenCTM());
      const isHidden = line => [...Array(40).keys()].some(step => isCovered(point(line, step)));
      return [...document.querySelectorAll('.edge .line')].filter(isHidden).length;
    })()";
    assert_eq!(browser.evaluate(hidden), 0);
}

fn explains_a_violation(browser: &mut Browser) {
    open(browser, &with_violation(), MAP);
    browser.click(".edge text", "! 6379");
    let rule = "WorkloadNetworkPolicy shop/deployment-web-egress: no rule allows it";
    assert_panel(
        browser,
        &[
            "shop/web → cache",
            "would be denied",
            "3 connections",
            rule,
            "app: cache",
            "kubectl netenf allow v",
        ],
    );
    browser.click(".node", "web");
    assert_panel(
        browser,
        &[
            "shop/deployment/web",
            "egress monitored",
            "DNS and probes",
            "promote namespace/shop --dir policies",
        ],
    );
    browser.click("footer label", "would be denied");
    assert_eq!(browser.texts(".edge.would-deny"), [""; 0]);
    let grounds = ["light", "dark"].map(|scheme| {
        browser.prefer(scheme);
        browser.evaluate("getComputedStyle(document.body).backgroundColor")
    });
    assert_eq!(grounds, ["rgb(255, 255, 255)", "rgb(15, 20, 27)"]);
}

fn folds_and_moves(browser: &mut Browser) {
    open(browser, &with_violation(), MAP);
    let all = browser.texts(".node .name");
    browser.click(".title", "shop");
    assert_eq!(browser.texts(".card .name"), ["shop"]);
    assert!(!browser.texts(".node .name").contains(&"web".to_owned()));
    assert_no_edge_is_behind_a_box(browser);
    browser.click(".card", "shop");
    assert_eq!(browser.texts(".node .name"), all);
    let view = |browser: &mut Browser| {
        let view =
            browser.evaluate("(({a, e}) => [a, e])(document.getElementById('scene').getCTM())");
        serde_json::from_value::<[f64; 2]>(view).unwrap()
    };
    let [scale, left] = view(browser);
    browser.drag((20.0, 300.0), (120.0, 300.0));
    assert!((view(browser)[1] - left - 100.0).abs() < 1.0);
    browser.click("button", "+");
    assert!(view(browser)[0] > scale);
}

fn works_by_keyboard(browser: &mut Browser) {
    open(browser, &with_violation(), MAP);
    browser.press(&["/", "c", "a", "c"]);
    assert_eq!(browser.texts(".node:not(.dim) .name"), ["cache"]);
    // The result, then past the button that closes it to its first client.
    browser.press(&["Enter", "Tab", "Tab", "Enter"]);
    assert_panel(browser, &["shop/web → cache"]);
    browser.press(&["Escape", "/", "9", "1", "0", "2"]);
    assert_eq!(browser.texts(".node:not(.dim) .name"), ["prometheus", "api"]);
    // Past the five buttons and the map to the title of the first namespace.
    browser.press(&["Escape", "Tab", "Tab", "Tab", "Tab", "Tab", "Tab", "Tab", "Enter"]);
    assert_eq!(browser.texts(".card .name"), ["kube-system"]);
}

fn shows_a_large_cluster(browser: &mut Browser) {
    let environment = Environment::new();
    environment.write("large.json", with_policies::objects(400));
    open(browser, &environment, "map --cluster-state large.json");
    assert_eq!(browser.texts(".node").len(), 0);
    assert!(browser.texts(".card").len() >= 20);
    assert!(browser.texts("#hint").concat().contains("Select a namespace"));
    browser.press(&["/", "a", "d", "s", "-", "2", " ", "d", "b", "Enter"]);
    assert_panel(browser, &["ads-2/deployment/db", "NetworkPolicy ads-2/db"]);
    assert_eq!(browser.texts(".node").len(), 20);
    assert!(browser.texts(".edge:not(.dim)").len() >= 10);
    assert_no_edge_is_behind_a_box(browser);
}

fn keeps_names_as_text(browser: &mut Browser) {
    let environment = with_hostile_names();
    open(browser, &environment, &format!("{MAP} -f hostile.json"));
    assert!(browser.texts("#unread").concat().contains("<img src=x"));
    browser.click(".node.is-mixed", "</script>");
    assert_panel(browser, &["<img src=x onerror=alert(1)>", "\\u{202e}"]);
    assert_eq!(browser.evaluate("document.images.length + document.scripts.length"), 2);
    assert_eq!(browser.incidents(), [""; 0]);
    environment.run(&format!("{MAP} -f hostile.json -o svg --output-file map.svg"));
    browser.open(&environment.path("map.svg"));
    assert_eq!(browser.evaluate("document.querySelectorAll('parsererror, img, script').length"), 0);
    assert!(browser.texts(".name").concat().contains("</script>"));
}

fn is_empty(browser: &mut Browser) {
    let environment = Environment::new();
    environment.write("empty.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: default}}");
    open(browser, &environment, "map --cluster-state empty.yaml");
    assert_eq!(browser.texts("#empty"), ["There are no workloads."]);
}

fn is_legible_with_thirty_workloads(browser: &mut Browser) {
    let environment = Environment::new();
    environment.write("app.json", thirty_workloads());
    open(browser, &environment, "map -f app.json");
    let sizes = "[...document.querySelectorAll('.node .name')].map(name => parseFloat(getComputedStyle(name).fontSize) * name.getCTM().a)";
    let smallest = browser.evaluate(&format!("Math.min(...{sizes})"));
    assert!(smallest.as_f64().unwrap() >= 12.0, "{smallest}");
    let places = "new Set([...document.querySelectorAll('.node')].map(node => node.getAttribute('transform'))).size";
    assert_eq!(browser.evaluate(places), 30);
    assert_eq!(
        (browser.texts(".hub text"), browser.texts(".edge").len()),
        (vec!["+29 clients".to_owned()], 28)
    );
    assert_eq!(browser.texts(".edge text"), [""; 0], "a crowded map shows no ports at first");
    browser.click(".node", "service-number-5");
    assert_eq!(browser.texts(".edge.dim text"), [""; 0]);
    // From its client, to its two servers, and to the collector.
    assert_eq!(browser.texts(".edge text"), ["8080"; 4]);
    browser.click(".node", "collector");
    assert_eq!(browser.texts(".edge").len(), 28 + 29);
    assert_no_edge_is_behind_a_box(browser);
}
