//! A trial, a prune and a suspension end as usual, although Flux or Argo CD sync the policy meanwhile.
//!
//! Flux is its own library. Argo CD is kubectl with Argo CD's field manager and tracking label.

use std::fs::File;
use std::process::Command;

use mlua::{IntoLua as _, Lua, Table};
use netenf_testkit::background::Background;
use netenf_testkit::binary::peer_program;
use netenf_testkit::command;
use netenf_testkit::control_plane::{ControlPlane, Options};
use rstest::rstest;
use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::extended_rules::{NAME, NATIVE, POLICY};
use crate::kubectl::Kubectl;
use crate::new_plane;
use crate::objects::{evidence, policy};

const PREFIX: &str = "networkenforcer.kubewarden.io";

#[derive(Clone, Copy)]
enum Tool {
    Flux,
    ArgoCd,
}

/// A cluster, and the manifest of a policy in Git.
struct Delivery {
    plane: ControlPlane,
    tool: Tool,
    manifest: Value,
}

#[rstest]
#[case::flux(Tool::Flux, "Flux's Kustomization apps manages")]
#[case::argo_cd(Tool::ArgoCd, "Argo CD manages")]
fn a_prune_and_a_suspension_outlast_syncs(#[case] tool: Tool, #[case] warning: &str) {
    let delivery = Delivery::start(tool, "protect");
    let (_agent, shop) = (delivery.agent(), delivery.shop());
    shop.wait_for_condition(POLICY, "Ready", "True", "Valid");
    let mut rule = evidence("db");
    rule["lastSeen"] = json!("2026-09-01T00:00:00Z");
    let status = json!({"rules": [rule], "learnedSince": "2026-09-01T00:00:00Z", "learnedUntil": "2026-10-11T00:00:00.000000Z"});
    shop.patch_status(POLICY, &json!({"status": status}));
    delivery.run("prune --all -n shop --revert-after 1h", &["unused for 39d", warning]);
    delivery.sync();
    delivery.pass_deadline();
    shop.wait("the limit has ended", |_| delivery.annotation("reverted").is_some());
    let reverted = delivery.annotation("reverted").unwrap();
    assert!(reverted.contains("restored the pruned rules"), "{reverted}");
    assert_eq!(shop.get(POLICY).unwrap()["spec"], delivery.manifest["spec"]);
    delivery.sync();
    assert_eq!(delivery.annotation("suspended"), None);
    shop.wait("it protects with the rule", |shop| {
        shop.get(NATIVE).is_some_and(|native| native["spec"]["egress"].is_array())
    });

    delivery.run("demote --suspend --all -n shop", &["suspended"]);
    delivery.sync();
    assert!(delivery.annotation("suspended").is_some());
    assert_eq!(shop.get(NATIVE), None);
    delivery.await_health("Healthy", "suspended");
    delivery.run("promote --resume --all -n shop --accept dns", &["resumed (protect)"]);
    delivery.sync();
    assert_eq!(delivery.annotation("suspended"), None);
    assert!(shop.get(NATIVE).is_some());
    for words in ["get -n shop -o yaml", "export -n shop --form wnp --accept dns"] {
        let text =
            Background::start(delivery.plane.admin().plugin(words)).ends(0, &["mode: protect"]);
        assert!(!text.contains("managedFields"), "{text}");
    }
    let port = json!([{"ports": [{"port": 70000}]}]);
    shop.patch(POLICY, &json!({"spec": {"kubernetes": {"egress": port}}}));
    delivery.await_health("Degraded", "70000");
}

#[rstest]
#[case::flux(Tool::Flux)]
#[case::argo_cd(Tool::ArgoCd)]
fn a_trial_in_git_ends_at_its_first_deadline(#[case] tool: Tool) {
    let mut delivery = Delivery::start(tool, "monitor");
    delivery.await_health("Progressing", "agent");
    let _agent = delivery.agent();
    delivery.await_health("Healthy", "");
    delivery.manifest["spec"]["mode"] = json!("protect");
    delivery.manifest["metadata"]["annotations"] = json!({format!("{PREFIX}/revert-after"): "1h"});
    delivery.sync();
    let shop = delivery.shop();
    shop.wait("the trial runs", |shop| shop.get(NATIVE).is_some());
    shop.wait("it has a deadline", |_| delivery.annotation("revert-at").is_some());
    delivery.sync();
    delivery.pass_deadline();
    shop.wait("the trial has ended", |shop| shop.get(NATIVE).is_none());
    delivery.sync();
    assert_eq!(shop.get(POLICY).unwrap()["spec"]["mode"], "protect");
    delivery.await_health("Healthy", "was not confirmed");
    assert_eq!(shop.get(NATIVE), None);
}

