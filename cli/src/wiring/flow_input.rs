//! The flags for recorded flows.

use std::path::PathBuf;
use std::sync::LazyLock;

use clap::ValueEnum;
use clap::builder::PossibleValue;
use netenf_flows::{FORMATS, Format, Input, Options, Replay};

use crate::error::CommandError;

/// One thread learns, and more decoders would only wait for it.
const MAX_THREADS: usize = 4;

/// Recorded flows and how to decode them.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct FlowInput {
    /// File with recorded flows, plain or compressed with gzip or zstd; - is standard input
    /// (repeatable)
    #[arg(long = "input-file", value_name = "FILE")]
    pub(crate) files: Vec<PathBuf>,
    /// Provider that wrote the recording; found from its content by default
    #[arg(long, value_enum, value_name = "PROVIDER")]
    pub(crate) provider: Option<ProviderName>,
    /// Fail on the first line that cannot be decoded
    #[arg(long)]
    pub(crate) strict: bool,
}

/// A value of `--provider`. There is one for each format of flows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ProviderName(&'static Format);

// === impl FlowInput ===

impl FlowInput {
    /// The flags that name the same recordings in a suggested command.
    pub(crate) fn flags(&self) -> Vec<String> {
        let files =
            self.files.iter().map(|file| ["--input-file".into(), file.display().to_string()]);
        let provider = self.provider.map(|name| format!("--provider={}", name.0.provider));
        files.flatten().chain(provider).collect()
    }

    /// Opens the recordings.
    pub(crate) fn replay(&self) -> Result<Replay, CommandError> {
        let inputs = self.files.iter().map(|file| Input::from_argument(file.clone())).collect();
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let options = Options {
            format: self.provider.map(|provider| provider.0),
            is_strict: self.strict,
            threads: if cores > 1 { cores.min(MAX_THREADS) } else { 0 },
            ..Options::default()
        };
        Replay::new(inputs, options).map_err(crate::error::replay_error)
    }
}

// === impl ProviderName ===

impl ValueEnum for ProviderName {
    fn value_variants<'a>() -> &'a [Self] {
        static ALL: LazyLock<Vec<ProviderName>> =
            LazyLock::new(|| FORMATS.iter().copied().map(ProviderName).collect());
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let Format { provider, provider_help, .. } = *self.0;
        Some(PossibleValue::new(provider).help(provider_help))
    }
}
