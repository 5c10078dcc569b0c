//! Generates small clusters with Cilium's and Kubernetes' policies. Few values are used, so that
//! rules often match.

use netenf_testkit::generate::random::Random;
use serde_json::{Value, json};

/// The ends of flows outside the cluster.
pub(super) const OUTSIDE: [&str; 7] = [
    "1.1.1.1",
    "1.1.2.1",
    "8.8.8.8",
    "2001:db8::1",
    "a.io=1.1.1.9",
    "b.a.io=9.9.9.1",
    "c.b.a.io=9.9.9.2",
];

pub(super) const NODES: [&str; 3] = ["host", "remote-node", "kube-apiserver"];
const NAMESPACES: [&str; 2] = ["a", "b"];
const VALUES: [&str; 2] = ["a", "b"];
const POD_KEYS: [&str; 5] =
    ["app", "app", "app.kubernetes.io/name", "pod-template-hash", "kubernetes.io/role"];
const CILIUM_KEYS: [&str; 4] = [
    "io.kubernetes.pod.namespace",
    "io.kubernetes.pod.namespace",
    "io.cilium.k8s.namespace.labels.team",
    "io.cilium.k8s.policy.serviceaccount",
];
const ENTITIES: [&str; 11] = [
    "all",
    "world",
    "world-ipv4",
    "world-ipv6",
    "cluster",
    "cluster-mesh",
    "host",
    "remote-node",
    "kube-apiserver",
    "none",
    "health",
];
const CIDRS: [&str; 6] =
    ["0.0.0.0/0", "1.1.0.0/16", "1.1.1.0/24", "10.0.0.0/8", "::/0", "192.168.0.0/16"];
const PATTERNS: [&str; 6] = ["*", "*.a.io", "**.a.io", "*.io", "A.io.", "c*.*.a.io"];

struct Generator(Random);

/// The objects of a cluster, and flows in it.
pub(super) fn cluster(seed: u64, flows: usize) -> (Vec<Value>, Vec<Value>) {
    let mut generator = Generator(Random::new(seed));
    let mut objects = generator.surroundings();
    let pods: Vec<String> =
        (0..6).map(|number| format!("{}/p{number}", NAMESPACES[number % 2])).collect();
    objects.extend((0..pods.len()).map(|number| generator.pod(number)));
    objects.extend(
        (0..=generator.0.below(4)).map(|number| generator.policy(number)).collect::<Vec<_>>(),
    );
    (objects, (0..flows).map(|_| generator.flow(&pods)).collect())
}

/// A cluster that also has policies for nodes, and flows from and to the node `host`.
pub(super) fn cluster_with_host_firewall(seed: u64, flows: usize) -> (Vec<Value>, Vec<Value>) {
    let (mut objects, _) = cluster(seed, 0);
    let mut generator = Generator(Random::new(!seed));
    objects[0]["data"]["enable-host-firewall"] = "true".into();
    // The evaluator filters no labels of nodes.
    objects[0]["data"].as_object_mut().unwrap().remove("labels");
    for number in 0..=generator.0.below(2) {
        // Names for nodes are unknown.
        let mut specs = std::iter::repeat_with(|| generator.spec());
        let mut spec = specs.find(|spec| !spec.to_string().contains("toFQDNs")).unwrap();
        spec.as_object_mut().unwrap().remove("endpointSelector");
        spec["nodeSelector"] = generator.selector(&["pool"], &["", "k8s:"]);
        objects.push(json!({"apiVersion": "cilium.io/v2", "kind": "CiliumClusterwideNetworkPolicy", "metadata": {"name": format!("host-{number}")}, "spec": spec}));
    }
    let flow = |_| {
        // The evaluator has no policies for other nodes, so these are left out.
        let other =
            generator.pick(&["a/p0", "b/p1", "a/p2", "b/p3", "1.1.1.1", "1.1.2.1", "8.8.8.8"]);
        let (source, destination) =
            if generator.0.happens(50) { ("host", other) } else { (other, "host") };
        json!({"source": source, "destination": destination, "protocol": generator.pick(&["TCP", "UDP"]), "port": generator.0.pick(&[80, 81, 82, 443])})
    };
    (objects, (0..flows).map(flow).collect())
}

pub(super) fn settings(data: &Value) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "cilium-config", "namespace": "kube-system"}, "data": data})
}

