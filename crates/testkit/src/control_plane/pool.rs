//! Lends control planes to tests, one test at a time.
//!
//! A start costs seconds of CPU. Deleting a test's objects from etcd costs milliseconds, since it
//! needs neither finalizers nor the namespace controller. A control plane that this does not bring
//! back to its first state is stopped.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{bail, ensure};

use super::{ControlPlane, Options};
use crate::deadline::wait_for;

/// Keys that the control plane writes by itself, some of them only after its start. `*` stands for
/// any text.
const SYSTEM_KEYS: [&str; 11] = [
    "/registry/clusterroles/admin",
    "/registry/clusterroles/edit",
    "/registry/clusterroles/view",
    "/registry/configmaps/default/kube-root-ca.crt",
    "/registry/configmaps/kube-*/kube-root-ca.crt",
    "/registry/flowschemas/*",
    "/registry/leases/kube-system/apiserver-*",
    "/registry/serviceaccounts/kube-*/default",
    "/registry/serviceaccounts/kube-system/*-controller",
    "/registry/serviceaccounts/kube-system/generic-garbage-collector",
    "/registry/serviceaccounts/kube-system/root-ca-cert-publisher",
];

/// Keys of objects that the API server still obeys for some time after their deletion.
const SLOW_KEYS: [&str; 3] = [
    "/registry/apiextensions.k8s.io/*",
    "/registry/apiregistration.k8s.io/*",
    "/registry/validatingadmission*",
];

const RESET_TIMEOUT: Duration = Duration::from_secs(10);

/// Idle control planes need CPU time too. Beyond this number, the one that waited longest is stopped.
const MAX_IDLE: usize = 4;

static IDLE: Mutex<Vec<PooledPlane>> = Mutex::new(Vec::new());

/// A control plane that one test has for itself. The next test gets it when this value is dropped,
/// so end its clients before.
pub struct Loan(Option<PooledPlane>);

/// A control plane of the pool, with its state after the start.
struct PooledPlane {
    plane: ControlPlane,
    options: Options,
    keys: BTreeMap<String, String>,
    files: Vec<PathBuf>,
}

impl ControlPlane {
    /// Returns a control plane that is like a new one, and starts one only if none is idle. Tests
    /// that restart the API server or read its audit log need [`ControlPlane::start`].
    ///
    /// # Errors
    /// As for [`ControlPlane::start`].
    #[expect(clippy::print_stderr, reason = "explains a slow test")]
    pub fn borrow(options: &Options) -> anyhow::Result<Loan> {
        while let Some(pooled) = take_idle(options) {
            match pooled.reset() {
                Ok(()) => return Ok(Loan(Some(pooled))),
                Err(error) => eprintln!("a control plane is not used again: {error:#}"),
            }
        }
        let plane = Self::start(options)?;
        let (keys, files) = (object_keys(&plane)?, files(&plane)?);
        Ok(Loan(Some(PooledPlane { plane, options: options.clone(), keys, files })))
    }
}

impl Deref for Loan {
    type Target = ControlPlane;

    fn deref(&self) -> &ControlPlane {
        &self.0.as_ref().expect("only drop takes the pooled").plane
    }
}

impl Drop for Loan {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        let mut idle = idle();
        idle.extend(self.0.take());
        let surplus = (idle.len() > MAX_IDLE).then(|| idle.remove(0));
        // Stopping it takes a moment, in which others can borrow.
        drop(idle);
        drop(surplus);
    }
}

impl PooledPlane {
    /// Deletes what tests added. Fails if they changed or deleted anything else.
    fn reset(&self) -> anyhow::Result<()> {
        // A controller may add an object to a namespace just before it sees the deletion.
        wait_for(RESET_TIMEOUT, "no object of a test is left", || {
            let mut added = object_keys(&self.plane)?;
            for (key, revision) in &self.keys {
                ensure!(added.remove(key).as_ref() == Some(revision), "{key} was changed");
            }
            if let Some(key) = added.keys().find(|key| matches_any(key, &SLOW_KEYS)) {
                bail!("{key} was added");
            }
            self.plane.base.etcd.delete(added.keys())?;
            Ok(added.is_empty().then_some(()))
        })?;
        for file in files(&self.plane)?.iter().filter(|file| !self.files.contains(file)) {
            fs::remove_file(file).or_else(|_| fs::remove_dir_all(file))?;
        }
        Ok(())
    }
}

fn idle() -> MutexGuard<'static, Vec<PooledPlane>> {
    IDLE.lock().unwrap_or_else(PoisonError::into_inner)
}

fn take_idle(options: &Options) -> Option<PooledPlane> {
    let mut idle = idle();
    let position = idle.iter().rposition(|pooled| pooled.options == *options)?;
    Some(idle.remove(position))
}

/// The keys of objects that only tests change, each with its revision.
fn object_keys(plane: &ControlPlane) -> anyhow::Result<BTreeMap<String, String>> {
    let mut keys = plane.base.etcd.keys()?;
    keys.retain(|key, _| !matches_any(key, &SYSTEM_KEYS));
    Ok(keys)
}

fn matches_any(key: &str, patterns: &[&str]) -> bool {
    patterns.iter().any(|pattern| match pattern.split_once('*') {
        Some((start, end)) => key.starts_with(start) && key.ends_with(end),
        None => key == *pattern,
    })
}

fn files(plane: &ControlPlane) -> anyhow::Result<Vec<PathBuf>> {
    plane.folder().read_dir()?.map(|entry| Ok(entry?.path())).collect()
}
