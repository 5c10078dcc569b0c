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

use anyhow::ensure;

use super::{ControlPlane, Options};
use crate::deadline::wait_for;

/// Keys that the control plane writes by itself.
const OWN_KEYS: [&str; 11] = [
    "/registry/clusterroles/admin",
    "/registry/clusterroles/edit",
    "/registry/clusterroles/view",
    "/registry/configmaps/default/kube-root-ca.crt",
    "/registry/configmaps/kube-node-lease/kube-root-ca.crt",
    "/registry/configmaps/kube-public/kube-root-ca.crt",
    "/registry/configmaps/kube-system/kube-root-ca.crt",
    "/registry/leases/kube-system/apiserver-",
    "/registry/serviceaccounts/kube-node-lease/default",
    "/registry/serviceaccounts/kube-public/default",
    "/registry/serviceaccounts/kube-system/",
];

/// The API server forgets a deleted definition only after some time.
const DEFINITIONS: &str = "/registry/apiextensions.k8s.io/";

const RESET_TIMEOUT: Duration = Duration::from_secs(10);

/// Idle control planes need CPU time too. Beyond this number, the one that waited longest is stopped.
const MAX_IDLE: usize = 4;

static IDLE: Mutex<Vec<Member>> = Mutex::new(Vec::new());

/// A control plane that one test has for itself. The next test gets it when this value is dropped,
/// so end its clients before.
pub struct Loan(Option<Member>);

/// A control plane of the pool, with its state after the start.
struct Member {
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
    pub fn borrow(options: &Options) -> anyhow::Result<Loan> {
        while let Some(member) = take_idle(options) {
            if member.reset().is_ok() {
                return Ok(Loan(Some(member)));
            }
        }
        let plane = Self::start(options)?;
        let (keys, files) = (object_keys(&plane)?, files(&plane)?);
        Ok(Loan(Some(Member { plane, options: options.clone(), keys, files })))
    }
}

impl Deref for Loan {
    type Target = ControlPlane;

    fn deref(&self) -> &ControlPlane {
        &self.0.as_ref().expect("only drop takes the member").plane
    }
}

impl Drop for Loan {
    fn drop(&mut self) {
        if std::thread::panicking() {
            return;
        }
        let mut idle = idle();
        idle.extend(self.0.take());
        if idle.len() > MAX_IDLE {
            idle.remove(0);
        }
    }
}

impl Member {
    /// Deletes what tests added. Fails if they changed or deleted anything else.
    fn reset(&self) -> anyhow::Result<()> {
        // A controller may add an object to a namespace just before it sees the deletion.
        wait_for(RESET_TIMEOUT, "no object of a test is left", || {
            let mut added = object_keys(&self.plane)?;
            for (key, revision) in &self.keys {
                ensure!(added.remove(key).as_ref() == Some(revision), "{key} was changed");
            }
            ensure!(!added.keys().any(|key| key.starts_with(DEFINITIONS)), "a kind was added");
            self.plane.base.etcd.delete(added.keys())?;
            Ok(added.is_empty().then_some(()))
        })?;
        for file in files(&self.plane)?.iter().filter(|file| !self.files.contains(file)) {
            fs::remove_file(file).or_else(|_| fs::remove_dir_all(file))?;
        }
        Ok(())
    }
}

fn idle() -> MutexGuard<'static, Vec<Member>> {
    IDLE.lock().unwrap_or_else(PoisonError::into_inner)
}

fn take_idle(options: &Options) -> Option<Member> {
    let mut idle = idle();
    let position = idle.iter().rposition(|member| member.options == *options)?;
    Some(idle.remove(position))
}

/// The keys of objects that only tests change, each with its revision.
fn object_keys(plane: &ControlPlane) -> anyhow::Result<BTreeMap<String, String>> {
    let mut keys = plane.base.etcd.keys()?;
    keys.retain(|key, _| !OWN_KEYS.iter().any(|own| key.starts_with(own)));
    Ok(keys)
}

fn files(plane: &ControlPlane) -> anyhow::Result<Vec<PathBuf>> {
    plane.folder().read_dir()?.map(|entry| Ok(entry?.path())).collect()
}
