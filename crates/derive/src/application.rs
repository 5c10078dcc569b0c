//! Groups workloads into applications, whose pods may all reach each other.
//!
//! The groups depend only on the manifests, so that pods which come and go do not change them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_api::Direction;
use netenf_objects::Plugin;
use netenf_policy::{Labels, Operator, PolicyObject, Requirement, Selector};

use crate::inventory::Inventory;
use crate::options::Options;
use crate::peer::WorkloadId;
use crate::workload::{Origin, Workload};

/// The labels that name a release.
const RELEASE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "release"];

/// The label that names an application of several releases.
const PART_OF: &str = "app.kubernetes.io/part-of";

/// The label with which Flux marks the objects of a kustomization.
const FLUX_NAME: &str = "kustomize.toolkit.fluxcd.io/name";

/// The longest value of a label.
const MAX_NAME: usize = 63;

/// A release, a kustomization or a namespace.
#[derive(Debug, Clone)]
pub struct Application {
    /// Its namespace.
    pub namespace: Arc<str>,
    /// Its name, which is a DNS label.
    pub name: String,
    /// Its workloads.
    pub members: BTreeSet<WorkloadId>,
    /// Those of them behind a Service.
    pub(crate) servers: BTreeSet<WorkloadId>,
    /// Whether its namespace gets pods that no manifest describes.
    pub has_created_pods: bool,
    /// Together they select its pods.
    pub(crate) selectors: Vec<Selector>,
    /// The further peers without which the enforcer would keep the addresses of its Services closed.
    pub(crate) services: BTreeSet<Selector>,
    /// The pods that its boundary leaves out.
    pub closed: Vec<ClosedPods>,
}

/// Pods that another policy has closed.
#[derive(Debug, Clone)]
pub struct ClosedPods {
    /// That policy.
    pub policy: PolicyObject,
    /// The direction in which it closes them.
    pub direction: Direction,
    pub(crate) pods: Selector,
}

impl Application {
    /// Whether all pods of its namespace belong to it.
    pub fn is_namespace(&self) -> bool {
        self.selectors.iter().any(Selector::is_empty)
    }

    /// Whether the boundary leaves a workload out.
    pub(crate) fn leaves_out(&self, workload: &Workload<'_>, direction: Direction) -> bool {
        self.closed_in(direction).any(|pods| pods.matches(&workload.labels))
    }

    /// The selectors of the pods that other policies have closed.
    pub(crate) fn closed_in(&self, direction: Direction) -> impl Iterator<Item = &Selector> {
        let closed = self.closed.iter().filter(move |closed| closed.direction == direction);
        closed.map(|closed| &closed.pods)
    }

    pub(crate) fn selects(&self, workload: &Workload<'_>) -> bool {
        workload.id.namespace == self.namespace
            && !workload.is_host_network
            && self.selectors.iter().any(|selector| selector.matches(&workload.labels))
    }
}

/// The applications of the managed namespaces. Those in `growing` get pods that no manifest describes.
pub(crate) fn find(
    inventory: &Inventory<'_>,
    (options, enforcer): (&Options, Plugin),
    growing: &BTreeSet<Arc<str>>,
) -> Vec<Application> {
    let mut applications = Vec::new();
    for namespace in &inventory.managed {
        let workloads = inventory.workloads_in(namespace);
        let all: Vec<_> = workloads
            .filter(|workload| workload.origin != Origin::Cluster && !workload.is_host_network)
            .collect();
        let mut groups: BTreeMap<String, Vec<&Workload<'_>>> = BTreeMap::new();
        let wholes = wholes(&all, options);
        for workload in &all {
            let name = group_name(workload, options).unwrap_or_default();
            groups.entry(dns_label(wholes.get(name).unwrap_or(&name))).or_default().push(workload);
        }
        let services = inventory.services.get(namespace).into_iter().flat_map(BTreeMap::values);
        let backends: BTreeSet<_> = services.flat_map(|service| &service.backends).collect();
        let application = |name, members: &[&Workload<'_>], selectors| Application {
            namespace: namespace.clone(),
            name,
            members: members.iter().map(|workload| workload.id.clone()).collect(),
            servers: members
                .iter()
                .map(|workload| &workload.id)
                .filter(|id| backends.contains(id))
                .cloned()
                .collect(),
            has_created_pods: growing.contains(namespace),
            selectors,
            services: BTreeSet::new(),
            closed: Vec::new(),
        };
        let has_unassigned_pods = groups.contains_key("")
            || all.iter().any(|workload| workload.selector.is_empty())
            || (groups.len() == 1 && growing.contains(namespace));
        if has_unassigned_pods {
            applications.push(application(namespace.to_string(), &all, vec![Selector::default()]));
        } else {
            applications.extend(
                groups
                    .into_iter()
                    .map(|(name, members)| application(name, &members, selectors(&members, &all))),
            );
        }
    }
    for Application { namespace, members, selectors, services, .. } in
        applications.iter_mut().filter(|_| enforcer.compat.service_ports)
    {
        let all = inventory.services.get(namespace).into_iter().flat_map(BTreeMap::values);
        let own = all.filter(|service| {
            !service.is_headless && service.backends.iter().any(|id| members.contains(id))
        });
        let closed = own.filter(|service| {
            !selectors.iter().any(|selector| selector.matches(&service.selector))
        });
        services.extend(closed.map(|service| Selector::of_labels(service.selector.clone())));
    }
    applications
}

