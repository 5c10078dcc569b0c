//! What the objects of a cluster show about its Istio: whether it honours dry runs of
//! `AuthorizationPolicies`, its root namespace, its trust domain and its revisions.
//!
//! In ambient mode, a dry run needs istiod and ztunnel 1.29, and a setting of istiod that is off by
//! default. Older ztunnels enforce the policy instead, and so does every ztunnel of an istiod up to
//! 1.25.1 (Istio 1.29 upgrade notes). So one component whose version or setting is not known is
//! enough to rule out dry runs.

use k8s_openapi::api::core::v1::{Container, EnvVar, PodSpec};
use netenf_policy::DEFAULT_TRUST_DOMAIN;
use serde_json::Value;

use crate::mesh_settings::{MeshConfig, REVISION_LABEL};
use crate::object::Object;

/// The root namespace, unless the mesh configuration names another one.
pub(crate) const DEFAULT_ROOT_NAMESPACE: &str = "istio-system";

/// The environment variable of istiod that sends dry runs to ztunnel.
const DRY_RUN_SETTING: &str = "AMBIENT_ENABLE_DRY_RUN_AUTHORIZATION_POLICY";

/// The first version that honours dry runs in ambient mode.
const FIRST_VERSION: (u32, u32) = (1, 29);

/// What Istio does with an `AuthorizationPolicy` that has the annotation `istio.io/dry-run`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DryRunSupport {
    /// It may enforce the policy: some component is older, not set up for dry runs, or not known.
    #[default]
    Unknown,
    /// It reports denials and enforces nothing: every istiod and ztunnel is known to support that.
    Honoured,
}

/// An istiod or a ztunnel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Component {
    pub(crate) kind: ComponentKind,
    pub(crate) dry_run: DryRunSupport,
}

/// The kind of an Istio component.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ComponentKind {
    Istiod,
    Ztunnel,
}

/// Whether all of `components` honour dry runs, and an istiod and a ztunnel are among them.
pub(crate) fn dry_run_support(components: impl Iterator<Item = Component>) -> DryRunSupport {
    let (mut has_istiod, mut has_ztunnel) = (false, false);
    for component in components {
        match component {
            Component { dry_run: DryRunSupport::Unknown, .. } => return DryRunSupport::Unknown,
            Component { kind: ComponentKind::Istiod, .. } => has_istiod = true,
            Component { kind: ComponentKind::Ztunnel, .. } => has_ztunnel = true,
        }
    }
    if has_istiod && has_ztunnel { DryRunSupport::Honoured } else { DryRunSupport::Unknown }
}

/// Detects an istiod or a ztunnel by its image, its name or its label `app`. Pods count beside
/// their controllers, because they may still run an older version.
pub(crate) fn detect_component(object: &Object) -> Option<Component> {
    let (metadata, pod) = match object {
        Object::Pod(pod) => (&pod.metadata, pod.spec.as_ref()),
        Object::Deployment(it) => {
            (&it.metadata, it.spec.as_ref().and_then(|spec| spec.template.spec.as_ref()))
        }
        Object::DaemonSet(it) => {
            (&it.metadata, it.spec.as_ref().and_then(|spec| spec.template.spec.as_ref()))
        }
        _ => return None,
    };
    let name = metadata.name.as_deref().unwrap_or_default();
    let app = metadata.labels.as_ref().and_then(|labels| labels.get("app")).map(String::as_str);
    let is_named = |own: &str| {
        app == Some(own)
            || name.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    };
    let has_image = |image: &str| containers(pod).any(|one| image_version(one, image).is_some());
    if has_image(ZTUNNEL_IMAGE) || is_named("ztunnel") {
        let dry_run = supports_all(pod, ZTUNNEL_IMAGE, |_| true);
        return Some(Component { kind: ComponentKind::Ztunnel, dry_run });
    }
    if has_image(ISTIOD_IMAGE) || is_named("istiod") {
        let dry_run = supports_all(pod, ISTIOD_IMAGE, sends_dry_runs);
        return Some(Component { kind: ComponentKind::Istiod, dry_run });
    }
    None
}

/// The image and the environment variable of a container that show whether Istio honours dry runs;
/// others need not be stored.
pub fn detection_fields(container: &Container) -> (Option<String>, Option<Vec<EnvVar>>) {
    let is_known = |name| image_version(container, name).is_some();
    if !is_known(ISTIOD_IMAGE) && !is_known(ZTUNNEL_IMAGE) {
        return (None, None);
    }
    let settings = container.env.iter().flatten().filter(|one| one.name == DRY_RUN_SETTING);
    let settings: Vec<EnvVar> = settings.cloned().collect();
    (container.image.clone(), (!settings.is_empty()).then_some(settings))
}

