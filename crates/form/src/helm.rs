//! The Helm form: one template for the application's own chart.
//!
//! Helm runs hooks before it applies the other objects of a release. So if there may be hooks, the
//! template also renders each policy as a hook that runs earlier. It copies all of them, since a part
//! of the policies would cut off the pods that are running.

use std::collections::BTreeSet;

use netenf_learn::wording::list_some;
use netenf_policy::{Direction, Labels, PodSet, PolicyObject, Selector};

use crate::error::FormError;
use crate::name::DirectionInName;
use crate::policy::{Policy, Role};
use crate::release::{self, Release};
use crate::rule::Spelling;
use crate::shorten::{Extent, shorten};
use crate::source::{self, Source};
use crate::values::Values;
use crate::{name, verdicts, write};

/// What is known about the chart.
#[derive(Debug, Clone, Default)]
pub struct Chart {
    /// The name of the release that the policies are from, if the user gave it.
    pub release: Option<String>,
    /// Whether all workloads of the policies are known to be from the chart.
    pub has_all_workloads: bool,
    /// The labels of the pods in the namespace. They name the release if no workload does.
    pub pods: Vec<Labels>,
    /// A weight before that of all its hooks; `None` if it has none.
    pub hook_weight: Option<i64>,
}

/// A template for a chart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Template {
    /// The text of the template.
    pub text: String,
    /// The block for `values.yaml`. It repeats the defaults of the template.
    pub values: String,
    /// The number of its policies.
    pub count: usize,
    /// The sources that it replaces as a whole.
    pub replaced: Vec<PolicyObject>,
    /// A sentence on where it decides otherwise than its sources.
    pub difference: Option<String>,
    /// A sentence on what was guessed about the name of the release.
    pub guess: Option<String>,
}

/// Writes `sources` as a template, with the same verdicts for the pods of the release.
pub fn helm(sources: &[Source], chart: &Chart) -> Result<Template, FormError> {
    let policies = source::read_all(&Vec::from_iter(sources))?;
    let namespace = only_namespace(&policies)?;
    let mut release = find_release(&policies, &namespace, chart)?;

    let is_of_release = |policy: &Policy| {
        policy.role != Role::Workload
            || chart.has_all_workloads
            || release.selectors().next().is_none()
            || release_label(policy, &release).is_some()
    };
    let (own, others): (Vec<_>, Vec<_>) =
        policies.into_iter().zip(sources).partition(|(policy, _)| is_of_release(policy));
    let (own, own_sources): (Vec<_>, Vec<_>) = own.into_iter().unzip();
    for policy in &own {
        release.guess_names(policy);
    }

    let replaced =
        own.iter().filter(|own| own.role == Role::Workload).map(Policy::object).collect();
    let difference = describe_difference(&own, others.iter().map(|(policy, _)| policy), &release);
    let (policies, scope) = limit_to_release(own, &release)?;
    let mut policies = shorten(policies, Extent::Whole);
    rename_boundary(&mut policies, &release);
    name::assign(&mut policies, &BTreeSet::new(), DirectionInName::IfNeeded, |name| {
        release.short_name(name)
    });

    // With its defaults, and under the name of this release, the template renders these policies.
    let documents: Vec<_> = own_sources.iter().map(|source| &source.document).collect();
    let scope: Vec<_> =
        scope.into_iter().map(|pods| PodSet::in_namespace(&namespace, pods)).collect();
    verdicts::compare(&documents, &write::plain(&policies, Spelling::default()), &scope)?;

    let (body, values) = write::template(&policies, &release);
    let guess = (!release.doubts.is_empty()).then(|| {
        let doubts = list_some(&release.doubts, 3);
        format!("the template assumes that with the name of the release, {doubts}")
    });
    Ok(Template {
        text: frame(&body, &values, release.hook_weight),
        values: values_block(&values),
        count: policies.len(),
        replaced,
        difference,
        guess,
    })
}

/// Takes the name of this release out of the names of a boundary, and puts its inside first.
fn rename_boundary(policies: &mut [Policy], release: &Release) {
    for policy in policies.iter_mut().filter(|policy| policy.is_of_application()) {
        let workload = policy.workloads.first();
        policy.name = workload
            .map_or_else(|| "boundary".to_owned(), |workload| release.short_name(&workload.name));
        if policy.directions == [Direction::Egress] {
            policy.name.push_str("-egress");
        }
    }
    policies.sort_by_key(|policy| policy.is_of_application() && policy.role == Role::Workload);
}

fn only_namespace(policies: &[Policy]) -> Result<String, FormError> {
    let Some(first) = policies.first() else { return Ok(String::new()) };
    match policies.iter().find(|other| other.namespace != first.namespace) {
        Some(other) => Err(FormError::SeveralNamespaces(first.object(), other.object())),
        None => Ok(first.namespace.clone()),
    }
}

fn find_release(policies: &[Policy], namespace: &str, chart: &Chart) -> Result<Release, FormError> {
    let of_workloads = policies.iter().filter(|policy| policy.role == Role::Workload);
    let mut pods: Vec<_> = of_workloads.flat_map(known_labels).collect();
    if pods.is_empty() || policies.iter().any(|policy| policy.role == Role::Boundary) {
        pods.extend(&chart.pods);
    }

    let mut release = Release::find(chart.release.as_deref(), namespace, &pods)?;
    let found = release::names_in(pods);
    if release.selectors().next().is_none() && !found.is_empty() && !chart.has_all_workloads {
        return Err(FormError::OtherRelease { name: release.name, found });
    }
    release.hook_weight = chart.hook_weight;
    Ok(release)
}

