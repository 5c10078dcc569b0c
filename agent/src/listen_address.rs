//! Addresses that the agent listens on: `ADDRESS:PORT`, `:PORT` for all addresses, `0` for none.

use std::fmt;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::str::FromStr;

use tokio::net::TcpListener;

/// An address to listen on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ListenAddress {
    Disabled,
    AllInterfaces(u16),
    Socket(SocketAddr),
}

/// An address that only processes in the same pod can reach, and port-forwards to the pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LoopbackAddress(pub(crate) ListenAddress);

/// What a server does if its port is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BusyPort {
    Fail,
    /// It starts once the last agent of the node has ended.
    Wait,
}

// === impl ListenAddress ===

impl FromStr for ListenAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "0" {
            return Ok(Self::Disabled);
        }
        if let Some(port) = text.strip_prefix(':') {
            let port = port.parse().map_err(|_| format!("{port} is not a port"))?;
            return Ok(Self::AllInterfaces(port));
        }
        text.parse().map(Self::Socket).map_err(|_| {
            "use ADDRESS:PORT, :PORT for all addresses, or 0 to turn it off".to_owned()
        })
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disabled => formatter.write_str("0"),
            Self::AllInterfaces(port) => write!(formatter, ":{port}"),
            Self::Socket(address) => address.fmt(formatter),
        }
    }
}

impl ListenAddress {
    /// The port; `None` if nothing listens.
    pub(crate) fn port(self) -> Option<u16> {
        match self {
            Self::Disabled => None,
            Self::AllInterfaces(port) => Some(port),
            Self::Socket(address) => Some(address.port()),
        }
    }

    /// Starts to listen; `None` if the address is disabled. Without IPv6, all addresses are the
    /// IPv4 ones.
    pub(crate) async fn listen(self) -> std::io::Result<Option<TcpListener>> {
        match self {
            Self::Disabled => Ok(None),
            Self::Socket(address) => TcpListener::bind(address).await.map(Some),
            Self::AllInterfaces(port) => {
                match TcpListener::bind((Ipv6Addr::UNSPECIFIED, port)).await {
                    Ok(listener) => Ok(Some(listener)),
                    Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await.map(Some),
                }
            }
        }
    }
}

// === impl LoopbackAddress ===

impl FromStr for LoopbackAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let address: ListenAddress = text.parse()?;
        match address {
            ListenAddress::Disabled => Ok(Self(address)),
            ListenAddress::Socket(socket) if socket.ip().is_loopback() => Ok(Self(address)),
            ListenAddress::Socket(_) | ListenAddress::AllInterfaces(_) => {
                Err("other pods could reach it, and callers are not authenticated; \
                 use a loopback address such as 127.0.0.1:9443, and kubectl port-forward"
                    .to_owned())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::{ListenAddress, LoopbackAddress};

    #[rstest]
    #[case::default("127.0.0.1:9443", true)]
    #[case::ipv6("[::1]:9443", true)]
    #[case::disabled("0", true)]
    #[case::all_interfaces(":9443", false)]
    #[case::unspecified("0.0.0.0:9443", false)]
    #[case::pod_address("10.0.0.7:9443", false)]
    #[case::mapped("[::ffff:10.0.0.7]:9443", false)]
    fn accepts_only_loopback_addresses(#[case] text: &str, #[case] expected: bool) {
        assert_eq!(text.parse::<LoopbackAddress>().is_ok(), expected);
    }

    #[rstest]
    #[case("0", Ok(ListenAddress::Disabled))]
    #[case(":8081", Ok(ListenAddress::AllInterfaces(8081)))]
    #[case("127.0.0.1:9443", Ok(ListenAddress::Socket(([127, 0, 0, 1], 9443).into())))]
    #[case(":http", Err("http is not a port"))]
    #[case("8081", Err("use ADDRESS:PORT, :PORT for all addresses, or 0 to turn it off"))]
    fn parses_addresses(#[case] text: &str, #[case] expected: Result<ListenAddress, &str>) {
        assert_eq!(text.parse(), expected.map_err(str::to_owned));
    }
}
