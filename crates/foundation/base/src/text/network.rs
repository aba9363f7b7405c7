//! IP networks as written in settings, and addresses as written by proxies and gateways.

use ipnet::{IpNet, ipv4_mask_to_prefix};
use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    str::FromStr,
};

/// Network in CIDR notation; a single address is a network with a full-length prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network(IpNet);

impl Network {
    /// Creates a network, for constants.
    ///
    /// # Panics
    /// If the prefix is longer than the address.
    pub const fn new(address: IpAddr, prefix: u8) -> Self {
        Self(IpNet::new_assert(address, prefix))
    }

    /// Whether the network contains all addresses of its family.
    pub fn is_everything(&self) -> bool {
        self.0.prefix_len() == 0
    }

    /// Whether the network contains `address`. IPv4 addresses in IPv6 notation count as IPv4.
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }
}

impl FromStr for Network {
    type Err = String;

    /// Accepts common notations: spaces, brackets, netmasks, and addresses with bits beyond the prefix.
    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let wrong = |why: &str| format!("must be an address or a network like 10.0.0.0/8, not `{text}`{why}");
        let (written, prefix) = match text.split_once('/') {
            Some((address, prefix)) => (address.trim(), Some(prefix.trim())),
            None => (text, None),
        };
        let bare = written.strip_prefix('[').and_then(|address| address.strip_suffix(']')).unwrap_or(written);
        let address: IpAddr = bare.parse().map_err(|_| wrong(cause(written)))?;
        let longest: u8 = if address.is_ipv4() { 32 } else { 128 };
        let prefix = match prefix {
            None => longest,
            Some(prefix) => match prefix.parse::<Ipv4Addr>() {
                Ok(mask) if address.is_ipv4() => of_netmask(mask).ok_or_else(|| wrong(": this is no netmask"))?,
                _ => {
                    let fits = prefix.parse().ok().filter(|prefix| *prefix <= longest);
                    fits.ok_or_else(|| wrong(&format!(": after the slash belongs a number up to {longest}")))?
                }
            },
        };
        // IPv4 in IPv6 notation is converted, because client addresses are compared as IPv4.
        let canonical = address.to_canonical();
        let prefix = if canonical == address { Some(prefix) } else { prefix.checked_sub(96) };
        let network = prefix.and_then(|prefix| IpNet::new(canonical, prefix).ok());
        network.map(Self).ok_or_else(|| wrong(": write this network as IPv4"))
    }
}

/// Returns the prefix length of a netmask. `0.0.0.0` is rejected, because as a wildcard mask it means one address.
fn of_netmask(mask: Ipv4Addr) -> Option<u8> {
    ipv4_mask_to_prefix(mask).ok().filter(|prefix| *prefix > 0)
}

/// Returns the reason why a text is not an address, if it can be determined.
fn cause(text: &str) -> &'static str {
    let numbers = |text: &str| text.split('.').all(|part| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit()));
    if text.is_empty() {
        ": the address is missing"
    } else if text.parse::<SocketAddr>().is_ok() {
        ": leave out the port"
    } else if text.contains('*') {
        ": write a network instead of `*`"
    } else if text.split_once('-').is_some_and(|(first, last)| numbers(first) && numbers(last)) {
        ": write a range as networks"
    } else if numbers(text) {
        ": an IPv4 address has four numbers up to 255, without leading zeros"
    } else if !text.contains(':') || text.ends_with(':') {
        ": names are not looked up"
    } else {
        ""
    }
}

