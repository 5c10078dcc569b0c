//! The API server connects to webhooks and to aggregated APIs.

use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol};
use crate::service::PortChoice;

/// The fields that name the Service of a webhook or API.
const REFERENCES: [(&str, &str); 5] = [
    ("APIService", "spec.service"),
    ("CustomResourceDefinition", "spec.conversion.webhook.clientConfig.service"),
    ("CustomResourceDefinition", "spec.conversion.webhookClientConfig.service"),
    ("MutatingWebhookConfiguration", "webhooks[].clientConfig.service"),
    ("ValidatingWebhookConfiguration", "webhooks[].clientConfig.service"),
];

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    let mut clients = vec![EdgeEnd::Symbol(Symbol::WebhookClients)];
    // Managed control planes send their requests through these pods.
    let tunnels = inventory.workloads.values().filter(|it| &*it.id.name == "konnectivity-agent");
    clients.extend(tunnels.map(|it| EdgeEnd::Workload(it.id.clone())));
    for (kind, field) in REFERENCES {
        for document in inventory.of_kind(kind) {
            for (path, service) in document.value.all(field) {
                let Some(name) = service.text("name") else { continue };
                let name = (service.text("namespace").unwrap_or(&document.namespace), name);
                let port = PortChoice::Number(service.port("port").unwrap_or(443));
                for client in &clients {
                    compiler.connect_by_name(
                        client,
                        name,
                        port,
                        &Evidence::new(Rule::Webhook, document, &path),
                    );
                }
            }
        }
    }
}
