//! Tests on a local cluster.
