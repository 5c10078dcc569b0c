//! The thread on which requests run.

use std::sync::Arc;

use tokio::runtime::{Builder, Handle};

use crate::error::ClientError;

/// A runtime that ends with its last clone, without waiting for a DNS lookup or a login plugin.
#[derive(Debug, Clone)]
pub(crate) struct Runtime {
    handle: Handle,
    _owner: Arc<Owner>,
}

#[derive(Debug)]
struct Owner(Option<tokio::runtime::Runtime>);

// === impl Runtime ===

impl Runtime {
    pub(crate) fn start() -> Result<Self, ClientError> {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.map_err(|error| {
            ClientError::config(format!("cannot start a thread: {error}"), "check ulimit -a")
        })?;
        Ok(Self { handle: runtime.handle().clone(), _owner: Arc::new(Owner(Some(runtime))) })
    }

    pub(crate) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        self.handle.block_on(future)
    }

    pub(crate) fn spawn(&self, future: impl Future<Output = ()> + Send + 'static) {
        self.handle.spawn(future);
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}
