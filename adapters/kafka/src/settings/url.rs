//! The URL of a bus or a source. Errors quote no part of it that may be a misplaced secret.

use percent_encoding::percent_decode_str;

use super::property::{Property, is_known, may_be_quoted};

pub(crate) const DEFAULT_TOPIC: &str = "hollowcast";

/// The parts of a URL.
pub(super) struct Url {
    /// Empty if the file names them.
    pub(super) brokers: String,
    pub(super) topic: String,
    /// The path of a `client.properties`.
    pub(super) file: Option<String>,
    pub(super) properties: Vec<Property>,
}

impl Url {
    pub(super) fn parse(url: &str) -> Result<Self, String> {
        let rest = url.strip_prefix("kafka://").ok_or("it does not begin with kafka://")?;
        let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
        // The part before the @ may be a password, which no error may show.
        if query.contains('@') {
            return Err(
                "it has @ after ?; write ? as %3F in a password, and @ as %40 in a property".to_owned()
            );
        }
        let (login, place) =
            place.rsplit_once('@').map_or((None, place), |(login, place)| (Some(login), place));
        let (brokers, topic) = place.split_once('/').unwrap_or((place, ""));
        let mut properties = Vec::new();
        for (name, value) in ["sasl.username", "sasl.password"]
            .into_iter()
            .zip(login.iter().flat_map(|login| login.splitn(2, ':')))
        {
            properties.push(Property::new(name, decoded(value)?));
        }
        properties.extend(parse_query(query)?);
        let file = properties.extract_if(.., |it| it.name == "properties").last().map(|it| it.value);
        if !brokers.is_empty() || file.is_none() {
            check_brokers(brokers)?;
        }
        Ok(Self { brokers: brokers.to_owned(), topic: topic_name(topic)?, file, properties })
    }
}

fn parse_query(query: &str) -> Result<Vec<Property>, String> {
    let mut properties = Vec::<Property>::new();
    for (number, pair) in (1..).zip(query.split('&').filter(|pair| !pair.is_empty())) {
        let (name, value) = pair.split_once('=').map_or((pair, None), |(name, value)| (name, Some(value)));
        let name = decoded(name)?;
        // After a secret, an unknown name may be the rest of that secret.
        let is_typo = value.is_some() && may_be_quoted(&name) && !properties.iter().any(Property::is_secret);
        let (label, hint) = match is_typo || is_known(&name) {
            true => (format!("`{name}`"), ""),
            false => (format!("parameter {number} of the URL"), "; write & in a value as %26"),
        };
        let value = value.ok_or_else(|| format!("{label} has no value{hint}"))?;
        if name != "properties" && !is_known(&name) {
            return Err(format!("{label} is an unknown property{hint}"));
        }
        properties.push(Property::new(&name, decoded(value)?));
    }
    Ok(properties)
}

pub(super) fn check_brokers(brokers: &str) -> Result<(), String> {
    match brokers.split(',').position(|broker| !is_broker(broker)) {
        Some(at) => Err(format!("broker {} is not HOST or HOST:PORT", at + 1)),
        None => Ok(()),
    }
}

fn is_broker(broker: &str) -> bool {
    let (host, port) = match broker.rsplit_once(':') {
        // An IPv6 address without a port
        Some(_) if broker.ends_with(']') => (broker, None),
        Some((host, port)) => (host, Some(port)),
        None => (broker, None),
    };
    let is_ipv6 = host.starts_with('[') && host.ends_with(']');
    !host.is_empty()
        && !host.contains(['&', ';', '=', '#', '@'])
        && (is_ipv6 || !host.contains(':'))
        && port.is_none_or(|port| port.parse::<u16>().is_ok())
}

pub(crate) fn topic_name(name: &str) -> Result<String, String> {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    match name {
        "" => Ok(DEFAULT_TOPIC.to_owned()),
        "." | ".." => Err(format!("a topic cannot be named {name:?}")),
        name if name.len() <= 249 && name.bytes().all(is_valid) => Ok(name.to_owned()),
        _ => Err("the topic is not up to 249 letters, digits, dots, - and _".to_owned()),
    }
}

fn decoded(text: &str) -> Result<String, String> {
    let decoded = percent_decode_str(text).decode_utf8();
    Ok(decoded.map_err(|_| "the bytes after a % are not UTF-8".to_owned())?.into_owned())
}
