use std::time::Duration;

use clap::{CommandFactory as _, Parser as _};
use rstest::rstest;

use super::{Arguments, Backend, Command, ControllerArguments};
use crate::source::CertificateOrigin;

fn try_parse(flags: &str) -> Result<ControllerArguments, clap::Error> {
    let words = ["netenf-agent", "controller"].into_iter().chain(flags.split_whitespace());
    let Command::Controller(arguments) = Arguments::try_parse_from(words)?.command else {
        unreachable!("the words start with controller")
    };
    Ok(*arguments)
}

fn parse(flags: &str) -> ControllerArguments {
    try_parse(flags).unwrap()
}

#[test]
fn every_flag_has_an_environment_variable() {
    Arguments::command().debug_assert();
    let command = Arguments::command();
    let controller = command.find_subcommand("controller").unwrap();
    for argument in controller.get_arguments().filter(|it| it.get_long() != Some("help")) {
        let flag = argument.get_long().unwrap_or_default();
        let variable = argument.get_env().unwrap_or_default().to_string_lossy();
        let is_own = variable == format!("NETENF_{}", flag.to_uppercase().replace('-', "_"));
        let is_opentelemetry = variable.starts_with("OTEL_EXPORTER_OTLP_");
        let is_pod = ["POD_NAME", "POD_NAMESPACE"].contains(&&*variable);
        assert!(is_own || is_opentelemetry || is_pod, "--{flag} has the variable {variable:?}");
    }
}

#[rstest]
#[case::no_provider("", Backend::Kubernetes)]
#[case::istio("--provider-name istio", Backend::Istio)]
#[case::node("--provider-name node", Backend::Kubernetes)]
#[case::given("--provider-name replay --backend istio", Backend::Istio)]
fn the_backend_is_the_providers_unless_given(#[case] flags: &str, #[case] expected: Backend) {
    assert_eq!(parse(flags).backend(), expected);
}

#[rstest]
#[case::none("", None)]
#[case::leader("--leader-elect --pod-name a", None)]
#[case::leader_without_name("--leader-elect", Some("--pod-name"))]
#[case::unknown_provider("--provider-name weave", Some("--provider-name"))]
#[case::unknown_backend("--backend calico", Some("--backend"))]
#[case::not_a_duration("--learning-flush-interval soon", Some("--learning-flush-interval"))]
#[case::not_a_level("--log-level a=b=c", Some("--log-level"))]
#[case::certificate_without_key("--otlp-log-client-cert a", Some("--otlp-log-client-key"))]
#[case::not_a_timeout("--otlp-log-timeout soon", Some("--otlp-log-timeout"))]
fn an_error_names_the_wrong_flag(#[case] flags: &str, #[case] expected: Option<&str>) {
    match (try_parse(flags), expected) {
        (Ok(_), None) => {}
        (Err(error), Some(flag)) => assert!(error.to_string().contains(flag), "{error}"),
        (parsed, expected) => panic!("{parsed:?} is not {expected:?}"),
    }
}

#[rstest]
#[case::default("", 10_000)]
#[case::opentelemetry("--otlp-log-timeout 2500", 2_500)]
#[case::with_unit("--otlp-log-timeout 30s", 30_000)]
fn an_export_timeout_without_a_unit_is_in_milliseconds(#[case] flags: &str, #[case] expected: u64) {
    assert_eq!(parse(flags).telemetry_config().timeout, Duration::from_millis(expected));
}

#[test]
fn the_export_uses_all_its_flags_and_debug_output_hides_headers() {
    let arguments = parse(
        "--pod-name agent-0 --otlp-log-endpoint https://otel:4318 --otlp-log-protocol http/protobuf \
         --otlp-log-ca-cert ca --otlp-log-client-cert crt --otlp-log-client-key key --otlp-log-headers a=s3cret",
    );
    let expected = netenf_telemetry::Config {
        endpoint: Some("https://otel:4318".to_owned()),
        protocol: netenf_telemetry::Protocol::HttpProtobuf,
        ca_file: Some("ca".into()),
        client_certificate: Some(("crt".into(), "key".into())),
        headers: "a=s3cret".to_owned().into(),
        timeout: Duration::from_secs(10),
        service_version: env!("CARGO_PKG_VERSION").to_owned(),
        service_instance: Some("agent-0".to_owned()),
    };
    assert_eq!(arguments.telemetry_config(), expected);
    assert!(!format!("{arguments:?}").contains("s3cret"));
}