/// The revision of an istiod, if `object` is its Deployment.
pub(crate) fn revision(object: &Object) -> Option<String> {
    let Object::Deployment(deployment) = object else { return None };
    detect_component(object).filter(|component| component.kind == ComponentKind::Istiod)?;
    deployment.metadata.labels.as_ref()?.get(REVISION_LABEL).cloned()
}

/// Istio's mesh configuration, if `object` is that `ConfigMap`.
pub(crate) fn mesh_config(object: &Object) -> Option<MeshConfig> {
    let Object::Other(document) = object else { return None };
    let text = |path: &str| document.pointer(path).and_then(Value::as_str);
    let name = text("/metadata/name").filter(|_| text("/kind") == Some("ConfigMap"))?;
    // Each revision of the control plane has its own configuration.
    if name != "istio" && !name.starts_with("istio-") {
        return None;
    }
    let mesh: Value = crate::object::from_yaml(text("/data/mesh")?).ok()?;
    let field = |name: &str, default| {
        mesh[name].as_str().filter(|value| !value.is_empty()).unwrap_or(default).to_owned()
    };
    let aliases = mesh["trustDomainAliases"].as_array().into_iter().flatten();
    Some(MeshConfig {
        root_namespace: field("rootNamespace", DEFAULT_ROOT_NAMESPACE),
        trust_domain: field("trustDomain", DEFAULT_TRUST_DOMAIN),
        trust_domain_aliases: aliases.filter_map(Value::as_str).map(str::to_owned).collect(),
    })
}

/// The last part of the image's path for istiod.
const ISTIOD_IMAGE: &str = "pilot";

/// The last part of the image's path for ztunnel.
const ZTUNNEL_IMAGE: &str = "ztunnel";

/// The version in an image's tag.
#[derive(Debug, PartialEq, Eq)]
enum ImageVersion {
    Known(u32, u32),
    Unknown,
}

fn containers(pod: Option<&PodSpec>) -> impl Iterator<Item = &Container> {
    pod.into_iter().flat_map(|pod| &pod.containers)
}

/// Whether the pod has containers of this image, and each of them is new enough and set up.
fn supports_all(
    pod: Option<&PodSpec>,
    image: &str,
    is_set_up: impl Fn(&Container) -> bool,
) -> DryRunSupport {
    let mut own = containers(pod)
        .filter_map(|container| Some((container, image_version(container, image)?)))
        .peekable();
    let has_any = own.peek().is_some();
    let supports = |(container, version): (&Container, ImageVersion)| match version {
        ImageVersion::Known(major, minor) => {
            (major, minor) >= FIRST_VERSION && is_set_up(container)
        }
        ImageVersion::Unknown => false,
    };
    if has_any && own.all(supports) { DryRunSupport::Honoured } else { DryRunSupport::Unknown }
}

/// Whether the setting is on. A value from a `ConfigMap` is not known.
fn sends_dry_runs(istiod: &Container) -> bool {
    let mut settings = istiod.env.iter().flatten().filter(|one| one.name == DRY_RUN_SETTING);
    // The last one counts.
    settings.next_back().is_some_and(|one| one.value.as_deref() == Some("true"))
}

/// The version of the container's image; `None` if it is not the image `name`.
///
/// Only tags of Istio's releases are understood: `1.29.0`, perhaps with the variant `-distroless`
/// or `-debug`. Builds of others may lack the feature.
fn image_version(container: &Container, name: &str) -> Option<ImageVersion> {
    let image = container.image.as_deref()?.split('@').next()?;
    let (last, tag) = match image.rsplit('/').next()?.split_once(':') {
        Some((last, tag)) => (last, Some(tag)),
        None => (image.rsplit('/').next()?, None),
    };
    (last == name).then(|| tag.and_then(release).unwrap_or(ImageVersion::Unknown))
}

fn release(tag: &str) -> Option<ImageVersion> {
    let version = ["-distroless", "-debug"].iter().find_map(|variant| tag.strip_suffix(variant));
    let numbers: Result<Vec<u32>, _> =
        version.unwrap_or(tag).split('.').map(str::parse::<u32>).collect();
    match numbers.ok()?.as_slice() {
        [major, minor, _patch] => Some(ImageVersion::Known(*major, *minor)),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
