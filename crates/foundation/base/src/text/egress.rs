//! Addresses that this server may connect to where others choose the host: clients, realms, scripts. A host name is
//! resolved first, and the address that was checked is the one that is connected to.

use super::network::Network;
use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    str::FromStr,
};
use url::Url;

/// Addresses that a client may connect to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EgressPolicy {
    /// All.
    #[default]
    Anywhere,
    /// No loopback or link-local address, where machines have services for themselves.
    Routable,
    /// Like `Routable`, and no other address of this machine either.
    Outside,
    /// Only addresses of the public internet: none of private networks either, and no metadata service of a cloud.
    Public,
}

/// IPv4 networks that are not public: special-purpose ones (RFC 6890), multicast, and the one metadata service of a
/// cloud that has a public address.
const NOT_PUBLIC_V4: [Network; 16] = [
    v4([0, 0, 0, 0], 8),
    v4([10, 0, 0, 0], 8),
    v4([100, 64, 0, 0], 10),
    v4([127, 0, 0, 0], 8),
    v4([168, 63, 129, 16], 32),
    v4([169, 254, 0, 0], 16),
    v4([172, 16, 0, 0], 12),
    v4([192, 0, 0, 0], 24),
    v4([192, 0, 2, 0], 24),
    v4([192, 88, 99, 0], 24),
    v4([192, 168, 0, 0], 16),
    v4([198, 18, 0, 0], 15),
    v4([198, 51, 100, 0], 24),
    v4([203, 0, 113, 0], 24),
    v4([224, 0, 0, 0], 4),
    v4([240, 0, 0, 0], 4),
];

/// IPv6 networks inside of [`GLOBAL_V6`] that are not public. `2002::/16` contains any IPv4 address.
const NOT_PUBLIC_V6: [Network; 4] = [
    v6(Ipv6Addr::new(0x2001, 0, 0, 0, 0, 0, 0, 0), 23),
    v6(Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 0), 32),
    v6(Ipv6Addr::new(0x2002, 0, 0, 0, 0, 0, 0, 0), 16),
    v6(Ipv6Addr::new(0x3fff, 0, 0, 0, 0, 0, 0, 0), 20),
];

/// Global unicast addresses (RFC 4291 §2.4).
const GLOBAL_V6: Network = v6(Ipv6Addr::new(0x2000, 0, 0, 0, 0, 0, 0, 0), 3);

/// Addresses that a gateway translates to IPv4 (RFC 6052 §2.1).
const TRANSLATED: Network = v6(Ipv6Addr::new(0x64, 0xff9b, 0, 0, 0, 0, 0, 0), 96);

const fn v4([a, b, c, d]: [u8; 4], prefix: u8) -> Network {
    Network::new(IpAddr::V4(Ipv4Addr::new(a, b, c, d)), prefix)
}

const fn v6(address: Ipv6Addr, prefix: u8) -> Network {
    Network::new(IpAddr::V6(address), prefix)
}

impl EgressPolicy {
    /// Whether `address` may be connected to.
    pub fn allows(self, address: IpAddr) -> bool {
        match self {
            Self::Anywhere => true,
            Self::Routable | Self::Outside => !is_local(address),
            Self::Public => is_public(address),
        }
    }

    /// Whether the addresses of this machine's network interfaces may be connected to, if [`allows`](Self::allows)
    /// accepts them.
    pub fn allows_own_addresses(self) -> bool {
        matches!(self, Self::Anywhere | Self::Routable)
    }
}

fn is_local(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(v4) => v4.is_loopback() || v4.is_link_local() || v4.is_unspecified() || v4.is_multicast(),
        IpAddr::V6(v6) => v6.is_loopback() || v6.is_unicast_link_local() || v6.is_unspecified() || v6.is_multicast(),
    }
}

fn is_public(address: IpAddr) -> bool {
    let within = |networks: &[Network]| networks.iter().any(|network| network.contains(address));
    match address.to_canonical() {
        IpAddr::V4(_) => !within(&NOT_PUBLIC_V4),
        IpAddr::V6(v6) if TRANSLATED.contains(address) => {
            let [.., a, b, c, d] = v6.octets();
            is_public(Ipv4Addr::new(a, b, c, d).into())
        }
        IpAddr::V6(_) => GLOBAL_V6.contains(address) && !within(&NOT_PUBLIC_V6),
    }
}