/// For releases that are parts of the same thing, the name of that. Each component of a chart may have
/// a release label of its own.
fn wholes<'a>(workloads: &[&'a Workload<'_>], options: &'a Options) -> BTreeMap<&'a str, &'a str> {
    let mut parts = BTreeMap::<&str, BTreeSet<&str>>::new();
    for workload in
        workloads.iter().filter(|own| !options.sources.contains_key(&*own.document.file))
    {
        if let (Some(whole), Some(release)) =
            (workload.labels.value(PART_OF), group_name(workload, options))
        {
            parts.entry(whole).or_default().insert(release);
        }
    }
    let shared = parts.into_iter().filter(|(_, releases)| releases.len() > 1);
    shared
        .flat_map(|(whole, releases)| releases.into_iter().map(move |release| (release, whole)))
        .collect()
}

fn group_name<'a>(workload: &'a Workload<'_>, options: &'a Options) -> Option<&'a str> {
    let of_object = |key: &str| workload.document.value["metadata"]["labels"][key].as_str();
    // An operator names its own object in the labels of the pods.
    let of_pods = |key| workload.labels.value(key).filter(|_| workload.origin == Origin::Manifest);
    let source = options.sources.get(&*workload.document.file).map(String::as_str);
    source.or_else(|| {
        RELEASE_LABELS
            .into_iter()
            .chain([FLUX_NAME])
            .find_map(|key| of_object(key).or(of_pods(key)))
    })
}

fn dns_label(text: &str) -> String {
    let name =
        text.to_ascii_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    name[..name.len().min(MAX_NAME)].trim_matches('-').to_owned()
}

/// As few selectors as possible for `members`, and for no other workload among `all`.
fn selectors(members: &[&Workload<'_>], all: &[&Workload<'_>]) -> Vec<Selector> {
    let count = |workloads: &[&Workload<'_>], (key, value): (&str, &str)| {
        workloads.iter().filter(|workload| workload.labels.value(key) == Some(value)).count()
    };
    let (mut values, mut others) = (BTreeMap::<&str, BTreeSet<&str>>::new(), BTreeSet::new());
    for member in members {
        let shared = RELEASE_LABELS
            .into_iter()
            .chain([PART_OF])
            .filter_map(|key| Some((key, member.labels.value(key)?)));
        let own = &member.selector;
        let is_one_label = own.requirements.is_empty() && own.labels.iter().count() == 1;
        let mut labels = shared.chain(own.labels.iter().filter(|_| is_one_label));
        match labels.find(|label| count(members, *label) == count(all, *label)) {
            Some((key, value)) => values.entry(key).or_default().insert(value),
            None => others.insert(own.clone()),
        };
    }
    let by_key = values.into_iter().map(|(key, values)| match Vec::from_iter(values).as_slice() {
        [value] => Selector::of_labels(Labels::from_iter([(key, *value)])),
        values => {
            let operator = Operator::In(values.iter().copied().map(Arc::from).collect());
            Selector {
                requirements: vec![Requirement { key: key.into(), operator }],
                ..Selector::default()
            }
        }
    });
    by_key.chain(others).collect()
}
