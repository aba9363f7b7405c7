//! Address of the client: `IPv4` and `IPv6`.
//!
//! | topic                                  | here                  |
//! |----------------------------------------|-----------------------|
//! | `requestDnsName`                       | `AddressRange::named` |
//! | one meaning for all spellings          | `address`, `Range`    |
//! | `requestIp`, or the session's address  | [`AddressRange`]      |
//! | `ipRange`, flattened into pairs        | `flattened`           |
//! | a single end is a range of one address | `AddressRange::parse` |

use super::{ConditionInput, Outcome};
use crate::{
    error::Error,
    fault::Fault,
    logic,
    members::Members,
    subject::within_limit,
    trace::{Comparison, Observer},
};
use quorate_base::text::network;
use serde_json::{Map, Value, json};
use std::net::IpAddr;

/// Key in the environment with the address of the client.
pub const REQUEST_IP: &str = "requestIp";
/// Key in the environment with the host names of the client.
const REQUEST_DNS_NAME: &str = "requestDnsName";

/// Parses an address in a request. A port is ignored, and an IPv4-mapped address is IPv4.
pub(super) fn address(text: &str) -> Option<IpAddr> {
    network::endpoint(text.trim()).map(|(address, _)| address)
}

/// Inclusive range of addresses in a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Range(pub IpAddr, pub IpAddr);

impl Range {
    /// Whether the range contains `address`. It contains IPv4 addresses only if one of its ends is IPv4 or IPv4-mapped,
    /// so that a range of all IPv6 addresses does not.
    pub(super) fn contains(self, address: IpAddr) -> bool {
        let is_v4 = |address: IpAddr| address.to_canonical().is_ipv4();
        let v6 = |address: IpAddr| match address {
            IpAddr::V4(address) => address.to_ipv6_mapped(),
            IpAddr::V6(address) => address,
        };
        let Self(start, end) = self;
        (is_v4(start) || is_v4(end) || !is_v4(address)) && (v6(start)..=v6(end)).contains(&v6(address))
    }
}

/// Address family of a condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Family {
    V4,
    V6,
}

impl Family {
    fn read(self, text: &str) -> Option<IpAddr> {
        match self {
            Self::V4 => text.trim().parse().ok().map(IpAddr::V4),
            Self::V6 => text.trim().parse().ok().map(IpAddr::V6),
        }
    }
}

/// `IPv4` or `IPv6`: the request comes from one of these address ranges or host names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressRange {
    family: Family,
    /// As sent. If only one end is given, it is used for both.
    start_ip: Option<String>,
    end_ip: Option<String>,
    ip_range: Vec<String>,
    dns_name: Vec<String>,
    ranges: Vec<Range>,
}

impl AddressRange {
    pub(super) fn parse(members: &Members<'_>, family: Family) -> Result<Self, Error> {
        members.only(&[&["type", "startIp", "endIp", "ipRange", "dnsName"]])?;
        let text = |member| Ok::<_, Error>(members.text(member)?.filter(|text| !text.is_empty()).map(str::to_owned));
        let texts = |member| Ok::<_, Error>(members.texts(member)?.unwrap_or_default());
        let (start_ip, end_ip) = (text("startIp")?, text("endIp")?);
        let (ip_range, dns_name) = (flattened(members)?, texts("dnsName")?);
        within_limit("ipRange", ip_range.len())?;
        within_limit("dnsName", dns_name.len())?;
        if start_ip.is_none() && end_ip.is_none() && ip_range.is_empty() && dns_name.is_empty() {
            return Err(Error::AddressMissing);
        }
        let read = |text: &str, property| family.read(text).ok_or_else(|| Error::invalid_property(text, property));
        let mut ranges = Vec::new();
        if let (Some(start), Some(end)) = (start_ip.as_ref().or(end_ip.as_ref()), end_ip.as_ref().or(start_ip.as_ref()))
        {
            let (start, end) = (read(start, "startIp")?, read(end, "endIp")?);
            if start > end {
                return Err(Error::AddressesReversed);
            }
            ranges.push(Range(start, end));
        }
        let flat = ip_range.iter().map(|ip| read(ip, "ipRange")).collect::<Result<Vec<_>, _>>()?;
        ranges.extend(flat.chunks_exact(2).filter_map(|pair| Some(Range(*pair.first()?, *pair.last()?))));
        for name in &dns_name {
            let rest = if name == "*" { "" } else { name.strip_prefix("*.").unwrap_or(name) };
            if name.trim().is_empty() || rest.contains('*') {
                return Err(Error::invalid_property(name, "dnsName"));
            }
        }
        Ok(Self { family, start_ip, end_ip, ip_range, dns_name, ranges })
    }

