//! The fields of certificates and revocation lists (RFC 5280) that rustls does not show.

use aws_lc_rs::digest;
use der::asn1::{AnyRef, GeneralizedTime, ObjectIdentifier, UtcTime};
use der::{Decode, Reader, SliceReader};
use rustls::pki_types::{SignatureVerificationAlgorithm, UnixTime};

const BOOLEAN: u8 = 0x01;
const INTEGER: u8 = 0x02;
const SEQUENCE: u8 = 0x30;
/// The tags `[0]` and `[3]` of optional fields.
const FIELD_0: u8 = 0xa0;
const FIELD_3: u8 = 0xa3;
const DNS_NAME: u8 = 0x82;
const IP_ADDRESS: u8 = 0x87;

const COMMON_NAME: &str = "2.5.4.3";
const KEY_USAGE: &str = "2.5.29.15";
const ALTERNATIVE_NAMES: &str = "2.5.29.17";
const BASIC_CONSTRAINTS: &str = "2.5.29.19";
const NAME_CONSTRAINTS: &str = "2.5.29.30";
/// The distribution points of revocation lists, and the four extensions about policies. libpq ignores them too.
const IGNORED: [&str; 5] = ["2.5.29.31", "2.5.29.32", "2.5.29.33", "2.5.29.36", "2.5.29.54"];
const PURPOSES: &str = "2.5.29.37";
const SERVER_PURPOSE: &str = "1.3.6.1.5.5.7.3.1";
const RSA_PSS: &str = "1.2.840.113549.1.1.10";
/// RSA with MD5 and SHA-1, and ECDSA with SHA-1.
const WEAK_SIGNATURES: [&str; 3] = ["1.2.840.113549.1.1.4", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1"];
/// The bit `keyCertSign` of the key usage.
const SIGNS_CERTIFICATES: u8 = 0x04;

/// A value in DER.
#[derive(Clone, Copy)]
struct Value<'d> {
    tag: u8,
    content: &'d [u8],
    whole: &'d [u8],
}

/// What an authority has signed.
pub(super) struct Signed<'d> {
    pub(super) content: &'d [u8],
    pub(super) signature: &'d [u8],
    algorithm: Value<'d>,
}

struct Extension<'d> {
    id: String,
    is_critical: bool,
    content: &'d [u8],
}

pub(super) struct Certificate<'d> {
    pub(super) der: &'d [u8],
    pub(super) signed: Signed<'d>,
    is_version_1: bool,
    pub(super) serial: &'d [u8],
    pub(super) issuer: &'d [u8],
    pub(super) subject: &'d [u8],
    pub(super) public_key: &'d [u8],
    validity: Vec<Value<'d>>,
    extensions: Vec<Extension<'d>>,
}

pub(super) struct RevocationList<'d> {
    pub(super) signed: Signed<'d>,
    pub(super) issuer: &'d [u8],
    pub(super) serials: Vec<&'d [u8]>,
    from: u64,
    until: Option<u64>,
}

impl<'d> Certificate<'d> {
    pub(super) fn parse(der: &'d [u8]) -> Option<Self> {
        let (signed, fields) = Signed::parse(der)?;
        let is_version_1 = fields.first()?.tag != FIELD_0;
        let [serial, _, issuer, validity, subject, key, rest @ ..] =
            fields.get(usize::from(!is_version_1)..)?
        else {
            return None;
        };
        Some(Self {
            der,
            signed,
            is_version_1,
            serial: serial.content,
            issuer: issuer.content,
            subject: subject.content,
            public_key: key.whole,
            validity: values(validity.content)?,
            extensions: extensions(rest, FIELD_3)?,
        })
    }

    pub(super) fn is_valid_at(&self, now: UnixTime) -> bool {
        let seconds = |at: usize| self.validity.get(at)?.seconds();
        seconds(0).zip(seconds(1)).is_some_and(|(from, until)| (from..=until).contains(&now.as_secs()))
    }

    pub(super) fn is_authority(&self) -> bool {
        self.constraints().first().is_some_and(|flag| flag.is_true())
    }

    /// Returns whether webpki takes it for the certificate of a server.
    pub(super) fn is_ordinary(&self) -> bool {
        !self.is_version_1 && !self.is_authority()
    }

    pub(super) fn is_self_issued(&self) -> bool {
        self.subject == self.issuer
    }

