use rstest::rstest;

use super::{select, without_credentials};

#[rstest]
#[case::no_exception("api.example.com", "", true)]
#[case::only_the_proxy_is_exempt("api.example.com", "proxy.test", true)]
#[case::domain("api.example.com", "a.test, .example.com", false)]
#[case::wildcard("api.example.com", "*.example.com", false)]
#[case::port("api.example.com:6443", "api.example.com:6443", false)]
#[case::other_port("api.example.com:6443", "api.example.com:80", true)]
#[case::range("192.0.2.1", "192.0.2.0/24", false)]
#[case::all("192.0.2.1", "*", false)]
#[case::loopback("[::1]:6443", "", false)]
fn no_proxy_applies_to_the_server(
    #[case] host: &str,
    #[case] no_proxy: &str,
    #[case] is_used: bool,
) {
    let environment = |name: &str| match name {
        "https_proxy" => Some("jane:secret@proxy.test:3128".to_owned()),
        "NO_PROXY" => Some(no_proxy.to_owned()),
        _ => None,
    };
    let proxy = select(&format!("https://{host}").parse().unwrap(), None, environment).unwrap();
    let shown = proxy.as_ref().map(without_credentials);
    assert_eq!(shown.as_deref(), is_used.then_some("http://proxy.test:3128"));
}
