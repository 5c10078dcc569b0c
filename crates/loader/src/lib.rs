//! Reads Kubernetes objects from a cluster, files and repositories, for all verbs.
//!
//! [`ClusterObjects`] has the index, the declared calls, and what could not be read. [`Inputs`] has
//! the same objects as documents, from which policies are derived. Both list the kinds of
//! [`netenf_objects::resource`].

mod capabilities;
mod cluster;
mod deployed;
mod dry_run;
mod error;
mod inputs;
mod manifests;
mod object_files;
pub mod object_source;
mod objects;
mod overlays;
mod release;
mod renderer;
mod repository;
mod state_args;
mod template;

pub use cluster::{CLUSTER, Unread};
pub use error::{InputError, InputErrorKind, LoadError};
pub use inputs::{Inputs, Secrets};
pub use manifests::SourceArgs;
pub use objects::{ClusterObjects, Request};
pub use overlays::{Overlay, Overlays};
pub use release::Manifests;
pub use renderer::{RenderArgs, Report};
pub use repository::{Editable, RepositoryArgs};
pub use state_args::{StateArgs, plugin_parser};
pub use template::require_rendered;
