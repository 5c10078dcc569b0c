//! Runs the upstream conformance suites.
