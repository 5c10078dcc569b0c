//! The command line of the local cluster; see `docs/local-cluster.md`.
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a command line")]

use std::ffi::OsString;
use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};

use anyhow::{Context as _, ensure};
use clap::{Parser, Subcommand};
use netenf_testkit::cluster::{Cluster, Name, Options, host, release};

/// The exit code if the machine or the cluster fails.
const FAILURE: u8 = 3;

/// Run a Kubernetes cluster on this machine
#[derive(Parser)]
#[command(name = "local-cluster")]
struct Arguments {
    /// The name of the cluster
    #[arg(long, env = "CLUSTER", default_value = "netenf", global = true)]
    name: Name,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand)]
enum Verb {
    /// Start the cluster unless it runs, and print the variables to use it
    Up(Options),
    /// End the cluster and remove its files
    Down,
    /// Print the variables to use the cluster
    Env,
    /// Load an OCI or Docker archive into all nodes
    Load { archive: PathBuf },
    /// Install Hubble, and the chart with the agent of an OCI archive
    Install { archive: PathBuf },
    /// Run a program of this machine on a node
    Exec {
        node: String,
        #[arg(required = true, trailing_var_arg = true)]
        command: Vec<OsString>,
    },
    /// The background process of `up`
    #[command(hide = true)]
    Serve { options: String },
}

fn main() -> ExitCode {
    run(Arguments::parse()).unwrap_or_else(|error| {
        eprintln!("error: {}", format!("{error:#}").trim_end());
        FAILURE.into()
    })
}

fn run(Arguments { name, verb }: Arguments) -> anyhow::Result<ExitCode> {
    host::check_privileges()?;
    match verb {
        Verb::Up(options) => return up(&name, options),
        Verb::Serve { options } => serve(&name, serde_json::from_str(&options)?)?,
        Verb::Down if Cluster::remove(&name)? => eprintln!("Removed the cluster {name}"),
        Verb::Down => eprintln!("The cluster {name} is not running"),
        Verb::Env => print_variables(&Cluster::open(&name)?),
        Verb::Load { archive } => {
            Cluster::open(&name)?.load_archive(&archive)?;
            eprintln!("Loaded {} into all nodes", archive.display());
        }
        Verb::Install { archive } => {
            let cluster = Cluster::open(&name)?;
            cluster.load_archive(&archive)?;
            release::prepare(&cluster)?;
            // The tag stays the same, so only this annotation replaces the pods of an older build.
            let digest = netenf_image::digest(&std::fs::read(archive)?);
            release::install(
                &cluster,
                &[&format!("--set=controller.podAnnotations.archive={digest}")],
            )?;
        }
        Verb::Exec { node, command } => {
            let cluster = Cluster::open(&name)?;
            let found = cluster.nodes().find(|it| it.name() == node);
            let found =
                found.context(format!("there is no node {node:?}; see `kubectl get nodes`"))?;
            return Err(found.command(&command[0])?.args(&command[1..]).exec().into());
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn up(name: &Name, options: Options) -> anyhow::Result<ExitCode> {
    if Cluster::open(name).is_err() {
        host::check()?;
        eprintln!("Starting the cluster {name}");
        let mut command = Command::new(std::env::current_exe()?);
        command.args([&format!("--name={name}"), "serve", &serde_json::to_string(&options)?]);
        let mut server = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
        if server.stdout.take().and_then(|output| BufReader::new(output).lines().next()).is_none() {
            // It has printed its error.
            server.wait()?;
            return Ok(FAILURE.into());
        }
    }
    let cluster = Cluster::open(name)?;
    let fix = format!("run `make cluster-down CLUSTER={name}` first");
    let running = cluster.options();
    ensure!(running == options, "the cluster {name} runs with {running}; to change that, {fix}");
    cluster.check().map_err(|error| anyhow::anyhow!("{error}; {fix}"))?;
    print_variables(&cluster);
    Ok(ExitCode::SUCCESS)
}

/// Starts the cluster, and keeps it until `down`. Ctrl-C reaches this process only during the start.
fn serve(name: &Name, options: Options) -> anyhow::Result<()> {
    let cluster = Cluster::start(name, options)?;
    rustix::process::setsid()?;
    rustix::stdio::dup2_stderr(File::create(cluster.folder().join("log/local-cluster.log"))?)?;
    println!("ready");
    cluster.await_removal()
}

fn print_variables(cluster: &Cluster) {
    let folder = cluster.folder().display().to_string().replace('\'', r"'\''");
    println!("export KUBECONFIG='{folder}/kubeconfig'\nexport PATH='{folder}/bin':\"$PATH\"");
}