/// Parses one address in each form that proxies and gateways use: with and without port and brackets. Returns an
/// IPv4-mapped address (RFC 4291 §2.5.5.2) as IPv4. An obfuscated port (RFC 7239 §6.3) counts as none.
pub fn endpoint(text: &str) -> Option<(IpAddr, Option<u16>)> {
    // The rest of a list must not pass for a zone or an obfuscated port.
    if text.contains([',', ' ']) {
        return None;
    }
    let (ip, port) = match text.strip_prefix('[').map(|inside| inside.split_once(']')) {
        Some(bracketed) => {
            let (ip, after) = bracketed?;
            (without_zone(ip)?, if after.is_empty() { "" } else { after.strip_prefix(':')? })
        }
        None => match (without_zone(text), text.rsplit_once(':')) {
            // Without brackets, digits after an IPv6 address are read as part of the address if possible, not as a
            // port.
            (Some(ip), _) => (ip, ""),
            (None, Some((ip, port))) => (without_zone(ip)?, port),
            (None, None) => return None,
        },
    };
    let port = match port {
        "" => None,
        hidden if hidden.starts_with('_') => None,
        port => Some(port.parse().ok()?),
    };
    Some((ip.to_canonical(), port))
}

/// Parses an address and drops the zone of a link-local one (RFC 4007 §11).
fn without_zone(text: &str) -> Option<IpAddr> {
    match text.split_once('%') {
        Some((address, _)) => address.parse::<Ipv6Addr>().ok().map(IpAddr::V6),
        None => text.parse().ok(),
    }
}

/// Returns the address that represents a client: an IPv4 address, or the /64 network of an IPv6 address, because one
/// owner can use many addresses of such a network.
pub fn owner_of(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => std::net::Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn networks() {
        for (network, address, inside) in [
            ("10.0.0.0/8", "10.255.0.1", true),
            ("10.0.0.0/8", "11.0.0.1", false),
            ("10.0.0.0/8", "::ffff:10.1.1.1", true),
            ("0.0.0.0/0", "8.8.8.8", true),
            ("0.0.0.0/0", "::1", false),
            ("192.0.2.7", "192.0.2.7", true),
            ("192.0.2.7", "192.0.2.6", false),
            ("2001:db8::/32", "2001:db8:1::", true),
            ("2001:db8::/32", "2001:db9::", false),
            ("::/0", "::1", true),
        ] {
            let network: Network = network.parse().unwrap();
            assert_eq!(network.contains(address.parse().unwrap()), inside, "{network:?} {address}");
        }
        for text in ["", "10.0.0.0/33", "10.0.0/8", "::/129", "10.0.0.0/", "10.0.0.0/-1", "host"] {
            assert!(text.parse::<Network>().is_err(), "{text}");
        }
    }

    #[test]
    fn networks_as_people_write_them() {
        for (written, meant) in [
            (" 10.0.0.0/8 ", "10.0.0.0/8"),
            ("10.0.0.0 / 8", "10.0.0.0/8"),
            ("10.0.0.0/255.0.0.0", "10.0.0.0/8"),
            ("192.0.2.7/255.255.255.255", "192.0.2.7"),
            ("[2001:db8::1]", "2001:db8::1"),
            ("[2001:db8::]/32", "2001:db8::/32"),
            ("::ffff:192.0.2.7", "192.0.2.7"),
            ("::ffff:10.0.0.0/104", "10.0.0.0/8"),
        ] {
            assert_eq!(written.parse::<Network>(), meant.parse::<Network>(), "{written}");
        }
        let in_it: Network = "10.1.2.3/8".parse().unwrap();
        assert!(in_it.contains("10.9.9.9".parse().unwrap()) && !in_it.contains("11.1.2.3".parse().unwrap()));
        for (written, cause) in [
            ("10.0.0.1:8080", "port"),
            ("[::1]:8080", "port"),
            ("10.0.0.*", "instead of `*`"),
            ("10.0.0.1-10.0.0.9", "range"),
            ("10.0.0/8", "four numbers"),
            ("010.0.0.1", "leading zeros"),
            ("proxy.example.com", "names are not looked up"),
            ("http://10.0.0.1", "names are not looked up"),
            ("/8", "missing"),
            ("10.0.0.0/33", "up to 32"),
            ("::/129", "up to 128"),
            ("10.0.0.0/0.0.0.255", "netmask"),
            ("::ffff:10.0.0.1/24", "IPv4"),
        ] {
            let told = written.parse::<Network>().unwrap_err();
            assert!(told.contains(cause), "{written}: {told}");
        }
    }
}
