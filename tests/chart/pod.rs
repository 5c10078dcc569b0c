//! Stands in for the kubelet: starts the container of an installed workload in a sandbox.
//!
//! The program gets the unchanged arguments, environment and user id of its pod. Its root folder
//! is read-only, and has the pod's volumes and the token of its `ServiceAccount`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

use netenf_testkit::binary::{peer_program, workspace_program};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::{cert_manager, items, named, network, read, run, text, wait, write};

/// The node of all pods.
pub(crate) const NODE: &str = "node-0";

/// Arguments: the root folder, the user id, folders of the host to share, and the command.
const RUNTIME: &str = r#"
root=$1 user=$2 shared=$3; shift 3
mount --bind "$root" "$root"
for folder in $shared; do
  if [ -d "$folder" ]; then mkdir -p "$root$folder"; mount --rbind "$folder" "$root$folder"; fi
done
mount -o remount,bind,ro "$root"
exec unshare --map-user="$user" --root="$root" "$@"
"#;

pub(crate) struct Pod {
    object: Value,
    root: PathBuf,
    process: Option<Child>,
}

impl Pod {
    /// Starts a replica of the agent, and waits for its liveness probe.
    pub(crate) fn agent(cluster: &Cluster) -> Self {
        let pod = Self::create(cluster, "deployment/network-enforcer-controller-manager");
        if let Some(archive) = std::env::var_os("NETENF_TEST_IMAGE") {
            unpack_image(Path::new(&archive), &pod.root);
            return pod.start(cluster, "/netenf-agent", "");
        }
        fs::copy(workspace_program("netenf-agent"), pod.file("/netenf-agent")).unwrap();
        pod.start(cluster, "/netenf-agent", "/lib /lib64 /usr/lib /usr/lib64")
    }

    /// Starts the default collector, and waits for its liveness probe.
    pub(crate) fn collector(cluster: &Cluster) -> Self {
        let pod = Self::create(cluster, "deployment/network-enforcer-otel-collector");
        fs::copy(peer_program("otelcol"), pod.file("/otelcol")).unwrap();
        pod.start(cluster, "/otelcol", "")
    }

