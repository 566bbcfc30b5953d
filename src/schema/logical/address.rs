//! Reads, spells and orders IP addresses and networks.
//!
//! An address is a number of 128 bits, in which IPv4 is `::ffff:a.b.c.d`.

use std::fmt::Write as _;
use std::net::{IpAddr, Ipv6Addr};

use arrayvec::{ArrayString, ArrayVec};

use super::{Logical, LogicalError};

/// The address `0.0.0.0`.
const IPV4: u128 = 0xffff << 32;

/// Begins the sort key of a text that is no address. A writer that does not know the label can store one.
const NO_ADDRESS: u8 = 5;

/// Has room for eight groups and a prefix length.
type Spelling = ArrayString<43>;

/// Returns the number of an address.
#[must_use]
#[inline]
pub(crate) fn of(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => IPV4 | u128::from(address.to_bits()),
        IpAddr::V6(address) => address.to_bits(),
    }
}

/// Returns bytes that are in the order of the addresses, and short for IPv4.
#[must_use]
#[inline]
pub(crate) fn key(address: u128) -> ArrayVec<u8, 17> {
    let (is_ipv4, mut bytes) = (address >> 32 == IPV4 >> 32, [0; 17]);
    bytes[0] = if is_ipv4 { 3 } else { 2 + 2 * u8::from(address > IPV4) };
    bytes[1..].copy_from_slice(&(if is_ipv4 { address << 96 } else { address }).to_be_bytes());
    let mut key = ArrayVec::from(bytes);
    key.truncate(if is_ipv4 { 5 } else { 17 });
    key
}

/// Reads an address, also as a network of one address or as an integer. Integers below 2³² are IPv4.
#[must_use]
pub fn parse_ip(text: &str) -> Option<u128> {
    match integer(text.trim_ascii()) {
        Some(number) => Some(if number >> 32 == 0 { IPV4 | number } else { number }),
        None => parse_network(text).and_then(|(first, last)| (first == last).then_some(first)),
    }
}

/// Reads a network, and returns its first and last address. Without a prefix length, it has one address.
#[must_use]
pub fn parse_network(text: &str) -> Option<(u128, u128)> {
    let (address, hosts) = with_hosts(text)?;
    (address & hosts == 0).then_some((address, address | hosts))
}

/// Reads `ADDRESS` or `ADDRESS/LENGTH`. Returns the address, and the mask of the bits after the prefix.
fn with_hosts(text: &str) -> Option<(u128, u128)> {
    let text = text.trim_ascii();
    let (address, length) = text.split_once('/').map_or((text, None), |(left, right)| (left, Some(right)));
    let address = match address.strip_prefix('[') {
        Some(open) => IpAddr::V6(open.strip_suffix(']')?.parse().ok()?),
        None => address.parse().ok()?,
    };
    let bits = if address.is_ipv4() { 32 } else { 128 };
    let host_bits = u128::checked_sub(bits, length.map_or(Some(bits), integer)?)?;
    Some((of(address), u128::MAX.checked_shr(128 - host_bits as u32).unwrap_or(0)))
}

/// Reads decimal digits. Leading zeros are refused, because some programs take them for octal.
fn integer(text: &str) -> Option<u128> {
    if matches!(text.as_bytes(), [b'0'] | [b'1'..=b'9', ..]) { text.parse().ok() } else { None }
}

/// Spells an address as RFC 5952 says, and IPv4 with dots. With the mask of its hosts, it is a network.
fn spell(address: u128, hosts: Option<u128>) -> Spelling {
    let (address, mut out) = (Ipv6Addr::from_bits(address).to_canonical(), Spelling::new());
    let bits = if address.is_ipv4() { 32 } else { 128 };
    let written = match hosts {
        Some(hosts) => write!(out, "{address}/{}", bits - hosts.count_ones()),
        None => write!(out, "{address}"),
    };
    written.expect("a spelling has room for any network");
    out
}

impl Logical {
    /// Returns the spelling of an address or a network.
    pub(super) fn address(&self, text: &str) -> Result<Spelling, LogicalError> {
        let spelling = match self {
            Self::Ip => parse_ip(text).map(|address| spell(address, None)),
            _ => parse_network(text).map(|(first, last)| spell(first, Some(first ^ last))),
        };
        spelling.ok_or_else(|| self.no_address(text))
    }

    /// Returns the sort key of an address or a network. Of two networks that begin together, the wider one is first.
    pub(super) fn address_key(&self, stored: &[u8]) -> Vec<u8> {
        let key = str::from_utf8(stored).ok().and_then(|text| match self {
            Self::Ip => parse_ip(text).map(|address| key(address).to_vec()),
            _ => parse_network(text)
                .map(|(first, last)| [&key(first)[..], &[(first ^ last).leading_zeros() as u8]].concat()),
        });
        key.unwrap_or_else(|| [&[NO_ADDRESS], stored].concat())
    }

    /// Returns the error about a text, with the remedy for a common mistake.
    #[cold]
    fn no_address(&self, text: &str) -> LogicalError {
        let is_padded = |part: &str| matches!(part.as_bytes(), [b'0', b'0'..=b'9', ..]);
        let remedy = match with_hosts(text) {
            Some((address, hosts)) if address & hosts != 0 => format!(
                "it has bits after the prefix; write the network {} or the address {}",
                spell(address & !hosts, Some(hosts)),
                spell(address, None)
            ),
            Some(_) => "correct it, or give the column the type network".to_owned(),
            None if text.contains(':') && text.contains('%') => {
                "remove the zone, which has a meaning only on one host".to_owned()
            }
            None if text.contains('.') && text.trim_ascii().split(['.', '/']).any(is_padded) => {
                "remove the leading zeros, which some programs take for octal".to_owned()
            }
            None => return self.misfit(text),
        };
        let mut error = self.misfit(text);
        error.found = format!("{}: {remedy}", error.found);
        error
    }
}

/// Methods of [`Logical`] that only Hollowcast's own crates use.
pub trait HostBits {
    /// Returns the network of a text that has host bits, such as `192.0.2.0/24` for `192.0.2.67/24`. `None` for other texts and labels.
    #[must_use]
    fn without_host_bits(&self, text: &str) -> Option<String>;
}

impl HostBits for Logical {
    fn without_host_bits(&self, text: &str) -> Option<String> {
        let (address, hosts) = (*self == Self::Network).then(|| with_hosts(text))??;
        (address & hosts != 0).then(|| spell(address & !hosts, Some(hosts)).to_string())
    }
}
