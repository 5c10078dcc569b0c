//! The identities that a mesh gives to pods.

use netenf_policy::Endpoint;

use super::QueryContext;

impl QueryContext<'_> {
    /// Gives each pod the identity of its service account, if a mesh has policies. A pod whose
    /// account is unknown has none.
    pub(crate) fn with_identities(&self, mut endpoints: Vec<Endpoint>) -> Vec<Endpoint> {
        let Some(domain) = self.trust_domain else { return endpoints };
        for endpoint in &mut endpoints {
            let Endpoint::Pod(pod) = endpoint else { continue };
            let account = pod
                .traits
                .account
                .clone()
                .or_else(|| self.index.service_account(pod))
                .map(|account| account.to_string());
            let account = account.or_else(|| self.recorded_selectors.service_account(pod));
            pod.identity =
                account.map(|account| format!("{domain}/ns/{}/sa/{account}", pod.namespace).into());
        }
        endpoints
    }
}
