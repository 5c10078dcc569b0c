//! Writing objects to files and reading them.

use insta::assert_snapshot;
use netenf_proposals::lifecycle::{Resource, ResourceKey, rollback};

use super::support::*;
use crate::error::StoreError;
use crate::store::{Batch, Change, Scope, StateChange, Store};

#[test]
fn writes_a_new_object_to_its_own_file() {
    let folder = Folder::new();
    let store = folder.lock();
    let applied = store.apply(&changes([Change::Create(proposal("shop", "web").into())])).unwrap();
    let files = folder.objects();
    assert_eq!(files.keys().collect::<Vec<_>>(), ["shop/web.proposal.yaml"]);
    assert_snapshot!(files["shop/web.proposal.yaml"], @r#"
    apiVersion: networkenforcer.kubewarden.io/v1alpha1
    kind: WorkloadNetworkPolicyProposal
    metadata:
      name: web
      namespace: shop
    spec:
      backend: kubernetes
      direction: Egress
      kubernetes:
        podSelector:
          matchLabels:
            app: web
        policyTypes:
        - Egress
        egress:
        - to:
          - podSelector:
              matchLabels:
                app: db
          ports:
          - protocol: TCP
            port: 5432
    "#);
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    assert_eq!(stored.object, proposal("shop", "web").into());
    assert_eq!(applied.written, [(ResourceKey::proposal("shop", "web"), stored.version)]);
}

#[test]
fn reads_and_changes_a_file_in_utf_16() {
    let folder = Folder::new();
    let bytes = |text: &str| -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>()
    };
    folder.write("a.yaml", bytes(&format!("\u{feff}# note\n{}", text("shop", "web"))));
    let store = folder.lock();
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    assert_eq!(stored.object, proposal("shop", "web").into());
    let mut changed = proposal("shop", "web");
    changed.metadata.labels.get_or_insert_default().insert("team".to_owned(), "a".to_owned());
    store.apply(&changes([stored.replace(changed.clone())])).unwrap();
    assert!(folder.read("a.yaml").starts_with("# note\napiVersion"), "{}", folder.read("a.yaml"));
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    assert_eq!(stored.object, changed.into());
}

#[test]
fn does_not_rewrite_an_unchanged_object() {
    // Formatting and blank lines that a rewrite would change.
    let mut text =
        text("shop", "web").replace("backend: kubernetes", "\"backend\":   'kubernetes' # x");
    text.push_str("\n\n# end\n\n");
    let folder = Folder::with(&[("a.yaml", &text)]);
    let store = folder.lock();
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    let applied = store.apply(&changes([stored.replace(stored.object.clone())])).unwrap();
    assert_eq!(folder.read("a.yaml"), text);
    assert_eq!(applied.written, [(ResourceKey::proposal("shop", "web"), stored.version)]);
}

#[test]
fn a_change_keeps_comments() {
    let text = format!(
        "# Ask the payments team.\n{}",
        text("shop", "web").replace("5432", "5432 # postgres")
    );
    let folder = Folder::with(&[("shop/web.proposal.yaml", &text)]);
    let store = folder.lock();
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    store.apply(&changes([stored.replace(labelled(&stored, "new"))])).unwrap();
    let expected = text.replace("namespace: shop\n", "namespace: shop\n  labels:\n    test: new\n");
    assert_eq!(folder.read("shop/web.proposal.yaml"), expected);
}

#[test]
fn a_promotion_keeps_comments() {
    let text = format!(
        "# Ask the payments team.\n{}",
        text("shop", "web").replace("5432", "5432 # postgres")
    );
    let folder = Folder::with(&[("shop/web.proposal.yaml", &text)]);
    let store = folder.lock();
    store.apply(&promotion(&store, "shop", "web")).unwrap();
    let files = folder.objects();
    assert_eq!(files.keys().collect::<Vec<_>>(), ["shop/web.policy.yaml"]);
    let policy = &files["shop/web.policy.yaml"];
    assert!(policy.starts_with("# Ask the payments team.\napiVersion"), "{policy}");
    assert!(policy.contains("port: 5432 # postgres\n"), "{policy}");
}

#[test]
fn deletes_an_object() {
    let folder =
        Folder::with(&[("shop/web.proposal.yaml", &text("shop", "web")), ("README.md", "x")]);
    let store = folder.lock();
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    store.apply(&changes([stored.delete()])).unwrap();
    assert_eq!(folder.objects().keys().collect::<Vec<_>>(), ["README.md"]);
    assert_eq!(store.get(&ResourceKey::proposal("shop", "web")).unwrap(), None);
}

#[test]
fn a_plan_writes_nothing() {
    let folder = Folder::with(&[("shop/web.proposal.yaml", &text("shop", "web"))]);
    let store = folder.open();
    let before = folder.all_files();
    let plan = store.plan(&promotion(&store, "shop", "web")).unwrap();
    assert_eq!(folder.all_files(), before);
    let shown: Vec<(bool, bool)> =
        plan.iter().map(|change| (change.before.is_some(), change.after.is_some())).collect();
    assert_eq!(
        shown,
        [(false, true), (true, false)],
        "the policy is written before the proposal is removed"
    );
}

#[test]
fn the_same_name_in_two_namespaces_is_two_objects() {
    let folder = Folder::new();
    let store = folder.lock();
    let create = |namespace| Change::Create(proposal(namespace, "web").into());
    store.apply(&changes([create("test"), create("test2")])).unwrap();
    let names = |scope| store.list(scope).unwrap().objects.len();
    assert_eq!((names(Scope::All), names(Scope::Namespace("test"))), (2, 1));
    let stored = store.get(&ResourceKey::proposal("test", "web")).unwrap().unwrap();
    store.apply(&changes([stored.replace(labelled(&stored, "new"))])).unwrap();
    assert_eq!(folder.read("test2/web.proposal.yaml"), text("test2", "web"));
}

