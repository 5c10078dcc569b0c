//! Manifests, the policies that are derived from them, and their order.

use netenf_derive::{Documents, Language, Options, Plugin, backend, derive, order};
use netenf_objects::object::Detail;

pub(crate) fn check(data: &[u8]) {
    let mut manifests = Documents::default();
    manifests
        .read("fuzz", data, Detail::Declared, "default")
        .expect("reading from memory cannot fail");
    let options = Options { enforcer: Some(Plugin::OTHER), ..Options::default() };
    let derivation = derive(&manifests, &[], &options).expect("the enforcer is named");
    for policy in derivation.proposals() {
        backend::proposal::object(&derivation, &policy);
    }
    for policy in derivation.policies(Language::Cilium) {
        backend::native(&policy, Language::Cilium);
    }
    let policies = backend::for_agent(
        &derivation.policies(Language::NetworkPolicy),
        netenf_api::Mode::Protect,
    );
    order::add_scheduling_gates(&mut order::plan(
        &derivation,
        &manifests.objects,
        policies,
        Language::NetworkPolicy,
    ));
}
