//! How long a CronJob may pause between two runs.

use k8s_openapi::api::batch::v1::CronJobSpec;
use netenf_learn::Workload;

use super::Index;

const DAY: i64 = 86_400;

impl Index {
    /// The workloads that run as a service account, also while they have no pods.
    pub fn users_of_account(
        &self,
        namespace: &std::sync::Arc<str>,
        account: &str,
    ) -> Vec<Workload> {
        let own = self
            .top_workloads_in(namespace)
            .filter(|(_, entry)| entry.account.as_deref() == Some(account));
        own.map(|(workload, _)| workload.clone()).collect()
    }

    /// At least the longest time between two runs of a CronJob, in seconds. `None` if it is unknown or suspended.
    pub fn period_of(&self, cron_job: &Workload) -> Option<i64> {
        self.cron_periods.get(cron_job).copied()
    }
}

/// The coarsest field that a schedule restricts bounds its period.
pub(super) fn period(spec: &CronJobSpec) -> Option<i64> {
    let fields: Vec<_> =
        spec.schedule.split_whitespace().filter(|field| !field.contains("TZ=")).collect();
    let days = match fields[..] {
        _ if spec.suspend == Some(true) => return None,
        ["@hourly"] | [_, "*", "*" | "?", "*", "*" | "?"] => return Some(3_600),
        ["@daily" | "@midnight"] | [_, _, "*" | "?", "*", "*" | "?"] => 1,
        ["@weekly"] | [_, _, "*" | "?", "*", _] => 7,
        // Some months lack these days.
        [_, _, day, "*", _] if ["29", "30", "31"].iter().any(|late| day.starts_with(late)) => 62,
        ["@monthly"] | [_, _, _, "*", _] => 31,
        ["@yearly" | "@annually"] | [_, _, _, _, _] => 366,
        _ => return None,
    };
    Some(days * DAY)
}
