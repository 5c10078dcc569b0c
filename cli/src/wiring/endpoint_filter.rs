//! The flags that select violations by endpoint.

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::violation_list::ViolationFilter;

use crate::args::GlobalArgs;
use crate::error::CommandError;

/// The flags that select violations by endpoint.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct EndpointFilter {
    /// Select connections from this endpoint: KIND/NAME, pod/NAME, node/NAME, namespace/NAME, an
    /// address, CIDR or DNS name, world, host or apiserver (repeatable)
    #[arg(long, value_name = "ENDPOINT")]
    from: Vec<String>,
    /// Select connections to this endpoint, written as for --from (repeatable)
    #[arg(long, value_name = "ENDPOINT")]
    to: Vec<String>,
}

impl EndpointFilter {
    /// Parses the endpoints. With `within`, only violations in that namespace match.
    pub(crate) fn patterns<'a>(
        &self,
        global: &GlobalArgs,
        within: Option<&'a str>,
    ) -> Result<ViolationFilter<'a>, CommandError> {
        let namespace = global.selected_namespace();
        let parse = |texts: &[String]| -> Result<Vec<EndpointPattern>, CommandError> {
            texts.iter().map(|text| Ok(EndpointPattern::parse(text, namespace)?)).collect()
        };
        Ok(ViolationFilter { within, from: parse(&self.from)?, to: parse(&self.to)? })
    }
}