    /// Creates a pod of a workload, with its volumes but without a process.
    pub(crate) fn create(cluster: &Cluster, workload: &str) -> Self {
        let mut pod = cluster.get(workload)["spec"]["template"].take();
        (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
        pod["metadata"]["generateName"] = json!("pod-");
        pod["spec"]["nodeName"] = json!(NODE);
        let create = ["create", "-n=netenf", "-o=json", "-f=-"];
        let created = cluster.plane.admin().kubectl_with_input(&pod.to_string(), &create).unwrap();
        let object: Value = serde_json::from_str(&created).unwrap();
        let root = cluster.plane.folder().join(text(&object["metadata"]["name"]));
        let pod = Self { object, root, process: None };
        write(&pod.file("/etc/resolv.conf"), network::RESOLV_CONF);
        pod.refresh_volumes(cluster);
        pod
    }

    /// Writes the current Secrets and `ConfigMaps`, and new certificates, to the volumes.
    pub(crate) fn refresh_volumes(&self, cluster: &Cluster) {
        cert_manager::issue_authorities(cluster);
        let spec = &self.object["spec"];
        for mount in items(&self.container()["volumeMounts"]) {
            let folder = self.file(text(&mount["mountPath"]));
            fill_volume(cluster, spec, named(&spec["volumes"], &mount["name"]), &folder);
        }
    }

    pub(crate) fn container(&self) -> &Value {
        &self.object["spec"]["containers"][0]
    }

    /// Where a path of the container is on the host.
    pub(crate) fn file(&self, path: &str) -> PathBuf {
        self.root.join(path.trim_start_matches('/'))
    }

    pub(crate) fn environment(&self) -> BTreeMap<&str, &str> {
        let variables = items(&self.container()["env"]).map(|variable| {
            let value = match variable["valueFrom"]["fieldRef"]["fieldPath"].as_str() {
                Some(path) => path.split('.').fold(&self.object, |value, key| &value[key]),
                None => &variable["value"],
            };
            (text(&variable["name"]), text(value))
        });
        variables.collect()
    }

    pub(crate) fn log(&self) -> String {
        read(self.root.with_extension("log"))
    }

    /// Waits until `livenessProbe` or `readinessProbe` succeeds.
    pub(crate) fn await_probe(&mut self, probe: &str) {
        let request = &self.container()[probe]["httpGet"];
        let url = format!("http://{}{}", self.address(&request["port"]), text(&request["path"]));
        wait(probe, || {
            assert_eq!(self.process.as_mut().unwrap().try_wait().unwrap(), None);
            network::fetch(&[&url]).is_ok()
        });
    }

    /// Sends SIGTERM, and expects an orderly end.
    pub(crate) fn stop(mut self) {
        let process = self.process.as_mut().unwrap();
        kill_process(Pid::from_child(process), Signal::TERM).unwrap();
        wait("the container ends", || process.try_wait().unwrap().is_some());
        assert!(process.wait().unwrap().success());
    }

    fn start(mut self, cluster: &Cluster, entrypoint: &str, libraries: &str) -> Self {
        let server = cluster.kubectl("config view -o=jsonpath={.clusters[0].cluster.server}");
        let (host, port) = server.trim_start_matches("https://").split_once(':').unwrap();
        let user = self.object["spec"]["securityContext"]["runAsUser"].to_string();
        let log = File::create(self.root.with_extension("log")).unwrap();
        let mut command = Command::new("unshare");
        command.args(["--mount", "sh", "-ec", RUNTIME, "sh"]).arg(&self.root);
        command.args([&user, &format!("/proc {libraries}"), entrypoint]);
        command.args(items(&self.container()["args"]).map(text));
        command.env_clear().envs(self.environment());
        command.env("KUBERNETES_SERVICE_HOST", host).env("KUBERNETES_SERVICE_PORT", port);
        self.process = Some(command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap());
        self.await_probe("livenessProbe");
        self.join_services(cluster);
        self
    }

    fn join_services(&self, cluster: &Cluster) {
        for service in items(&cluster.get("services")["items"]) {
            let mut selector = service["spec"]["selector"].as_object().unwrap().iter();
            if !selector.all(|(key, value)| self.object["metadata"]["labels"][key] == *value) {
                continue;
            }
            let name = format!("{}.netenf", text(&service["metadata"]["name"]));
            for port in items(&service["spec"]["ports"]) {
                let target = self.address(&port["targetPort"]);
                network::expose(&name, port["port"].as_u64().unwrap(), &target);
            }
        }
    }

    fn address(&self, port_name: &Value) -> String {
        format!("127.0.0.1:{}", named(&self.container()["ports"], port_name)["containerPort"])
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        let Some(process) = &mut self.process else { return };
        let _ = process.kill();
        let _ = process.wait();
        eprintln!("log of {}:\n{}", self.container()["name"], self.log());
    }
}

fn fill_volume(cluster: &Cluster, pod: &Value, volume: &Value, folder: &Path) {
    let data = |kind: &str, name: &str| cluster.get(&format!("{kind}/{name}"))["data"].take();
    let (kind, source) = volume.as_object().unwrap().iter().find(|it| it.0 != "name").unwrap();
    let files = match kind.as_str() {
        "csi" => return cert_manager::issue(cluster, source, folder),
        "hostPath" => return fs::create_dir_all(folder).unwrap(),
        "configMap" => data("configmap", text(&source["name"])),
        "secret" => data("secret", text(&source["secretName"])),
        // The API server adds this volume for the ServiceAccount.
        "projected" => json!({
            "ca.crt": data("configmap", "kube-root-ca.crt")["ca.crt"],
            "namespace": "netenf",
            "token": cluster.kubectl(&format!("create token -n=netenf {}", text(&pod["serviceAccountName"]))),
        }),
        _ => panic!("unknown kind of volume: {volume}"),
    };
    for (key, value) in files.as_object().unwrap() {
        let path = match items(&source["items"]).find(|item| item["key"] == *key) {
            Some(item) => text(&item["path"]),
            None if source["items"].is_null() => key,
            None => continue,
        };
        let content = if kind == "secret" { &cert_manager::decode(value) } else { text(value) };
        write(&folder.join(path), content);
    }
}

/// Unpacks the only layer of an OCI archive, which is its largest blob.
fn unpack_image(archive: &Path, root: &Path) {
    let script = r#"tar xf "$0" blobs; tar xzf "$(ls -S blobs/sha256/* | head -n 1)"; rm -r blobs"#;
    run(Command::new("sh").args(["-ec", script]).arg(archive).current_dir(root)).unwrap();
}