impl Generator {
    fn pick(&mut self, texts: &[&'static str]) -> &'static str {
        texts[self.0.below(texts.len())]
    }

    fn some(&mut self, most: usize, mut item: impl FnMut(&mut Self) -> Value) -> Value {
        let count = if self.0.happens(4) { 0 } else { 1 + self.0.below(most) };
        (0..count).map(|_| item(self)).collect()
    }

    fn surroundings(&mut self) -> Vec<Value> {
        let mut data = json!({"enable-k8s-cluster-network-policy": "true"});
        let rare = [
            ("enable-policy", "always"),
            ("allow-localhost", "policy"),
            ("labels", "k8s:app !app\\.kubernetes"),
            ("enable-non-default-deny-policies", "false"),
        ];
        for (name, value) in rare.into_iter().filter(|_| self.0.happens(5)) {
            data[name] = value.into();
        }
        let template = json!({"spec": {"hostNetwork": true, "containers": []}});
        let mut objects = vec![
            settings(&data),
            json!({"kind": "DaemonSet", "metadata": {"name": "cilium", "namespace": "kube-system"}, "spec": {"selector": {}, "template": template}}),
            json!({"kind": "Endpoints", "metadata": {"name": "kubernetes", "namespace": "default"}, "subsets": [{"addresses": [{"ip": "192.168.0.3"}], "ports": [{"port": 6443}]}]}),
            json!({"apiVersion": "cilium.io/v2", "kind": "CiliumCIDRGroup", "metadata": {"name": "a", "labels": {"app": "a"}}, "spec": {"externalCIDRs": ["1.1.0.0/16"]}}),
        ];
        if data["enable-policy"] == "always" {
            let spec = json!({"endpointSelector": {}, "enableDefaultDeny": {"ingress": false}, "ingress": [{}]});
            objects.push(json!({"apiVersion": "cilium.io/v2", "kind": "CiliumClusterwideNetworkPolicy", "metadata": {"name": "empty"}, "spec": spec}));
        }
        for (number, name) in (1..).zip(NODES) {
            let addresses =
                json!([{"type": "InternalIP", "address": format!("192.168.0.{number}")}]);
            objects.push(json!({"kind": "Node", "metadata": {"name": name, "labels": {"pool": "a"}}, "status": {"addresses": addresses}}));
        }
        for name in NAMESPACES {
            let labels = json!({"team": self.pick(&VALUES), "kubernetes.io/metadata.name": name});
            objects
                .push(json!({"kind": "Namespace", "metadata": {"name": name, "labels": labels}}));
        }
        objects
    }

    fn pod(&mut self, number: usize) -> Value {
        let mut labels = json!({});
        for key in POD_KEYS {
            if self.0.happens(60) {
                labels[key] = self.pick(&VALUES).into();
            }
        }
        let ports = json!([{"name": "http", "containerPort": 80 + self.0.below(2)}]);
        json!({
            "kind": "Pod",
            "metadata": {"name": format!("p{number}"), "namespace": NAMESPACES[number % 2], "labels": labels},
            "spec": {"nodeName": "host", "serviceAccountName": self.pick(&VALUES), "containers": [{"name": "app", "ports": ports}]},
            "status": {"phase": "Running", "podIP": format!("10.0.0.{}", number + 1)},
        })
    }

    fn flow(&mut self, pods: &[String]) -> Value {
        let first = self.0.below(pods.len());
        let other = match self.0.below(4) {
            0 => self.pick(&NODES),
            1 => self.pick(&OUTSIDE),
            _ => &pods[(first + 1 + self.0.below(pods.len() - 1)) % pods.len()],
        };
        let (source, destination) =
            if self.0.happens(50) { (&*pods[first], other) } else { (other, &*pods[first]) };
        json!({"source": source, "destination": destination, "protocol": self.pick(&["TCP", "TCP", "UDP"]), "port": self.0.pick(&[53, 80, 81, 82, 443])})
    }

    fn policy(&mut self, number: usize) -> Value {
        let metadata =
            json!({"name": format!("policy-{number}"), "namespace": self.pick(&NAMESPACES)});
        let (version, kind, spec) = match self.0.below(10) {
            0 | 1 => ("networking.k8s.io/v1", "NetworkPolicy", self.network_policy()),
            2 => (
                "policy.networking.k8s.io/v1alpha2",
                "ClusterNetworkPolicy",
                self.cluster_policy(number),
            ),
            3..=5 => ("cilium.io/v2", "CiliumClusterwideNetworkPolicy", self.spec()),
            _ => ("cilium.io/v2", "CiliumNetworkPolicy", self.spec()),
        };
        let mut policy =
            json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec});
        if kind.starts_with("Cilium") && self.0.happens(20) {
            policy["specs"] = json!([self.spec()]);
        }
        policy
    }

    fn selector(&mut self, keys: &[&'static str], sources: &[&'static str]) -> Value {
        let (mut labels, mut expressions) = (json!({}), Vec::new());
        for _ in 0..*self.0.pick(&[0, 0, 1, 1, 1, 2]) {
            let (key, value) =
                (format!("{}{}", self.pick(sources), self.pick(keys)), self.pick(&VALUES));
            match self.pick(&["", "", "In", "NotIn", "Exists", "DoesNotExist"]) {
                // Of a key with and without `any:` Cilium keeps either, by the order of a map.
                "" => labels = json!({key: value}),
                operator @ ("In" | "NotIn") => {
                    expressions.push(json!({"key": key, "operator": operator, "values": [value]}));
                }
                operator => expressions.push(json!({"key": key, "operator": operator})),
            }
        }
        json!({"matchLabels": labels, "matchExpressions": expressions})
    }

    fn endpoint_selector(&mut self) -> Value {
        self.selector(&[&POD_KEYS[..], &CILIUM_KEYS].concat(), &["", "", "k8s:", "any:"])
    }