impl Delivery {
    fn start(tool: Tool, mode: &str) -> Self {
        let plane = new_plane(Options::default());
        Kubectl::in_new_namespace(plane.admin(), "shop").run("create deployment web --image=web");
        let mut manifest = policy(NAME, mode);
        manifest["metadata"]["namespace"] = json!("shop");
        manifest["metadata"]["labels"] = json!({"app.kubernetes.io/instance": "shop"});
        let delivery = Self { plane, tool, manifest };
        delivery.sync();
        delivery
    }

    fn agent(&self) -> Agent {
        Agent::start(&account(&self.plane), "one")
    }

    fn shop(&self) -> Kubectl<'_> {
        Kubectl::new(self.plane.admin(), "shop")
    }

    fn sync(&self) {
        match self.tool {
            Tool::Flux => {
                let path = self.plane.folder().join("manifest.json");
                std::fs::write(&path, self.manifest.to_string()).unwrap();
                let mut flux = Command::new(peer_program("flux-apply"));
                flux.arg(self.plane.admin().kubeconfig()).stdin(File::open(path).unwrap());
                command::run(&mut flux).unwrap();
            }
            Tool::ArgoCd => {
                let apply = "apply --field-manager=argocd-controller -f -";
                self.shop().run_with_input(&self.manifest, apply).unwrap();
            }
        }
    }

    #[track_caller]
    fn run(&self, words: &str, parts: &[&str]) {
        Background::start(self.plane.admin().plugin(words)).ends(0, parts);
    }

    fn annotation(&self, name: &str) -> Option<String> {
        let policy = self.shop().get(POLICY).unwrap();
        policy["metadata"]["annotations"][format!("{PREFIX}/{name}")].as_str().map(str::to_owned)
    }

    fn pass_deadline(&self) {
        assert!(self.annotation("revert-at").is_some());
        let past = format!("{PREFIX}/revert-at=2020-01-01T00:00:00Z");
        self.shop()
            .run(&format!("annotate --overwrite --field-manager=netenf-agent {POLICY} {past}"));
    }

    /// Waits for this result of the guide's health check.
    #[track_caller]
    fn await_health(&self, status: &str, message: &str) {
        let page = include_str!("../../docs/reference/git.md");
        let settings = page.split_once("```yaml\n").unwrap().1.split_once("```").unwrap().0;
        let settings: Value = serde_saphyr::from_str(settings).unwrap();
        let key = format!("resource.customizations.health.{PREFIX}_WorkloadNetworkPolicy");
        let lua = Lua::new();
        self.shop().wait(&format!("the policy is {status}"), |shop| {
            lua.globals().set("obj", to_lua(&lua, &shop.get(POLICY).unwrap())).unwrap();
            let health: Table = lua.load(settings["data"][&key].as_str().unwrap()).eval().unwrap();
            let field =
                |name: &str| health.get::<Option<String>>(name).unwrap().unwrap_or_default();
            field("status") == status && field("message").contains(message)
        });
    }
}

fn to_lua(lua: &Lua, value: &Value) -> mlua::Value {
    let convert = |value| to_lua(lua, value);
    let converted = match value {
        Value::Null => Ok(mlua::Nil),
        Value::Bool(flag) => flag.into_lua(lua),
        Value::Number(number) => number.as_f64().into_lua(lua),
        Value::String(text) => text.as_str().into_lua(lua),
        Value::Array(items) => {
            lua.create_sequence_from(items.iter().map(convert)).map(mlua::Value::Table)
        }
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| (name.as_str(), convert(value)));
            lua.create_table_from(fields).map(mlua::Value::Table)
        }
    };
    converted.unwrap()
}