fn known_labels(policy: &Policy) -> impl Iterator<Item = &Labels> {
    policy.workloads.iter().map(|workload| &workload.labels).chain([&policy.pods.labels])
}

/// The selector of the release that the pods of a workload match.
fn release_label(policy: &Policy, release: &Release) -> Option<Selector> {
    release.selectors().find(|own| known_labels(policy).any(|labels| own.matches(labels)))
}

/// Takes the pods of other releases out of all policies. Also returns the selectors of those that stay.
fn limit_to_release(
    policies: Vec<Policy>,
    release: &Release,
) -> Result<(Vec<Policy>, Vec<Selector>), FormError> {
    let (mut limited, shared): (Vec<_>, Vec<_>) =
        policies.into_iter().partition(|policy| policy.role == Role::Workload);

    // A workload without the label of the release gets the shared rules in its own policy.
    let mut scope: Vec<_> = release.selectors().map(|pods| (pods, Vec::new())).collect();
    for policy in &mut limited {
        match release_label(policy, release).and_then(|own| intersection(&policy.pods, &own)) {
            Some(pods) => policy.pods = pods,
            None if scope.iter().any(|(pods, _)| *pods == policy.pods) => {}
            None => scope.push((policy.pods.clone(), policy.workloads.clone())),
        }
    }

    for policy in shared {
        if scope.is_empty() {
            let cause = "no label selects the pods of the release".to_owned();
            return Err(FormError::Inexpressible { policy: policy.object(), cause });
        }
        for (own, workloads) in &scope {
            let Some(pods) = intersection(&policy.pods, own) else { continue };
            let role = if workloads.is_empty() { policy.role } else { Role::Workload };
            limited.push(Policy { pods, role, workloads: workloads.clone(), ..policy.clone() });
        }
    }
    Ok((limited, scope.into_iter().map(|(pods, _)| pods).collect()))
}

/// The selector for the pods that both select; `None` if there can be none.
fn intersection(one: &Selector, other: &Selector) -> Option<Selector> {
    if !one.overlaps(other) {
        return None;
    }
    let labels: Labels = one.labels.iter().chain(other.labels.iter()).collect();
    let mut requirements = one.requirements.clone();
    requirements
        .extend(other.requirements.iter().filter(|own| !one.requirements.contains(own)).cloned());
    requirements.retain(|requirement| labels.value(&requirement.key).is_none());
    Some(Selector { labels, requirements })
}

fn describe_difference<'a>(
    own: &[Policy],
    others: impl Iterator<Item = &'a Policy>,
    release: &Release,
) -> Option<String> {
    let left_out: BTreeSet<_> =
        others.flat_map(|policy| &policy.workloads).map(|own| &own.name).collect();
    let is_narrowed = |policy: &Policy| {
        policy.role != Role::Workload
            || release_label(policy, release).is_some_and(|own| !own.matches(&policy.pods.labels))
    };
    if left_out.is_empty() && !own.iter().any(is_narrowed) {
        return None;
    }

    let examples = if left_out.is_empty() {
        String::new()
    } else {
        format!(", such as {}", list_some(left_out, 5))
    };
    let pods = if release.selectors().next().is_some() { "pods" } else { "known workloads" };
    Some(format!(
        "the template restricts only the {pods} of the release {}, and leaves others open{examples}",
        release.name
    ))
}

/// The switch, the defaults and the loop for hooks around the policies.
fn frame(body: &str, values: &Values, hook_weight: Option<i64>) -> String {
    let mut start = String::from(
        "{{- $values := .Values.networkPolicy | default dict }}\n\
         {{- if dig \"enabled\" true $values }}\n",
    );
    let mut end = String::from("{{- end }}\n");

    if !values.is_empty() {
        start += "{{- /* The defaults of networkPolicy.peers. An empty list removes the rules for a peer. */}}\n\
                  {{- $peers := fromYaml `\n";
        start += &values.to_yaml("");
        start += "` }}\n\
                  {{- range $name, $list := $values.peers }}{{ $_ := set $peers $name $list }}{{ end }}\n";
    }

    if let Some(weight) = hook_weight {
        start += "{{- /* Hooks run before the other objects exist. Copies of the policies precede them. */}}\n\
                  {{- $hook := fromYaml `\n\
                  helm.sh/hook: pre-install,pre-upgrade,pre-rollback\n\
                  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed\n\
                  helm.sh/hook-weight: \"";
        start += &weight.to_string();
        start +=
            "\"\n` }}\n{{- range $suffix, $annotations := dict \"\" (dict) \"-hook\" $hook }}\n";
        end += "{{- end }}\n";
    }
    format!("{start}{body}{end}")
}

fn values_block(values: &Values) -> String {
    let switch = "networkPolicy:\n  enabled: true\n";
    if values.is_empty() {
        return switch.to_owned();
    }
    format!("{switch}  peers:\n{}", values.to_yaml("    "))
}