    /// Returns whether libpq takes it for a root although it has no basic constraints.
    pub(super) fn is_legacy_root(&self) -> bool {
        self.is_self_issued()
            && self.extension(BASIC_CONSTRAINTS).is_none()
            && (self.is_version_1 || self.extension(KEY_USAGE).is_some())
    }

    pub(super) fn has_name_constraints(&self) -> bool {
        self.extension(NAME_CONSTRAINTS).is_some()
    }

    pub(super) fn has_signed(
        &self,
        algorithms: &[&dyn SignatureVerificationAlgorithm],
        content: &[u8],
        signature: &[u8],
    ) -> bool {
        webpki::RawPublicKeyEntity::try_from(&self.public_key.into()).is_ok_and(|key| {
            algorithms.iter().any(|algorithm| key.verify_signature(*algorithm, content, signature).is_ok())
        })
    }

    /// Returns whether this authority may sign a certificate, with so many others between itself and the server.
    pub(super) fn may_issue(&self, between: usize) -> bool {
        let allows = |limit: &Value| u32::from_der(limit.whole).is_ok_and(|limit| between <= limit as usize);
        let signs = |usage: &[u8]| matches!(usage, [_, _, _, bits, ..] if bits & SIGNS_CERTIFICATES != 0);
        self.constraints().get(1).is_none_or(allows) && self.extension(KEY_USAGE).is_none_or(signs)
    }

    /// Returns whether its purposes allow it in the chain of a server.
    pub(super) fn may_serve(&self) -> bool {
        let is_server = |purpose: &Value| purpose.id().as_deref() == Some(SERVER_PURPOSE);
        self.extension(PURPOSES).is_none_or(|purposes| items(purposes).iter().flatten().any(is_server))
    }

    pub(super) fn unknown_critical_extension(&self) -> Option<&str> {
        let checked = [KEY_USAGE, ALTERNATIVE_NAMES, BASIC_CONSTRAINTS, NAME_CONSTRAINTS, PURPOSES];
        let critical = self.extensions.iter().filter(|extension| extension.is_critical);
        critical.map(|extension| &*extension.id).find(|id| !checked.contains(id) && !IGNORED.contains(id))
    }

    /// Returns the DNS names and the IP addresses; `None` if they are malformed.
    pub(super) fn alternative_names(&self) -> Option<(Vec<&'d [u8]>, Vec<&'d [u8]>)> {
        let names = self.extension(ALTERNATIVE_NAMES).map_or(Some(Vec::new()), items)?;
        let tagged = |tag| names.iter().filter(|name| name.tag == tag).map(|name| name.content).collect();
        Some((tagged(DNS_NAME), tagged(IP_ADDRESS)))
    }

    pub(super) fn common_name(&self) -> Option<&'d [u8]> {
        let attributes = values(self.subject)?.into_iter().filter_map(|set| values(set.content)).flatten();
        attributes.filter_map(|attribute| values(attribute.content)).find_map(|pair| match pair[..] {
            [id, name] if id.id()? == COMMON_NAME => Some(name.content),
            _ => None,
        })
    }

    /// Returns `tls-server-end-point` of RFC 5929: its digest by the hash of its signature, with SHA-256 for MD5 and SHA-1.
    pub(super) fn end_point_hash(&self) -> Option<Vec<u8>> {
        let algorithm = values(self.signed.algorithm.content)?;
        let mut id = algorithm.first()?.id()?;
        if id == RSA_PSS {
            let parameters = values(algorithm.get(1)?.content)?;
            id = items(parameters.iter().find(|field| field.tag == FIELD_0)?.content)?.first()?.id()?;
        }
        // Each line has the signatures by RSA and by ECDSA, and the hash alone.
        let hash = match &*id {
            id if WEAK_SIGNATURES.contains(&id) => &digest::SHA256,
            "1.2.840.113549.1.1.14" | "1.2.840.10045.4.3.1" | "2.16.840.1.101.3.4.2.4" => &digest::SHA224,
            "1.2.840.113549.1.1.11" | "1.2.840.10045.4.3.2" | "2.16.840.1.101.3.4.2.1" => &digest::SHA256,
            "1.2.840.113549.1.1.12" | "1.2.840.10045.4.3.3" | "2.16.840.1.101.3.4.2.2" => &digest::SHA384,
            "1.2.840.113549.1.1.13" | "1.2.840.10045.4.3.4" | "2.16.840.1.101.3.4.2.3" => &digest::SHA512,
            _ => return None,
        };
        Some(digest::digest(hash, self.der).as_ref().to_vec())
    }

    fn constraints(&self) -> Vec<Value<'d>> {
        self.extension(BASIC_CONSTRAINTS).and_then(items).unwrap_or_default()
    }

    fn extension(&self, id: &str) -> Option<&'d [u8]> {
        self.extensions.iter().find(|extension| extension.id == id).map(|extension| extension.content)
    }
}