    pub(super) fn kind(&self) -> &'static str {
        match self.family {
            Family::V4 => "IPv4",
            Family::V6 => "IPv6",
        }
    }

    pub(super) fn members(&self) -> Value {
        let mut members = Map::new();
        members.extend(self.start_ip.as_ref().map(|ip| ("startIp".to_owned(), json!(ip))));
        members.extend(self.end_ip.as_ref().map(|ip| ("endIp".to_owned(), json!(ip))));
        members.insert("ipRange".to_owned(), json!(self.ip_range));
        members.insert("dnsName".to_owned(), json!(self.dns_name));
        Value::Object(members)
    }

    pub(super) fn evaluate(&self, scene: &ConditionInput<'_>, observer: &mut impl Observer) -> Result<Outcome, Fault> {
        let by_name = self.by_name(scene, observer);
        let by_address = std::iter::once_with(|| self.by_address(scene, observer));
        logic::any(std::iter::once(by_name).chain(by_address)).map(Outcome::plain)
    }

    fn by_name(&self, scene: &ConditionInput<'_>, observer: &mut impl Observer) -> Result<bool, Fault> {
        let Some(names) = scene.circumstances.values(REQUEST_DNS_NAME).filter(|_| !self.dns_name.is_empty()) else {
            return Ok(false);
        };
        observer.compared(|| Comparison::new("environment.requestDnsName", json!(self.dns_name), json!(names)));
        logic::any(names.iter().map(|sent| match host_name(sent) {
            Some(name) => Ok(self.named(name)),
            None => Err(Fault::environment(REQUEST_DNS_NAME, sent)),
        }))
    }

    fn by_address(&self, scene: &ConditionInput<'_>, observer: &mut impl Observer) -> Result<bool, Fault> {
        let address = match scene.circumstances.values(REQUEST_IP) {
            _ if self.ranges.is_empty() => return Ok(false),
            None => scene.subject.session.as_ref().and_then(|session| session.address),
            // The key hides the address of the session.
            Some([]) => return Err(Fault::environment(REQUEST_IP, "")),
            Some(_) => scene.circumstances.single(REQUEST_IP, address)?,
        };
        observer.compared(|| {
            let wanted: Value = self.ranges.iter().map(|Range(start, end)| format!("{start}-{end}")).collect();
            Comparison::new("address", wanted, address.map(|address| address.to_string()))
        });
        Ok(address.is_some_and(|address| self.ranges.iter().any(|range| range.contains(address))))
    }

    fn named(&self, name: &str) -> bool {
        let mut patterns = self.dns_name.iter().map(|pattern| pattern.strip_suffix('.').unwrap_or(pattern));
        patterns.any(|pattern| match pattern.strip_prefix('*') {
            Some(suffix) => {
                let from = name.len().checked_sub(suffix.len());
                from.and_then(|from| name.get(from..)).is_some_and(|end| end.eq_ignore_ascii_case(suffix))
            }
            None => pattern.eq_ignore_ascii_case(name),
        })
    }
}

/// Parses a host name in a request, and drops the final dot of an absolute name (RFC 1034 §3.1). A reverse lookup that
/// finds no name returns the address, so an address is accepted too.
fn host_name(text: &str) -> Option<&str> {
    let text = text.trim();
    let name = text.strip_suffix('.').unwrap_or(text);
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
    };
    (name.split('.').all(is_label) || name.parse::<IpAddr>().is_ok()).then_some(name)
}

/// Returns `ipRange` as stored: `a-b` becomes two elements. Duplicates are kept, because elements form pairs.
fn flattened(members: &Members<'_>) -> Result<Vec<String>, Error> {
    members.texts("ipRange")?; // all of them strings
    let sent = members.values("ipRange")?.unwrap_or_default().iter().filter_map(Value::as_str);
    Ok(sent.flat_map(|range| range.split('-')).map(|ip| ip.trim().to_owned()).collect())
}
