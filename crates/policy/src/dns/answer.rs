//! DNS answers, and the clients that received them.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// Who looked up a name.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum DnsClient {
    /// The node, or an unknown client. Its answers count for every pod.
    Node,
    /// The pod with this namespace and name.
    Pod(Arc<str>, Arc<str>),
}

/// A successful DNS response (QR set, no error).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer<'a> {
    /// The resolver that sent it.
    pub resolver: IpAddr,
    /// Who looked up the name.
    pub client: DnsClient,
    /// The name that was looked up.
    pub question: &'a str,
    /// The records of the answer section.
    pub records: Vec<Record<'a>>,
}

/// A resource record of an answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record<'a> {
    /// The name that the record belongs to.
    pub owner: &'a str,
    /// Its TTL.
    pub ttl: Duration,
    /// Its data.
    pub data: RecordData<'a>,
}

/// The data of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordData<'a> {
    /// An A or AAAA record.
    Address(IpAddr),
    /// A CNAME record.
    Cname(&'a str),
}

impl DnsClient {
    /// Whether `subject` may use the answers of this client.
    pub fn shares_with(&self, subject: &Self) -> bool {
        *self == Self::Node || self == subject
    }
}
