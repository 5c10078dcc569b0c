//! Violations reach a real collector, and Prometheus can read the metrics.

use std::time::Duration;

use k8s_openapi::jiff::Timestamp;
use netenf_testkit::collector::{Collector, Security};
use netenf_testkit::hubble::Hubble;
use netenf_testkit::pki::Pki;
use serde_json::json;

use crate::cluster::Cluster;
use crate::network::fetch;
use crate::pod::Pod;
use crate::sandbox::sandboxed;
use crate::{shop, text, wait};

const VALUES: &str = "controller.provider.name=cilium learning.flushInterval=200ms \
                      controller.wnpStatusUpdateInterval=200ms";

#[test]
fn the_default_collector_counts_violations_and_reloads_its_certificate() {
    sandboxed(|| {
        let (cluster, hubble) = (Cluster::start(), shop::start_hubble());
        cluster.install(VALUES).unwrap();
        cluster.kubectl("label namespace netenf pod-security.kubernetes.io/enforce=restricted");
        let mut collector = Pod::collector(&cluster);
        collector.await_probe("readinessProbe");
        let agent = cause_violation(&cluster, &hubble);
        await_count(1);
        let mut late = shop::hubble_flow(21);
        late["time"] = json!((Timestamp::now() - Duration::from_mins(1)).to_string());
        hubble.node(0).send(&[late]).unwrap();
        await_count(2);
        assert!(collector.log().contains("policy.ref.name=closed"));
        let mounted = agent.file("/etc/network-enforcer/collector-ca").read_dir().unwrap();
        assert_eq!(mounted.count(), 1, "the agent does not get the key of the CA");
        assert!(!collector.file("/var/run/secrets").exists(), "the collector gets no token");

        // The next agent trusts only a new CA, while the collector keeps running.
        agent.stop();
        cluster.kubectl("-n=netenf delete secret/network-enforcer-ca");
        collector.refresh_volumes(&cluster);
        let mut agent = Pod::agent(&cluster);
        agent.await_probe("readinessProbe");
        hubble.node(0).send(&[shop::hubble_flow(23)]).unwrap();
        await_count(3);
    });
}

#[test]
fn an_external_collector_receives_violations_over_mutual_tls() {
    sandboxed(|| {
        let (cluster, hubble) = (Cluster::start(), shop::start_hubble());
        let collector = Collector::start(Security::Mutual).unwrap();
        let values = format!(
            "{VALUES} telemetry.collectorStrategy=external \
             telemetry.externalCollector.endpoint={} \
             telemetry.externalCollector.protocol=http/protobuf \
             telemetry.externalCollector.otelCollectorCertificateSecret=ca \
             telemetry.externalCollector.otelCollectorClientCertificateSecret=client",
            collector.http().replace("localhost", "127.0.0.1")
        );
        cluster.install(&values).unwrap();
        let (authority, (certificate, key)) = (collector.authority(), collector.client());
        let [authority, certificate, key] = [&authority, &certificate, &key].map(|it| it.display());
        cluster
            .kubectl(&format!("-n=netenf create secret generic ca --from-file=ca.crt={authority}"));
        cluster.kubectl(&format!(
            "-n=netenf create secret tls client --cert={certificate} --key={key}"
        ));
        let _agent = cause_violation(&cluster, &hubble);
        wait("a record arrives", || !collector.records().unwrap().is_empty());
        assert_eq!(collector.records().unwrap()[0]["event"], "policy_violation_observed");
    });
}

#[test]
fn metrics_are_served_as_the_service_monitor_says_and_only_to_readers() {
    sandboxed(|| {
        let cluster = Cluster::start();
        let pki = Pki::with_names(&["network-enforcer-metrics.netenf.svc"]).unwrap();
        cluster
            .install("metrics.serviceMonitor.enabled=true metrics.certificateSecret=metrics")
            .unwrap();
        cluster.create_secret("netenf", "metrics", &pki.server());
        cluster.kubectl(
            "create clusterrolebinding prometheus --serviceaccount=default:default \
             --clusterrole=network-enforcer-metrics-reader",
        );
        let _agent = Pod::agent(&cluster);
        let endpoint =
            &cluster.get("servicemonitor/network-enforcer-metrics")["spec"]["endpoints"][0];
        let (scheme, host) =
            (text(&endpoint["scheme"]), text(&endpoint["tlsConfig"]["serverName"]));
        let url = format!("{scheme}://{host}:8443/metrics");
        let authority = pki.server().join("ca.crt").display().to_string();
        let scrape = |namespace: &str| {
            let token = cluster.kubectl(&format!("create token default -n={namespace}"));
            fetch(&[
                &url,
                "--connect-to",
                "::127.0.0.1:",
                "--cacert",
                &authority,
                "--oauth2-bearer",
                &token,
            ])
        };
        wait("metrics are served", || {
            scrape("default").is_ok_and(|it| it.contains("netenf_leader"))
        });
        assert!(scrape("netenf").unwrap_err().to_string().contains("403"));
    });
}

/// Starts the agent, and sends a flow that a policy in monitor mode does not allow.
fn cause_violation(cluster: &Cluster, hubble: &Hubble) -> Pod {
    shop::create(cluster);
    cluster.apply(&shop::deny_all("WorkloadNetworkPolicy", "closed"));
    let mut agent = Pod::agent(cluster);
    cluster.kubectl("-n=shop wait --for=condition=Ready wnp/closed --timeout=2m");
    agent.await_probe("readinessProbe");
    hubble.node(0).send(&[shop::hubble_flow(22)]).unwrap();
    agent
}

/// Waits for the sum of the series, of which each pod of the agent has its own.
#[track_caller]
fn await_count(count: u64) {
    let is_expected = |series: &str| {
        series.starts_with(r#"network_enforcer_policy_denies_total{action="monitor","#)
            && series.contains(r#"policy_ref_name="closed""#)
            && !series.contains(r#"="unknown""#)
    };
    wait("the count", || {
        let page = fetch(&["http://127.0.0.1:9090/metrics"]).unwrap();
        let samples = page.lines().filter_map(|line| line.rsplit_once(' '));
        let samples = samples.filter(|(series, _)| is_expected(series));
        samples.map(|(_, value)| value.parse::<u64>().unwrap()).sum::<u64>() == count
    });
}
