use netenf_api::UncoveredPeer;
use netenf_proposals::lifecycle::Resource;
use netenf_workflow::ConnectionKey;
use rstest::rstest;

use crate::driver::{Driver, proposal};

#[rstest]
#[case::allow("u a", "allow ID -n shop")]
#[case::network("u c 203.0.113.0/24 enter", "allow ID --cidr=203.0.113.0/24 -n shop")]
#[case::deny("space d unwanted enter", "ack ID --reason=unwanted -n shop")]
fn an_uncovered_row_is_decided_by_the_id_of_its_connection(
    #[case] keys: &str,
    #[case] command: &str,
) {
    let object = Resource::from(proposal("api"));
    let id = ConnectionKey::of_item(&object, &object.uncovered()[0]).unwrap().id();
    let command = command.replace("ID", &id);
    let mut review = Driver::new();
    review.press("enter /example enter u").shows(&format!("ID {id}")).hides("u3f9k");
    review.press("esc").press(keys).checked(&[]).shows(&format!("$ kubectl netenf {command}"));
    assert_eq!(review.started().len(), 0);
    assert_eq!(review.press("y").hides("pending").started(), [command]);
}

#[test]
fn a_scan_is_one_row_that_cannot_be_allowed() {
    let mut scanned = proposal("api");
    let items = &mut scanned.status.as_mut().unwrap().uncovered;
    let probe =
        |port| UncoveredPeer { id: format!("u{port}"), port: Some(port), ..items[0].clone() };
    *items = (1000..2000).map(probe).collect();
    let mut review = Driver::new();
    review.change(scanned).shows("deployment/api egress learning 1 ");
    review.press("enter /example enter u").shows("1000 ports").shows("Deny (d)").hides("Allow (a)");
}
