//! Packs container images without a container engine: the agent's, and those of the local cluster.

pub mod agent;
mod oci;

pub use oci::{Archive, Compression, Image, ImageFile, digest};