#[rstest]
#[case::folder("--provider-tls-cert-dir=/certs", Ok(Some("/certs")))]
#[case::folder_of_an_issuer(
    "--provider-tls-mode=issuer --provider-tls-cert-dir=/certs",
    Ok(Some("/certs"))
)]
#[case::insecure("--provider-tls-mode=insecure", Ok(None))]
#[case::neither("", Err("--provider-tls-cert-dir"))]
#[case::no_folder("--provider-tls-mode=issuer", Err("--provider-tls-cert-dir"))]
#[case::both("--provider-tls-mode=insecure --provider-tls-cert-dir=/certs", Err("leave out"))]
#[case::secret("--provider-tls-cert-secret=a/b", Ok(Some("a/b a/b:ca.crt")))]
#[case::secret_and_config_map(
    "--provider-tls-cert-secret=a/b --provider-tls-ca-configmap=a/c --provider-tls-ca-bundle-key=k",
    Ok(Some("a/b a/c:k"))
)]
#[case::two_places(
    "--provider-tls-cert-secret=a/b --provider-tls-cert-dir=/certs",
    Err("one place")
)]
#[case::config_map_only("--provider-tls-ca-configmap=a/c", Err("--provider-tls-cert-secret"))]
#[case::insecure_secret(
    "--provider-tls-mode=insecure --provider-tls-cert-secret=a/b",
    Err("leave out")
)]
#[case::address(
    "--provider-endpoint=node --provider-tls-mode=insecure",
    Err("--provider-endpoint")
)]
fn node_agents_need_certificates_unless_tls_is_turned_off(
    #[case] flags: &str,
    #[case] expected: Result<Option<&str>, &str>,
) {
    let arguments = parse(&format!("--provider-name=node {flags}"));
    match (arguments.provider.source(), expected) {
        (Ok(Some(source)), Ok(expected)) => {
            assert_eq!(source.endpoint(), ":9444");
            let place = source.certificates().map(|origin| match origin {
                CertificateOrigin::Folder(folder) => folder.display().to_string(),
                CertificateOrigin::Objects(objects) => {
                    let authorities = objects.authorities.as_ref().unwrap_or(&objects.secret);
                    format!("{} {authorities}:{}", objects.secret, objects.authorities_key)
                }
            });
            assert_eq!(place.as_deref(), expected);
        }
        (Err(error), Err(expected)) => assert!(error.to_string().contains(expected), "{error}"),
        (source, _) => panic!("{source:?}"),
    }
}

#[rstest]
#[case::default("", Some("netenf"), &["kube-system", "netenf"])]
#[case::outside_of_the_cluster("", None, &["kube-system"])]
#[case::others("--learning-exclude-namespaces=a,b", Some("netenf"), &["a", "b", "netenf"])]
#[case::included("--learning-include-namespaces=netenf", Some("netenf"), &["kube-system"])]
fn excludes_the_agents_own_namespace_unless_it_is_included(
    #[case] flags: &str,
    #[case] own_namespace: Option<&str>,
    #[case] expected: &[&str],
) {
    let scope = parse(flags).learning_config(own_namespace).scope;
    let excluded: Vec<&str> = scope.exclude_namespaces.iter().map(AsRef::as_ref).collect();
    assert_eq!(excluded, expected);
}

#[rstest]
#[case::level("debug", true)]
#[case::modules("info,netenf_cluster=debug", true)]
#[case::not_a_level("loud", false)]
#[case::not_a_level_for_a_module("info,netenf_cluster=loud", false)]
fn accepts_only_known_log_levels(#[case] level: &str, #[case] expected: bool) {
    assert_eq!(level.parse::<crate::log::Level>().is_ok(), expected);
}

#[test]
fn an_endpoint_needs_a_provider() {
    let error = parse("--provider-endpoint /tmp/flows").provider.source().unwrap_err();
    assert!(error.to_string().contains("--provider-name"), "{error}");
    assert!(parse("").provider.source().unwrap().is_none());
}

#[test]
fn default_limits_are_those_of_the_command_line_tool() {
    let (agent, tool) = (parse("").learning_config(None).limits, netenf_learn::Limits::default());
    assert_eq!((agent.peers, agent.ports), (tool.peers, tool.ports));
}

#[rstest]
#[case::hubble("cilium", Ok("hubble-relay.kube-system.svc:80"))]
#[case::hubble_tls("cilium --provider-tls-cert-dir=/c", Ok("hubble-relay.kube-system.svc:443"))]
#[case::ipv6("cilium --provider-endpoint=[fd00::1]:4245", Ok("[fd00::1]:4245"))]
#[case::goldmane("calico", Ok("goldmane.calico-system.svc:7443"))]
#[case::otlp("istio --provider-tls-mode=insecure", Ok(":4317"))]
#[case::port("istio --provider-tls-mode=insecure --provider-endpoint=4000", Ok(":4000"))]
#[case::otlp_without_certificates("istio", Err("needs certificates"))]
#[case::mode_without_certificates("cilium --provider-tls-mode=issuer", Err("needs certificates"))]
#[case::name_without_certificates("cilium --provider-tls-server-name=a", Err("needs certificates"))]
#[case::plain_goldmane("calico --provider-tls-mode=insecure", Err("mutual TLS"))]
#[case::no_port("cilium --provider-endpoint=relay", Err("HOST:PORT"))]
#[case::no_brackets("cilium --provider-endpoint=fd00::1", Err("in brackets"))]
#[case::port_zero("cilium --provider-endpoint=relay:0", Err("1 to 65535"))]
#[case::scheme("cilium --provider-endpoint=tls://relay:443", Err("without a scheme"))]
#[case::wildcard("calico --provider-tls-server-name=*.a", Err("wildcard"))]
fn a_provider_has_its_endpoint_or_an_error_with_the_fix(
    #[case] flags: &str,
    #[case] expected: Result<&str, &str>,
) {
    match (parse(&format!("--provider-name={flags}")).provider.source(), expected) {
        (Ok(Some(source)), Ok(expected)) => assert_eq!(source.endpoint(), expected),
        (Err(error), Err(expected)) => assert!(error.to_string().contains(expected), "{error}"),
        (source, _) => panic!("{source:?}"),
    }
}
