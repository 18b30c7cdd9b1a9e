//! The network checks of `messenger setup`.
//!
//! Owns: whether the name resolves and the ports are free, and the default addresses of this host.
//! Must not know: which files are written.

use crate::cli::CliError;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, TcpListener, UdpSocket};
use std::time::Duration;

const DNS_TIMEOUT: Duration = Duration::from_secs(15);

/// Requires that the name resolves. Behind NAT, it does not resolve to a local address, so any address is accepted.
pub(super) async fn dns(name: &str) -> Result<(), CliError> {
    let cause = match tokio::time::timeout(DNS_TIMEOUT, tokio::net::lookup_host((name, 0))).await {
        Ok(Ok(found)) => {
            let addresses: Vec<String> = found.map(|address| address.ip().to_string()).collect();
            outln!("{name} resolves to {}.", addresses.join(", "));
            return Ok(());
        }
        Ok(Err(error)) => error.to_string(),
        Err(_) => "the query timed out".to_owned(),
    };
    Err(CliError::Usage(format!(
        "cannot resolve {name} ({cause}): check the spelling, and create an A or AAAA record with this server's public \
         address. If only the CA can resolve it, add --skip-dns-check"
    )))
}

/// Requires that all ports can be bound at the same time.
pub(super) fn ports(ip: IpAddr, required: &[u16], redirect: Option<u16>) -> Result<(), CliError> {
    let bind = |port: u16| {
        TcpListener::bind((ip, port)).map_err(|error| {
            let fix = match error.kind() {
                ErrorKind::AddrInUse => "stop the program that uses it (see `ss -ltnp`)",
                ErrorKind::PermissionDenied => "run the command as root",
                _ => "check --listen-ip",
            };
            let option = if redirect == Some(port) { "pass --redirect-port 0" } else { "choose another --port" };
            CliError::Address(format!("cannot listen on port {port}: {error}: {fix}, or {option}"))
        })
    };
    let _listeners = required.iter().copied().chain(redirect).map(bind).collect::<Result<Vec<_>, _>>()?;
    Ok(())
}

/// The wildcard address, which includes IPv6 if one socket can serve both families. CAs prefer a name's IPv6 address.
pub(super) fn all_interfaces() -> IpAddr {
    let is_dual_stack = std::fs::read_to_string("/proc/sys/net/ipv6/bindv6only").is_ok_and(|text| text.trim() == "0");
    if is_dual_stack { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() }
}

/// The address at which other hosts probably reach a listener on `listen_ip`.
pub(super) fn own_ip(listen_ip: IpAddr) -> IpAddr {
    if !listen_ip.is_unspecified() {
        return listen_ip;
    }
    // Connecting a UDP socket selects a route and sends nothing. Both destinations are reserved for documentation.
    let source = |local: &str, remote: &str| {
        let socket = UdpSocket::bind(local).ok()?;
        socket.connect(remote).ok()?;
        Some(socket.local_addr().ok()?.ip())
    };
    source("0.0.0.0:0", "192.0.2.1:9").or_else(|| source("[::]:0", "[2001:db8::1]:9")).unwrap_or_else(|| {
        eprintln!("warning: this host has no default route; without --address, nodes on other hosts cannot join");
        Ipv4Addr::LOCALHOST.into()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_port_is_reported_with_the_option_that_avoids_it() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let busy = listener.local_addr().unwrap();
        assert!(ports(busy.ip(), &[busy.port()], None).unwrap_err().to_string().contains("another --port"));
        assert!(ports(busy.ip(), &[], Some(busy.port())).unwrap_err().to_string().contains("--redirect-port 0"));
    }
}
