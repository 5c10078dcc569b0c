//! Reads the workloads that run in a cluster, and what belongs to them, as manifests.

use netenf_client::Connection;
use netenf_derive::running::{CLUSTER_WIDE, NAMESPACED, SECRETS, WORKLOADS, retain_related};
use netenf_derive::{Documents, Finding, FindingKind};
use netenf_objects::object::Detail;

use super::{DeriveArgs, Inputs};
use crate::error::CommandError;
use crate::output::report;

const LOCATION: &str = "the cluster";

/// Whether Secrets are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Secrets {
    Read,
    Skip,
}

impl DeriveArgs {
    /// Adds what runs in the namespaces of `--namespaces`, or else in `selected`, or else in all. An
    /// object of the files replaces the one that runs.
    pub(crate) fn add_running(
        &self,
        inputs: &mut Inputs,
        cluster: &Connection,
        selected: Option<&str>,
        secrets: Secrets,
    ) -> Result<(), CommandError> {
        let namespaces = match selected {
            _ if !self.namespaces.is_empty() => self.namespaces.clone(),
            Some(namespace) => vec![namespace.to_owned()],
            None => cluster.namespaces()?,
        };
        let (mut running, mut global) = (Documents::default(), Documents::default());
        let list = |documents: &mut Documents, namespace: Option<&str>, resources| {
            cluster.list_in(namespace, resources, |list| {
                // Reading from memory does not fail.
                drop(documents.read(LOCATION, list.as_bytes(), Detail::Declared, "default"));
            })
        };
        for namespace in &namespaces {
            if let Some(resource) = list(&mut running, Some(namespace), WORKLOADS)?.first() {
                return Err(CommandError::failed(format!(
                    "nothing was derived: you may not list {resource} in {namespace}"
                ))
                .with_hint("ask for the role view there, or give the manifests with -f"));
            }
        }
        if running.objects.is_empty() {
            return Err(CommandError::negative(format!(
                "nothing was derived: no workload runs in {}",
                namespaces.join(", ")
            ))
            .with_hint("name a namespace with -n, or give manifests with -f, -k or --chart"));
        }
        let mut forbidden = list(&mut global, None, CLUSTER_WIDE)?;
        for namespace in &namespaces {
            forbidden.extend(list(&mut running, Some(namespace), NAMESPACED)?);
            if secrets == Secrets::Read {
                forbidden.extend(list(&mut running, Some(namespace), SECRETS)?);
            }
        }
        if secrets == Secrets::Skip {
            report(
                "note: Secrets are not read, so addresses in them get no rule; add --read-secrets",
            );
        }
        retain_related(&mut global.objects, &running.objects, &namespaces);
        let manifests = &mut inputs.manifests;
        manifests.add_running(running);
        manifests.add_running(global);
        forbidden.sort_unstable();
        forbidden.dedup();
        if !forbidden.is_empty() {
            let message = format!(
                "you may not list {}, so what they declare gets no rule; ask for that right",
                forbidden.join(", ")
            );
            manifests.findings.push(Finding::new(FindingKind::Unreadable, LOCATION, message));
        }
        Ok(())
    }
}
