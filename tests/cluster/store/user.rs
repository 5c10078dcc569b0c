//! Runs `kubectl netenf` in one namespace.

use std::process::Command;

use netenf_testkit::control_plane::{Client, ControlPlane};

use crate::kubectl::Kubectl;

/// Protects the egress of `web` after a short time of learning, in a cluster without DNS.
pub(super) const PROTECT: &str = "promote deployment-web-egress --protect --accept window,new-rules,enforcer,dns,monitor,source,unseen";

#[derive(Clone, Copy)]
pub(super) struct User<'a> {
    pub(super) client: &'a Client,
    pub(super) namespace: &'a str,
}

/// Creates an account in `shop` that may do everything. Unlike the admin, it works behind a proxy.
pub(super) fn create_owner(plane: &ControlPlane) -> Client {
    let kubectl = Kubectl::new(plane.admin(), "shop");
    kubectl.run("create serviceaccount owner");
    kubectl.run(
        "create clusterrolebinding owner --serviceaccount=shop:owner --clusterrole=cluster-admin",
    );
    let owner = plane.service_account("shop", "owner").unwrap();
    Kubectl::new(&owner, "shop").wait("the role applies", |own| own.try_run("get wnp").is_ok());
    owner
}

impl User<'_> {
    pub(super) fn command(self, words: &str) -> Command {
        self.client.plugin(&format!("{words} -n {}", self.namespace))
    }

    /// Returns standard output.
    #[track_caller]
    pub(super) fn run(self, words: &str) -> String {
        self.expect(words, 0, "")
    }

    /// Checks the exit code and a part of either output, and returns standard output.
    #[track_caller]
    pub(super) fn expect(self, words: &str, code: i32, part: &str) -> String {
        let output = self.command(words).output().unwrap();
        let [out, errors] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
        let has_part = out.contains(part) || errors.contains(part);
        let status = output.status;
        assert!(status.code() == Some(code) && has_part, "{words}: {status}\n{out}{errors}");
        out
    }

    /// The values of a column in a table.
    #[track_caller]
    pub(super) fn column(self, words: &str, title: &str) -> Vec<String> {
        let table = self.run(words);
        let mut rows = table.lines().map(str::split_whitespace);
        let column = rows.next().and_then(|mut titles| titles.position(|it| it == title));
        rows.map(|mut row| row.nth(column.unwrap()).unwrap().to_owned()).collect()
    }
}