#[test]
fn does_not_create_an_existing_object() {
    let folder = Folder::with(&[("all.yaml", &text("shop", "web"))]);
    let store = folder.lock();
    let error =
        store.apply(&changes([Change::Create(proposal("shop", "web").into())])).unwrap_err();
    assert!(matches!(error, StoreError::Exists { .. }), "{error}");
}

#[test]
fn rejects_two_changes_of_one_object() {
    let folder = Folder::new();
    let create = Change::Create(proposal("shop", "web").into());
    let error = folder.lock().apply(&changes([create.clone(), create])).unwrap_err();
    assert!(matches!(error, StoreError::ChangedTwice { .. }), "{error}");
}

#[test]
fn numbers_revisions_and_reads_them() {
    let folder = Folder::with(&[("shop/web.proposal.yaml", &text("shop", "web"))]);
    let store = folder.lock();
    let applied = store.apply(&promotion(&store, "shop", "web")).unwrap();
    assert_eq!(applied.revisions, [(ResourceKey::policy("shop", "web"), 1)]);
    let stored = store.get(&ResourceKey::policy("shop", "web")).unwrap().unwrap();
    let changed = labelled(&stored, "new");
    let batch = Batch {
        changes: vec![stored.replace(changed.clone())],
        records: vec![record(changed.clone(), "labelled"), record(changed, "again")],
        states: Vec::new(),
    };
    let applied = store.apply(&batch).unwrap();
    assert_eq!(applied.revisions.iter().map(|(_, number)| *number).collect::<Vec<_>>(), [2, 3]);
    let history = store.history("shop", "web").unwrap();
    let summaries: Vec<&str> = history.revisions.iter().map(|own| own.summary.as_str()).collect();
    assert_eq!(summaries, ["promoted", "labelled", "again"]);
    assert_eq!(history.diagnostics, []);
    assert_snapshot!(folder.read(".netenf/history/shop/web/1.revision"), @r#"
    revision: 1
    time: "2026-09-01T10:00:00Z"
    verb: promote
    author: anna
    summary: promoted
    object:
      apiVersion: networkenforcer.kubewarden.io/v1alpha1
      kind: WorkloadNetworkPolicy
      metadata:
        name: web
        namespace: shop
        labels:
          networkenforcer.kubewarden.io/promoted-from: web
      spec:
        mode: monitor
        backend: kubernetes
        direction: Egress
        kubernetes:
          podSelector:
            matchLabels:
              app: web
          policyTypes:
          - Egress
          egress:
          - to:
            - podSelector:
                matchLabels:
                  app: db
            ports:
            - protocol: TCP
              port: 5432
    "#);
    let current = store.get(&ResourceKey::policy("shop", "web")).unwrap().unwrap().object;
    assert!(rollback(&current, &history.revisions[0]).is_ok());
}

#[test]
fn a_broken_revision_does_not_affect_others() {
    let folder = Folder::with(&[("shop/web.proposal.yaml", &text("shop", "web"))]);
    let store = folder.lock();
    store.apply(&promotion(&store, "shop", "web")).unwrap();
    folder.write(".netenf/history/shop/web/2.revision", "networkenforcer.kubewarden.io [");
    folder.write(".netenf/history/shop/web/notes.yaml", "x");
    let history = store.history("shop", "web").unwrap();
    assert_eq!((history.revisions.len(), history.diagnostics.len()), (1, 1));
    let batch =
        Batch { records: vec![record(policy("shop", "web").into(), "")], ..Batch::default() };
    assert_eq!(store.apply(&batch).unwrap().revisions[0].1, 3, "no number is used twice");
}

#[test]
fn keeps_the_last_hundred_revisions() {
    let folder = Folder::new();
    let store = folder.lock();
    let batch =
        Batch { records: vec![record(policy("shop", "web").into(), "")], ..Batch::default() };
    for _ in 0..103 {
        store.apply(&batch).unwrap();
    }
    let history = store.history("shop", "web").unwrap();
    let numbers: Vec<u64> = history.revisions.iter().map(|revision| revision.number).collect();
    assert_eq!(numbers, (4..=103).collect::<Vec<_>>());
}

#[test]
fn stores_state_and_detects_changes() {
    let folder = Folder::new();
    let store = folder.lock();
    assert_eq!(store.state("counters").unwrap(), None);
    let put = |text: Option<&str>, expected| Batch {
        states: vec![StateChange { name: "counters".into(), text: text.map(Into::into), expected }],
        ..Batch::default()
    };
    store.apply(&put(Some("{}"), None)).unwrap();
    let blob = store.state("counters").unwrap().unwrap();
    assert_eq!((blob.text.as_str(), folder.read(".netenf/counters.json").as_str()), ("{}", "{}"));
    let error = store.apply(&put(Some("{\"a\":1}"), None)).unwrap_err();
    assert!(matches!(error, StoreError::Changed { .. }), "{error}");
    store.apply(&put(Some("{\"a\":1}"), Some(blob.version))).unwrap();
    let blob = store.state("counters").unwrap().unwrap();
    store.apply(&put(None, Some(blob.version))).unwrap();
    assert_eq!(store.state("counters").unwrap(), None);
}

#[test]
fn does_not_write_an_empty_status() {
    let folder = Folder::new();
    let store = folder.lock();
    let mut object = proposal("shop", "web");
    object.status = Some(netenf_api::WorkloadNetworkPolicyProposalStatus::default());
    store.apply(&changes([Change::Create(object.into())])).unwrap();
    let stored = store.get(&ResourceKey::proposal("shop", "web")).unwrap().unwrap();
    assert_eq!(stored.object, Resource::from(proposal("shop", "web")));
}
