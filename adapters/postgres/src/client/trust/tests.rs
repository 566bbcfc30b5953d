//! Each chain is tried with each kind of server certificate. The verdicts follow RFC 5280 and libpq.

use der::asn1::{AnyRef, BitStringRef};
use der::{Decode, Encode, Tag};
use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, CustomExtension, DnType,
    ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer, KeyIdMethod, KeyPair, KeyUsagePurpose,
    NameConstraints, RevokedCertParams, SanType, SigningKey, date_time_ymd,
};
use rustls::pki_types::CertificateRevocationListDer;

use super::*;

const HOST: &str = "db.shop.test";

type Change = fn(&mut CertificateParams);
const SOUND: Change = |_| {};
const EXPIRED: Change = |it| it.not_after = date_time_ymd(2001, 1, 1);

/// A certificate with its key.
struct Holder {
    parameters: CertificateParams,
    key: KeyPair,
    der: CertificateDer<'static>,
}

impl Holder {
    /// Creates an authority, unless `change` says otherwise. Its name is also its serial number.
    fn new(name: &str, issuer: Option<&Self>, change: Change) -> Self {
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.serial_number = Some(name.as_bytes().to_vec().into());
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self { parameters, key: KeyPair::generate().unwrap(), der: Vec::new().into() }
            .reissued(issuer, change)
    }

    fn reissued(&self, issuer: Option<&Self>, change: Change) -> Self {
        let mut parameters = self.parameters.clone();
        change(&mut parameters);
        let der = parameters.signed_by(&self.key, &issuer.unwrap_or(self).issuer()).unwrap().into();
        Self { parameters, key: KeyPair::from_pem(&self.key.serialize_pem()).unwrap(), der }
    }

    /// rcgen writes only version 3, so this drops version and extensions, and signs the rest again.
    fn version_1(name: &str, issuer: Option<&Self>) -> Self {
        let holder = Self::new(name, issuer, SOUND);
        let [content, algorithm, _] = <[AnyRef; 3]>::from_der(&holder.der).unwrap();
        let [_, fields @ .., _] = content.decode_as::<[AnyRef; 8]>().unwrap();
        let content = encoded(&fields);
        let signature = issuer.unwrap_or(&holder).key.sign(&content).unwrap();
        let parts = [content, encoded(&algorithm), encoded(&BitStringRef::from_bytes(&signature).unwrap())];
        Self { der: encoded(&AnyRef::new(Tag::Sequence, &parts.concat()).unwrap()).into(), ..holder }
    }

    fn issuer(&self) -> Issuer<'_, &KeyPair> {
        Issuer::from_params(&self.parameters, &self.key)
    }

    fn revoke(&self, name: &str) -> CertificateRevocationListDer<'static> {
        let time = date_time_ymd(2001, 1, 1);
        let serial_number = name.as_bytes().to_vec().into();
        let list = CertificateRevocationListParams {
            this_update: time,
            next_update: date_time_ymd(4000, 1, 1),
            crl_number: 1.into(),
            issuing_distribution_point: None,
            revoked_certs: vec![RevokedCertParams {
                serial_number,
                revocation_time: time,
                reason_code: None,
                invalidity_date: None,
            }],
            key_identifier_method: KeyIdMethod::Sha256,
        };
        list.signed_by(&self.issuer()).unwrap().into()
    }

    /// Issues certificates with an alternative name, with only a common name, with `CA:TRUE`, and of version 1.
    fn servers(&self) -> [Self; 4] {
        let plain = Self::new(HOST, Some(self), |it| it.is_ca = IsCa::ExplicitNoCa);
        let named = plain.reissued(Some(self), |it| {
            it.subject_alt_names = vec![SanType::DnsName(HOST.try_into().unwrap())];
        });
        [named, plain, Self::new(HOST, Some(self), SOUND), Self::version_1(HOST, Some(self))]
    }
}

fn encoded(value: &impl Encode) -> Vec<u8> {
    value.encode_to_slice(&mut [0; 1024]).unwrap().to_vec()
}

fn critical(id: &[u64], content: &[u8]) -> Vec<CustomExtension> {
    let mut extension = CustomExtension::from_oid_content(id, content.to_vec());
    extension.set_criticality(true);
    vec![extension]
}

fn trusting(roots: &[&Holder]) -> Trust {
    let roots = roots.iter().map(|root| root.der.clone()).collect();
    Trust {
        authorities: Some(Authorities { roots, revocations: Vec::new() }),
        host: Some(HOST.to_owned()),
        algorithms: rustls::crypto::aws_lc_rs::default_provider().signature_verification_algorithms,
    }
}

/// `verdict` is "accepted" or a part of the error.
#[track_caller]
fn expect(trust: &Trust, servers: &[Holder], sent: &[&Holder], verdict: &str) {
    let sent: Vec<_> = sent.iter().map(|link| link.der.clone()).collect();
    for (at, server) in servers.iter().enumerate() {
        let found = trust.check(&server.der, &sent, UnixTime::now());
        let found = found.map_or_else(|error| error.to_string(), |()| "accepted".to_owned());
        assert!(found.contains(verdict), "server {at}: expected `{verdict}`, found `{found}`");
    }
}

