use rstest::rstest;
use serde_json::json;

use super::*;
use crate::enforcer::detection_fields;

#[rstest]
#[case::iptables(
    "kube-system",
    true,
    "-localip 169.254.20.10,10.96.0.10 -conf x",
    "169.254.20.10 10.96.0.10"
)]
#[case::one_word("kube-system", true, "--localip=169.254.25.10", "169.254.25.10")]
#[case::template("kube-system", true, "-localip __PILLAR__LOCAL__DNS__", "")]
#[case::no_value("kube-system", true, "-localip", "")]
#[case::local_redirect("kube-system", false, "-localip 169.254.20.10", "")]
#[case::tenant("shop", true, "-localip 203.0.113.7", "")]
fn the_addresses_are_read_also_from_a_trimmed_object(
    #[case] namespace: &str,
    #[case] is_on_host: bool,
    #[case] arguments: &str,
    #[case] expected: &str,
) {
    let args = Some(arguments.split(' ').map(str::to_owned).collect());
    let whole = Container { args, ..Container::default() };
    let trimmed = Container { args: detection_fields(&whole).1, ..Container::default() };
    for container in [whole, trimmed] {
        let pod = json!({"hostNetwork": is_on_host, "containers": [container]});
        let set =
            json!({"metadata": {"namespace": namespace}, "spec": {"template": {"spec": pod}}});
        let found = addresses(&serde_json::from_value(set).unwrap());
        assert_eq!(found.iter().map(IpAddr::to_string).collect::<Vec<_>>().join(" "), expected);
    }
}