impl<'d> RevocationList<'d> {
    /// Refuses lists with a critical extension, which marks those that cover only some certificates.
    pub(super) fn parse(der: &'d [u8]) -> Option<Self> {
        let (signed, fields) = Signed::parse(der)?;
        let [_, issuer, from, rest @ ..] = fields.get(usize::from(fields.first()?.tag == INTEGER)..)? else {
            return None;
        };
        let until = match rest.first().filter(|field| ![SEQUENCE, FIELD_0].contains(&field.tag)) {
            Some(time) => Some(time.seconds()?),
            None => None,
        };
        let entries = rest.iter().find(|field| field.tag == SEQUENCE).map_or(&[][..], |field| field.content);
        let serials = values(entries)?.into_iter().map(|entry| Some(values(entry.content)?.first()?.content));
        let list = Self {
            signed,
            issuer: issuer.content,
            serials: serials.collect::<Option<_>>()?,
            from: from.seconds()?,
            until,
        };
        extensions(rest, FIELD_0)?.iter().all(|extension| !extension.is_critical).then_some(list)
    }

    pub(super) fn is_valid_at(&self, now: UnixTime) -> bool {
        (self.from..=self.until.unwrap_or(u64::MAX)).contains(&now.as_secs())
    }
}

impl<'d> Signed<'d> {
    pub(super) fn uses_one_of(&self, algorithms: &[&dyn SignatureVerificationAlgorithm]) -> bool {
        algorithms.iter().any(|algorithm| *algorithm.signature_alg_id() == *self.algorithm.content)
    }

    /// Also returns the signed fields.
    fn parse(der: &'d [u8]) -> Option<(Self, Vec<Value<'d>>)> {
        let [content, algorithm, signature] = items(der)?[..] else { return None };
        let signed =
            Self { content: content.whole, signature: signature.content.strip_prefix(&[0])?, algorithm };
        Some((signed, values(content.content)?))
    }
}

impl Value<'_> {
    fn is_true(self) -> bool {
        self.tag == BOOLEAN && self.content.iter().any(|byte| *byte != 0)
    }

    fn id(self) -> Option<String> {
        ObjectIdentifier::from_der(self.whole).ok().map(|id| id.to_string())
    }

    fn seconds(self) -> Option<u64> {
        let short = UtcTime::from_der(self.whole).map(|time| time.to_unix_duration());
        let time =
            short.or_else(|_| GeneralizedTime::from_der(self.whole).map(|time| time.to_unix_duration()));
        time.ok().map(|time| time.as_secs())
    }
}

/// Splits values that follow each other.
fn values(der: &[u8]) -> Option<Vec<Value<'_>>> {
    let (mut reader, mut all) = (SliceReader::new(der).ok()?, Vec::new());
    while !reader.is_finished() {
        let whole = reader.tlv_bytes().ok()?;
        all.push(Value { tag: *whole.first()?, content: AnyRef::from_der(whole).ok()?.value(), whole });
    }
    Some(all)
}

/// Returns the items of a single sequence.
fn items(der: &[u8]) -> Option<Vec<Value<'_>>> {
    let [Value { tag: SEQUENCE, content, .. }] = values(der)?[..] else { return None };
    values(content)
}

/// Reads the extensions in the field with this tag, if there is one.
fn extensions<'d>(fields: &[Value<'d>], tag: u8) -> Option<Vec<Extension<'d>>> {
    let Some(field) = fields.iter().find(|field| field.tag == tag) else { return Some(Vec::new()) };
    let extension = |extension: Value<'d>| {
        let parts = values(extension.content)?;
        // An identifier that `der` cannot print is none of those above.
        let id = parts.first()?.id().unwrap_or_default();
        Some(Extension { id, is_critical: parts.get(1)?.is_true(), content: parts.last()?.content })
    };
    items(field.content)?.into_iter().map(extension).collect()
}
