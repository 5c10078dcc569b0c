//! Services, and which pod ports stand behind their ports.

use std::sync::Arc;

use netenf_policy::Labels;
use serde_json::Value;

use crate::document::Document;
use crate::json::{Fields as _, to_text};
use crate::peer::{WorkloadId, parse_block};
use crate::port::Port;
use crate::workload::{Origin, Workload};

#[derive(Debug, Clone)]
pub(crate) struct Service<'a> {
    /// The Service, or the custom resource for which an operator creates it.
    pub(crate) document: &'a Document,
    pub(crate) origin: Origin,
    pub(crate) namespace: Arc<str>,
    pub(crate) name: String,
    pub(crate) labels: Labels,
    pub(crate) selector: Labels,
    pub(crate) ports: Vec<ServicePort>,
    /// Clients of a headless Service connect to the pods themselves, so no port is translated.
    pub(crate) is_headless: bool,
    pub(crate) external_name: Option<&'a str>,
    pub(crate) backends: Vec<WorkloadId>,
    /// Endpoints that a person wrote.
    pub(crate) endpoints: Vec<ManualEndpoints<'a>>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServicePort {
    pub(crate) name: String,
    pub(crate) port: Port,
    /// The number or name of the pods' port.
    pub(crate) target: String,
}

/// An `EndpointSlice`, or a subset of Endpoints.
#[derive(Debug, Clone)]
pub(crate) struct ManualEndpoints<'a> {
    /// Each address, and the pod that has it.
    pub(crate) addresses: Vec<(ipnet::IpNet, Option<&'a str>)>,
    ports: &'a [Value],
}

/// The ports of a Service that a client uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PortChoice<'a> {
    All,
    /// The Service's ports with this number, of any protocol.
    Number(u16),
    /// The Service's port with this number and protocol.
    Exact(Port),
    Name(&'a str),
}

// === impl Service ===

impl<'a> Service<'a> {
    pub(crate) fn read(document: &'a Document, origin: Origin) -> Self {
        let spec = &document.value["spec"];
        let external_name = spec.text("externalName").filter(|_| spec["type"] == "ExternalName");
        Self {
            labels: document.value.labels("metadata.labels"),
            // Kubernetes ignores the selector of such a Service.
            selector: if external_name.is_some() {
                Labels::default()
            } else {
                spec.labels("selector")
            },
            ports: spec.items("ports").iter().filter_map(ServicePort::read).collect(),
            is_headless: spec["clusterIP"] == "None",
            external_name,
            ..Self::empty(document, origin, document.name().to_owned())
        }
    }

    pub(crate) fn empty(document: &'a Document, origin: Origin, name: String) -> Self {
        Self {
            document,
            origin,
            namespace: document.namespace.clone(),
            name,
            labels: Labels::default(),
            selector: Labels::default(),
            ports: Vec::new(),
            is_headless: false,
            external_name: None,
            backends: Vec::new(),
            endpoints: Vec::new(),
        }
    }

    pub(crate) fn chosen_ports(&self, choice: PortChoice<'_>) -> Vec<&ServicePort> {
        let is_chosen = |own: &&ServicePort| match choice {
            PortChoice::All => true,
            PortChoice::Number(number) => own.port.first == number,
            PortChoice::Exact(port) => port.contains(own.port),
            PortChoice::Name(name) => own.name == name,
        };
        self.ports.iter().filter(is_chosen).collect()
    }

    /// The Service as `NAMESPACE/service/NAME`.
    pub(crate) fn describe(&self) -> String {
        format!("{}/service/{}", self.namespace, self.name)
    }
}

// === impl ServicePort ===

impl ServicePort {
    fn read(entry: &Value) -> Option<Self> {
        let port = Port::of_entry(entry, "port")?;
        let target = to_text(&entry["targetPort"]).filter(|target| !matches!(&**target, "" | "0"));
        let name = entry.text("name").unwrap_or_default().to_owned();
        Some(Self { name, port, target: target.unwrap_or_else(|| port.first.to_string()) })
    }

    /// The port of the backend's pods; `None` if they have none with the name.
    pub(crate) fn pod_port(&self, backend: &Workload<'_>) -> Option<Port> {
        match self.target.parse() {
            Ok(number) => Some(Port::new(self.port.protocol, number)),
            Err(_) => backend.named_port(&self.target, self.port.protocol),
        }
    }
}

// === impl ManualEndpoints ===

impl<'a> ManualEndpoints<'a> {
    /// Reads Endpoints or an `EndpointSlice`, and the name of their Service.
    pub(crate) fn read(document: &'a Document) -> Option<(&'a str, Vec<Self>)> {
        let pod = |entry: &'a Value| entry.text("targetRef.name");
        if document.is("", "Endpoints") {
            let subsets = document.value.items("subsets").iter().map(|subset| {
                let entries = subset.items("addresses").iter();
                let addresses =
                    entries.filter_map(|it| Some((parse_block(it.text("ip")?)?, pod(it))));
                Self { addresses: addresses.collect(), ports: subset.items("ports") }
            });
            return Some((document.name(), subsets.collect()));
        }
        let labels = document.value.at("metadata.labels");
        let service = labels["kubernetes.io/service-name"].as_str()?;
        if document.kind() != "EndpointSlice"
            || labels["endpointslice.kubernetes.io/managed-by"] == "endpointslice-controller.k8s.io"
        {
            return None;
        }
        let addresses = document.value.items("endpoints").iter().flat_map(|entry| {
            entry.texts("addresses").filter_map(move |text| Some((parse_block(text)?, pod(entry))))
        });
        let ports = document.value.items("ports");
        Some((service, vec![Self { addresses: addresses.collect(), ports }]))
    }

    /// The port of the endpoints behind a port of the Service.
    pub(crate) fn port(&self, port: &ServicePort) -> Option<Port> {
        let entry =
            self.ports.iter().find(|it| it.text("name").unwrap_or_default() == port.name)?;
        Port::of_entry(entry, "port")
    }
}

// === impl PortChoice ===

impl<'a> PortChoice<'a> {
    /// A port that a field gives by number or by name.
    pub(crate) fn of(value: &'a Value) -> Self {
        let by_name = || value.text("").map_or(Self::All, Self::Name);
        value.port("").map_or_else(by_name, Self::Number)
    }
}
