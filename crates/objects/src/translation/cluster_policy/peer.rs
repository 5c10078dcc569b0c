//! Peers of rules.

use ipnet::IpNet;
use netenf_policy::{Direction, DomainPattern, Peer};

use super::{Schema, Translator};
use crate::translation::cidr::parse_cidr;
use crate::translation::field::{Field, Problem};
use crate::translation::selector;

/// The most networks or domain names of one peer.
const MAX_VALUES: usize = 25;

impl Translator {
    /// A peer, which must have exactly one field. Nodes, networks and domain names are allowed for
    /// egress only, and a BaselineAdminNetworkPolicy has no domain names.
    pub(super) fn peer(
        &mut self,
        direction: Direction,
        field: &Field<'_>,
    ) -> Result<Peer, Problem> {
        let schema = self.schema;
        let (name, member) = field.only_member()?;
        match (name, direction) {
            ("namespaces" | "pods", _) => Ok(Peer::Pods(self.pods(name, &member)?)),
            ("nodes", Direction::Egress) => Ok(Peer::Nodes(selector::parse_field(&member)?)),
            ("networks", Direction::Egress) => {
                let networks = self.values(&member, network)?;
                if schema == Schema::Cluster {
                    self.report_host_bits(&member, &networks);
                }
                Ok(Peer::Networks {
                    blocks: networks.iter().map(IpNet::trunc).collect(),
                    except: Vec::new(),
                })
            }
            ("domainNames", Direction::Egress) if schema != Schema::Baseline => {
                Ok(Peer::Domains(self.values(&member, pattern)?))
            }
            _ => Err(member.problem("is not known")),
        }
    }

    fn values<T>(
        &mut self,
        list: &Field<'_>,
        parse: impl Fn(&Field<'_>) -> Result<T, Problem>,
    ) -> Result<Vec<T>, Problem> {
        let items = list.items()?;
        if items.is_empty() {
            return Err(list.problem("is empty"));
        }
        self.check_limit(list, items.len(), MAX_VALUES);
        items.iter().map(parse).collect()
    }

    /// Reports networks with bits after their prefix. The schemas accept them, except that of newer
    /// releases of ClusterNetworkPolicy.
    fn report_host_bits(&mut self, list: &Field<'_>, networks: &[IpNet]) {
        for (item, network) in list.items().into_iter().flatten().zip(networks) {
            if *network != network.trunc() {
                let what = format!(
                    "\"{network}\" has bits after its prefix, which newer releases of the API refuse"
                );
                let effect = format!("it is read as {}", network.trunc());
                self.diagnostics.report(&item.problem(what), &effect);
            }
        }
    }
}

/// A network, which may have bits after its prefix.
fn network(field: &Field<'_>) -> Result<IpNet, Problem> {
    let text = field.text()?;
    parse_cidr(text).ok_or_else(|| field.problem(format!("{text:?} is not a CIDR")))
}

/// A domain name. The API requires that each label starts and ends with a letter or digit; DNS does
/// not.
fn pattern(field: &Field<'_>) -> Result<DomainPattern, Problem> {
    let text = field.text()?;
    let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
    let has_valid_ends =
        |label: &str| label.starts_with(is_alphanumeric) && label.ends_with(is_alphanumeric);
    DomainPattern::parse(text)
        .filter(|pattern| pattern.name.labels().all(has_valid_ends))
        .ok_or_else(|| {
            field.problem(format!("{text:?} is not a domain name with two labels or more"))
        })
}