    fn spec(&mut self) -> Value {
        let mut spec = json!({"endpointSelector": self.endpoint_selector()});
        for (list, prefix, per_cent) in [
            ("ingress", "from", 70),
            ("egress", "to", 60),
            ("ingressDeny", "from", 20),
            ("egressDeny", "to", 20),
        ] {
            if self.0.happens(per_cent) {
                spec[list] = self.some(3, |generator| generator.rule(prefix, list));
            }
        }
        if spec.to_string().contains("toFQDNs") {
            let ports =
                json!([{"ports": [{"port": "53"}], "rules": {"dns": [{"matchPattern": "*"}]}}]);
            spec["egress"]
                .as_array_mut()
                .unwrap()
                .push(json!({"toEntities": ["cluster"], "toPorts": ports}));
        }
        for direction in ["ingress", "egress"] {
            if self.0.happens(25) {
                spec["enableDefaultDeny"][direction] = self.0.happens(30).into();
            }
        }
        spec
    }

    fn rule(&mut self, prefix: &str, list: &str) -> Value {
        let mut rule = json!({});
        for _ in 0..if self.0.happens(2) { 2 } else { 1 } {
            let (kind, peers) = match self.0.below(12) {
                0..=3 => ("Endpoints", self.some(2, Self::endpoint_selector)),
                4 => (
                    "Endpoints",
                    json!([{"matchLabels": {format!("reserved:{}", self.pick(&NODES)): ""}}]),
                ),
                5..=7 => ("Entities", self.some(2, |generator| generator.pick(&ENTITIES).into())),
                8 => ("CIDR", self.some(2, |generator| generator.pick(&CIDRS).into())),
                9 => ("CIDRSet", self.some(2, Self::cidr_set)),
                10 if list == "egress" => (
                    "FQDNs",
                    self.some(2, |generator| json!({"matchPattern": generator.pick(&PATTERNS)})),
                ),
                _ => continue,
            };
            rule[format!("{prefix}{kind}")] = peers;
        }
        if self.0.happens(55) {
            rule["toPorts"] = self.some(2, |generator| generator.ports(list));
        } else if self.0.happens(8) {
            rule["icmps"] = json!([{"fields": [{"type": 8}]}]);
        }
        rule
    }

    fn cidr_set(&mut self) -> Value {
        let mut set = match self.0.below(4) {
            0 => json!({"cidrGroupRef": self.pick(&VALUES)}),
            1 => json!({"cidrGroupSelector": {"matchLabels": {"app": self.pick(&VALUES)}}}),
            _ => json!({"cidr": self.pick(&CIDRS[..4])}),
        };
        if self.0.happens(40) {
            set["except"] = json!(["1.1.1.0/24"]);
        }
        set
    }

    fn ports(&mut self, list: &str) -> Value {
        if !list.ends_with("Deny") && self.0.happens(10) {
            return json!({"ports": [{"port": "80", "protocol": "TCP"}], "rules": {"http": [{"method": "GET"}]}});
        }
        let ports = self.some(2, |generator| {
            let mut port = json!({"port": generator.pick(&["80", "80", "81", "443", "http", "0"])});
            if port["port"] == "80" && generator.0.happens(40) {
                port["endPort"] = 82.into();
            }
            if generator.0.happens(70) {
                port["protocol"] = generator.pick(&["TCP", "TCP", "UDP", "ANY"]).into();
            }
            port
        });
        json!({"ports": ports})
    }

    fn network_policy(&mut self) -> Value {
        let (direction, peers, name) =
            *self.0.pick(&[("ingress", "from", "Ingress"), ("egress", "to", "Egress")]);
        let rules = self.some(2, |generator| {
            let listed = generator.some(2, |generator| match generator.0.below(3) {
                0 => json!({"ipBlock": {"cidr": generator.pick(&CIDRS)}}),
                1 => json!({"podSelector": generator.selector(&POD_KEYS, &[""])}),
                _ => json!({"namespaceSelector": generator.selector(&["team", "kubernetes.io/metadata.name"], &[""])}),
            });
            let ports = if generator.0.happens(50) { json!([{"port": 80, "protocol": "TCP"}]) } else { json!([]) };
            json!({peers: listed, "ports": ports})
        });
        json!({"podSelector": self.selector(&POD_KEYS, &[""]), "policyTypes": [name], direction: rules})
    }

    fn cluster_policy(&mut self, priority: usize) -> Value {
        let (direction, peers) = *self.0.pick(&[("ingress", "from"), ("egress", "to")]);
        let rules = self.some(2, |generator| {
            let peer = if peers == "to" && generator.0.happens(40) {
                json!({"networks": [generator.pick(&CIDRS)]})
            } else {
                json!({"pods": {"namespaceSelector": {}, "podSelector": generator.selector(&POD_KEYS, &[""])}})
            };
            json!({"action": generator.pick(&["Accept", "Deny", "Pass"]), peers: [peer]})
        });
        let subject = json!({"namespaces": self.selector(&["team"], &[""])});
        json!({"tier": self.pick(&["Admin", "Baseline"]), "priority": priority, "subject": subject, direction: rules})
    }
}
