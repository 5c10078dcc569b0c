use rstest::rstest;

use super::*;

#[rstest]
#[case("Istio ambient: in any words", Some(Note::Tunnel(Tunnel::Ambient)))]
#[case(Tunnel::Ambient.note(), Some(Note::Tunnel(Tunnel::Ambient)))]
#[case(Tunnel::Linkerd.note(), Some(Note::Tunnel(Tunnel::Linkerd)))]
#[case("no mesh identity: this server is outside the mesh", Some(Note::ServerOutsideMesh))]
#[case("Cilium matches no node by address", Some(Note::UnmatchedNode))]
#[case("blocked on purpose: old: unused", Some(Note::Blocked("old: unused")))]
#[case("seen: Network/pub", Some(Note::Seen("Network/pub")))]
#[case("Linkerd's proxy does not start without its control plane", None)]
fn released_notes_keep_their_meaning(#[case] text: &str, #[case] expected: Option<Note<'_>>) {
    assert_eq!(Note::all(&[text.to_owned()]).next(), expected);
}
