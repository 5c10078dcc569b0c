//! `uninstall`: removes the agent, and keeps proposals and policies.

use netenf_api::Mode;
use netenf_client::{ClusterStore, Connection};
use netenf_proposals::advice;
use netenf_proposals::lifecycle::has_time_limit;
use netenf_proposals::text::Subcommand;
use netenf_store::{Scope, Store as _, StoreError};

use crate::args::{DryRunArgs, GlobalArgs};
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report, report_advice};
use crate::wiring::enforcer;
use crate::wiring::helm::{Helm, Release};

/// Remove the agent from the cluster
///
/// It runs helm. Proposals, policies and their definitions stay, and policies in protect mode keep
/// denying connections. To end that, demote them first.
///
/// If the node agents enforce the policies (install --enforce), nothing would be denied any more. So
/// it refuses while they enforce a policy, unless you add --open-cluster.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Remove the agent, after a question
  kubectl netenf uninstall

  # Show how many policies would keep denying connections
  kubectl netenf uninstall --dry-run

  # Remove the agent in a script
  kubectl netenf uninstall --yes")]
pub(crate) struct Args {
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    /// Uninstall although the policies that the node agents enforce then block nothing
    #[arg(long)]
    open_cluster: bool,
    #[command(flatten)]
    dry_run: DryRunArgs,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let helm = Helm::connect(global)?;
    let Some(release) = helm.find_release(global.selected_namespace())? else {
        report("nothing to uninstall: Helm lists no release of the chart");
        return Ok(Exit::Done);
    };
    let protecting = count_protecting(&helm.cluster)?;
    if enforcer::is_in_release(&helm.status(&release)?) {
        if !args.open_cluster {
            enforcer::refuse_opening(&helm.cluster, &release)?;
        }
        enforcer::require_running(&helm.cluster, &release)?;
        report("the node agents stop enforcing policies");
    } else if protecting > 0 {
        report_advice(advice![
            format!(
                "policies that keep denying connections: {protecting}; only the agent can end that, with "
            ),
            Subcommand::Demote.with(["--all", "--to", "monitor"]).in_all_namespaces()
        ]);
    }

    let Release { name, namespace } = release;
    if args.dry_run.mode.is_none() {
        if !args.yes {
            output::confirm(&escaped(&format!(
                "uninstall {namespace}/{name} from {}",
                helm.cluster.server()
            )))?;
        }
        helm.run("uninstall the release", &["uninstall", &name, "--namespace", &namespace])?;
    }
    print(&escaped(&format!("release/{name} uninstalled{}\n", args.dry_run.suffix())))?;
    report("proposals, policies, their definitions and the agent's namespace stay");
    Ok(Exit::Done)
}

/// The number of policies in protect mode. Fails for one that the agent still has to demote.
fn count_protecting(cluster: &Connection) -> Result<usize, CommandError> {
    let mut protecting = match ClusterStore::new(cluster.clone()).list(Scope::All) {
        Err(StoreError::Cluster { code: Some(404), .. }) => Vec::new(),
        listing => listing?.objects,
    };
    protecting.retain(|stored| stored.object.mode_in_force() == Some(Mode::Protect));
    if let Some(stored) = protecting.iter().find(|stored| has_time_limit(&stored.object)) {
        let key = stored.object.key();
        return Err(CommandError::negative(format!("the time limit of the {key} needs the agent"))
            .with_hint(advice![
                "demote it first, or run ",
                netenf_workflow::command_for(Subcommand::Confirm, &key)
            ]));
    }
    Ok(protecting.len())
}