/// Host that the configuration allows, also at private addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedHost {
    /// Name or address, written as in a parsed URL.
    name: String,
    /// `None` for all ports.
    port: Option<u16>,
}

impl FromStr for AllowedHost {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const WRONG: &str = "must be HOST or HOST:PORT, like sms.example.com or 10.0.0.7:8443";
        if text.parse::<Ipv6Addr>().is_ok() {
            return Self::new(text, None).ok_or(WRONG);
        }
        let name_ends = text.find(']').map_or(0, |at| at + 1);
        match text.get(name_ends..).unwrap_or_default().split_once(':') {
            None => Self::new(text, None).ok_or(WRONG),
            Some((_, port)) => {
                let host = text.strip_suffix(port).and_then(|host| host.strip_suffix(':')).ok_or(WRONG)?;
                Self::new(host, Some(port.parse().map_err(|_| WRONG)?)).ok_or(WRONG)
            }
        }
    }
}

impl AllowedHost {
    /// Allows a host name or an address, at one port or all.
    pub fn new(host: &str, port: Option<u16>) -> Option<Self> {
        let legal = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
        let host = if host.parse::<Ipv6Addr>().is_ok() { format!("[{host}]") } else { host.to_owned() };
        let url = Url::parse(&format!("https://{host}/")).ok().filter(|_| host.bytes().all(legal))?;
        Some(Self { name: name(&url)?.to_owned(), port })
    }

    /// Whether it allows the host and port of `url`.
    pub fn covers(&self, url: &Url) -> bool {
        name(url) == Some(&self.name) && self.port.is_none_or(|port| url.port_or_known_default() == Some(port))
    }

    /// Whether it allows `port` of `host`, which may be an address.
    pub fn includes(&self, host: &str, port: u16) -> bool {
        let other = Self::new(host, Some(port));
        other.is_some_and(|other| other.name == self.name && self.port.is_none_or(|allowed| allowed == port))
    }
}

/// Returns the host of a URL, without the dot that may end a name.
pub fn name(url: &Url) -> Option<&str> {
    url.host_str().map(|host| host.strip_suffix('.').unwrap_or(host))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reach_ends_somewhere_else() {
        // One row per address: whether it is outside of this machine and its link, whether it is public.
        for (address, outside, public) in [
            ("127.0.0.1", false, false),
            ("::1", false, false),
            ("::ffff:127.0.0.1", false, false),
            ("0.0.0.0", false, false),
            ("169.254.169.254", false, false),
            ("fe80::1", false, false),
            ("10.0.0.7", true, false),
            ("172.31.255.255", true, false),
            ("192.168.1.1", true, false),
            ("::ffff:192.168.1.1", true, false),
            ("100.100.100.200", true, false),
            ("168.63.129.16", true, false),
            ("192.0.0.192", true, false),
            ("192.0.2.1", true, false),
            ("255.255.255.255", true, false),
            ("fd00:ec2::254", true, false),
            ("::10.0.0.7", true, false),
            ("64:ff9b::a9fe:a9fe", true, false),
            ("2002:a9fe:a9fe::1", true, false),
            ("172.32.0.1", true, true),
            ("9.9.9.9", true, true),
            ("64:ff9b::909:909", true, true),
            ("2620:fe::fe", true, true),
        ] {
            let parsed = address.parse().expect("an address");
            let reached =
                [EgressPolicy::Anywhere, EgressPolicy::Outside, EgressPolicy::Public].map(|reach| reach.allows(parsed));
            assert_eq!(reached, [true, outside, public], "{address}");
            assert_eq!(EgressPolicy::Routable.allows(parsed), outside, "{address}");
        }
        let all = [EgressPolicy::Anywhere, EgressPolicy::Routable, EgressPolicy::Outside, EgressPolicy::Public];
        assert_eq!(all.map(EgressPolicy::allows_own_addresses), [true, true, false, false]);
    }
}