#[test]
fn the_limits_of_each_authority_count_wherever_it_comes_from() {
    let cases: [(Change, &str); 10] = [
        (SOUND, "accepted"),
        (|it| it.is_ca = IsCa::Ca(BasicConstraints::Constrained(1)), "accepted"),
        // `policyConstraints=inhibitPolicyMapping:0`
        (|it| it.custom_extensions = critical(&[2, 5, 29, 36], &[0x30, 3, 0x81, 1, 0]), "accepted"),
        (|it| it.custom_extensions = critical(&[1, 2, 3, 4], &[5, 0]), "critical extension 1.2.3.4"),
        (EXPIRED, "expired"),
        (|it| it.not_before = date_time_ymd(4000, 1, 1), "not valid yet"),
        (|it| it.is_ca = IsCa::ExplicitNoCa, "may not sign"),
        (|it| it.is_ca = IsCa::NoCa, "may not sign"),
        (|it| it.key_usages = vec![KeyUsagePurpose::DigitalSignature], "may not sign"),
        (|it| it.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth], "not for servers"),
    ];
    for (change, verdict) in cases {
        for (of_root, of_middle) in [(change, SOUND), (SOUND, change)] {
            let root = Holder::new("root", None, of_root);
            let middle = Holder::new("middle", Some(&root), of_middle);
            expect(&trusting(&[&root]), &middle.servers(), &[&middle], verdict);
            expect(&trusting(&[&middle, &root]), &middle.servers(), &[], verdict);
        }
        let root = Holder::new("root", None, SOUND);
        let middle = Holder::new("middle", Some(&root), change);
        expect(&trusting(&[&middle]), &middle.servers(), &[&middle, &root], verdict);
    }
}

#[test]
fn a_root_limits_the_length_of_the_chain() {
    let root = Holder::new("root", None, |it| it.is_ca = IsCa::Ca(BasicConstraints::Constrained(0)));
    let middle = Holder::new("middle", Some(&root), SOUND);
    expect(&trusting(&[&root]), &root.servers(), &[], "accepted");
    expect(&trusting(&[&root]), &middle.servers(), &[&middle], "\"root\" may not sign");
}

#[test]
fn a_certificate_of_version_1_signs_only_as_a_root() {
    let root = Holder::version_1("root", None);
    expect(&trusting(&[&root]), &root.servers(), &[], "accepted");
    for name in ["other", "root"] {
        let other = Holder::version_1(name, Some(&root));
        expect(&trusting(&[&root]), &other.servers(), &[&other], "may not sign");
    }
    let other = Holder::version_1("other", Some(&root));
    expect(&trusting(&[&root, &other]), &other.servers(), &[], "may not sign");
    expect(&trusting(&[&other]), &other.servers(), &[], "may not sign");
}

#[test]
fn one_sound_chain_among_several_is_enough() {
    let (root, stranger) = (Holder::new("root", None, SOUND), Holder::new("stranger", None, SOUND));
    let middle = Holder::new("middle", Some(&root), SOUND);
    let sent = [&middle.reissued(Some(&stranger), SOUND), &middle.reissued(Some(&root), EXPIRED), &middle];
    expect(&trusting(&[&root.reissued(None, EXPIRED), &root]), &middle.servers(), &sent, "accepted");
}

#[test]
fn the_name_of_a_root_is_not_enough() {
    let (root, forged) = (Holder::new("root", None, SOUND), Holder::new("root", None, SOUND));
    expect(&trusting(&[&root]), &forged.servers(), &[&forged], "no trusted authority");
    expect(&trusting(&[]), &forged.servers(), &[&forged], "no trusted authority");
    expect(&trusting(&[&root]), &root.servers(), &[&forged; 100], "accepted");
    expect(&trusting(&[&root]), &forged.servers(), &[&forged; 100], "too many certificates");
}

#[test]
fn name_constraints_are_never_skipped() {
    fn permit(parameters: &mut CertificateParams, domain: &str) {
        let permitted_subtrees = vec![GeneralSubtree::DnsName(domain.to_owned())];
        parameters.name_constraints =
            Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    }
    let cases: [(Change, &str); 2] = [
        (|it| permit(it, "shop.test"), "accepted"),
        (|it| permit(it, "other.test"), "do not allow its names"),
    ];
    for (change, verdict) in cases {
        let root = Holder::new("root", None, change);
        let middle = Holder::new("middle", Some(&root), SOUND);
        for trust in [trusting(&[&root]), trusting(&[&middle, &root])] {
            let [named, others @ ..] = middle.servers();
            expect(&trust, &[named], &[&middle], verdict);
            expect(&trust, &others, &[&middle], "subjectAltName");
        }
    }
}

#[test]
fn a_trusted_intermediate_can_be_revoked() {
    let root = Holder::new("root", None, SOUND);
    let middle = Holder::new("middle", Some(&root), SOUND);
    for (lists, verdict) in [
        (vec![root.revoke("other"), middle.revoke("other")], "accepted"),
        (vec![root.revoke("middle"), middle.revoke("other")], "revoked"),
        (vec![root.revoke("other"), middle.revoke(HOST)], "revoked"),
        (vec![middle.revoke("other")], "no current list"),
    ] {
        let mut trust = trusting(&[&middle, &root]);
        trust.authorities.as_mut().unwrap().revocations = lists;
        expect(&trust, &middle.servers(), &[], verdict);
    }
}
