//! A host on the command line of `messenger init`.
//!
//! Owns: the `HOST[:PORT]` form, and the three addresses that follow from it.
//! Must not know: which files mention the addresses.

use messenger_base::config::Address;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

const DEFAULT_PORT: u16 = 7401;
/// The distance from the client port to the peer port, and from the peer port to the admin port.
const PORT_STEP: u16 = 100;

/// The addresses of one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Host {
    pub(crate) client: Address,
    pub(crate) peer: Address,
    pub(crate) admin: Address,
    /// Whether the port was specified.
    has_port: bool,
}

impl FromStr for Host {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const FORM: &str =
            "expected a host name or an IP address with an optional port, and no https://; at most 64 characters";
        let text = text.trim();
        let bare = text.strip_prefix('[').and_then(|inner| inner.strip_suffix(']')).unwrap_or(text);
        let client = Address::of(bare, DEFAULT_PORT).or_else(|_| text.parse()).map_err(|_| FORM)?;
        if client.ip().is_some_and(|ip| ip.is_unspecified()) {
            return Err(
                "specify an address that other hosts can connect to; to listen on all addresses, add --listen-ip",
            );
        }
        if !(1..=u16::MAX - 2 * PORT_STEP).contains(&client.port()) {
            return Err("the port must be 1 to 65335, because the admin port is 200 higher");
        }
        let above = |steps: u16| Address::of(&client.host(), client.port() + steps * PORT_STEP).map_err(|_| FORM);
        Ok(Self { peer: above(1)?, admin: above(2)?, client, has_port: Address::of(bare, DEFAULT_PORT).is_err() })
    }
}

impl Host {
    /// Uses `port` for clients unless a port was specified. The peer and admin ports are unchanged.
    pub(crate) fn or_client_port(&self, port: u16) -> Self {
        let client = Address::of(&self.name(), port).ok().filter(|_| !self.has_port);
        Self { client: client.unwrap_or_else(|| self.client.clone()), ..self.clone() }
    }

    pub(super) fn name(&self) -> String {
        self.client.host()
    }

    pub(super) fn client_url(&self) -> String {
        format!("https://{}", self.client)
    }

    /// The IP address to listen on if the host is a name: a machine often resolves its own name to 127.0.1.1.
    pub(super) fn listen_ip(&self) -> Option<IpAddr> {
        let ip = if self.name() == "localhost" { Ipv4Addr::LOCALHOST } else { Ipv4Addr::UNSPECIFIED };
        self.client.ip().is_none().then_some(ip.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_host_is_a_name_or_an_address_with_an_optional_port() {
        for (text, name, admin) in [
            ("A.example", "a.example", "a.example:7601"),
            ("10.0.0.1:443", "10.0.0.1", "10.0.0.1:643"),
            ("fd00::7", "fd00::7", "[fd00::7]:7601"),
            ("[fd00::7]", "fd00::7", "[fd00::7]:7601"),
            ("[::1]:9000", "::1", "[::1]:9200"),
        ] {
            let host: Host = text.parse().unwrap();
            assert_eq!((host.name().as_str(), host.admin.to_string().as_str()), (name, admin));
        }
        for text in ["", "https://a.example", "0.0.0.0", "a:0", "a:65400", "10.0.0", "a b"] {
            assert!(text.parse::<Host>().is_err(), "{text}");
        }
    }

    #[test]
    fn another_default_applies_only_to_an_omitted_client_port() {
        for (text, ports) in [("10.0.0.1", (443, 7501)), ("10.0.0.1:7401", (7401, 7501))] {
            let host = text.parse::<Host>().unwrap().or_client_port(443);
            assert_eq!((host.client.port(), host.peer.port()), ports);
        }
    }

    proptest! {
        #[test]
        fn an_accepted_host_parses_again_from_its_client_address(text in "\\PC{0,20}|[a-f0-9.:\\[\\]-]{0,24}(:[0-9]{1,5})?") {
            if let Ok(host) = text.parse::<Host>() {
                let expected = Host { has_port: true, ..host };
                prop_assert_eq!(expected.client.to_string().parse::<Host>(), Ok(expected));
            }
        }
    }
}
