//! Chooses Amazon's hosts for a bucket and for STS: by the region, and the settings for FIPS and IPv6.

use aws_sdk_sts::config::endpoint::{DefaultResolver, Params, ResolveEndpoint};
use futures::FutureExt;
use object_store::aws::AmazonS3ConfigKey as Key;

use super::profile::Profile;
use crate::store::cloud::settings::{Setting, Settings};
use crate::store::login::LoginError;

/// The address of a bucket in Amazon S3.
pub(super) struct Address {
    /// The URL of the host.
    pub(super) endpoint: String,
    /// Whether the host has the name of the bucket. Otherwise, the path has it.
    pub(super) is_virtual: bool,
}

impl Address {
    /// The address of a general purpose bucket.
    pub(super) fn of(bucket: &str, settings: &Settings<Key>, profile: &Profile) -> Result<Self, LoginError> {
        let region = region(settings);
        let (domain, fips, dual_stack) = (domain(region), fips(profile), dual_stack(profile));
        if let Some(fips) = fips.as_ref().filter(|_| region.starts_with("cn-")) {
            return Err(fips.error(&format!("is set, but {region} has no FIPS endpoints; unset it")));
        }
        let service = if fips.is_some() { "s3-fips" } else { "s3" };
        let network = if dual_stack.is_some() { ".dualstack" } else { "" };
        // Amazon's certificates cover no name with a further dot.
        let fits_host = bucket.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        let style = profile.get_for_s3("addressing_style").map(|style| style.value);
        let is_virtual = match (settings.get(&Key::VirtualHostedStyleRequest), style.as_deref()) {
            (Some(switch), _) => switch.is_true(),
            (None, Some("path")) => false,
            (None, Some("virtual")) => fits_host,
            // Firewalls of users may allow only the plain host. FIPS endpoints need the bucket in the host.
            (None, _) => fits_host && fips.is_some(),
        };
        let bucket = if is_virtual { format!("{bucket}.") } else { String::new() };
        Ok(Self { endpoint: format!("https://{bucket}{service}{network}.{region}.{domain}"), is_virtual })
    }
}

/// The region of a store.
pub(super) fn region(settings: &Settings<Key>) -> &str {
    settings.get(&Key::Region).map_or("us-east-1", |region| &region.value)
}

/// The URL of STS. As for S3, a custom endpoint prevails over the settings for FIPS and IPv6.
pub(super) fn of_sts(settings: &Settings<Key>, profile: &Profile) -> Result<String, LoginError> {
    match settings.get(&Key::StsEndpoint).cloned().or_else(|| profile.endpoint("sts")) {
        Some(endpoint) => Ok(endpoint.endpoint()?.to_owned()),
        None => {
            resolve_sts(region(settings), fips(profile).is_some(), profile.is_on("use_dualstack_endpoint"))
                .ok_or_else(|| {
                    LoginError::new(
                        "the region has no such endpoint of STS; check the settings for FIPS and dual-stack",
                    )
                })
        }
    }
}

fn resolve_sts(region: &str, uses_fips: bool, uses_dual_stack: bool) -> Option<String> {
    let wanted =
        Params::builder().region(region).use_fips(uses_fips).use_dual_stack(uses_dual_stack).build().ok()?;
    let endpoint =
        ResolveEndpoint::resolve_endpoint(&DefaultResolver::new(), &wanted).now_or_never()?.ok()?;
    Some(endpoint.url().to_owned())
}

/// The domain of the partition that has `region`, which S3 shares with STS. Each partition has its own names for buckets.
pub(super) fn domain(region: &str) -> String {
    let url = resolve_sts(region, false, false).unwrap_or_default();
    url.strip_prefix(&format!("https://sts.{region}.")).unwrap_or("amazonaws.com").to_owned()
}

/// The setting that asks for FIPS endpoints.
fn fips(profile: &Profile) -> Option<Setting> {
    profile.get_or_variable("use_fips_endpoint").filter(Setting::is_true)
}

/// The setting that asks for an endpoint of S3 with IPv6. As in boto3, either of the two turns it on.
fn dual_stack(profile: &Profile) -> Option<Setting> {
    let settings =
        [profile.get_for_s3("use_dualstack_endpoint"), profile.get_or_variable("use_dualstack_endpoint")];
    settings.into_iter().flatten().find(Setting::is_true)
}

/// Refuses the setting for FIPS, because S3 Express is always reached at its plain host.
pub(super) fn ensure_plain_host_is_allowed(profile: &Profile) -> Result<(), LoginError> {
    let problem = "is set, but S3 Express is reached without FIPS; unset it, or use a general purpose bucket";
    fips(profile).map_or(Ok(()), |fips| Err(fips.error(problem)))
}

/// Whether `bucket` has the name of a directory bucket of S3 Express One Zone.
pub(super) fn is_directory_bucket(bucket: &str) -> bool {
    bucket.ends_with("--x-s3")
}

/// Moves a host of Amazon S3 to another region of its partition. Returns `None` for any other host.
pub(in crate::store::cloud) fn moved(host: &str, from: &str, to: &str) -> Option<String> {
    let domain = domain(from);
    let start = host.strip_suffix(&format!(".{from}.{domain}"))?;
    let service = start.strip_suffix(".dualstack").unwrap_or(start).rsplit('.').next()?;
    matches!(service, "s3" | "s3-fips").then(|| format!("{start}.{to}.{domain}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_keeps_its_variant_and_its_partition_in_another_region() {
        for (host, from, expected) in [
            (
                "b.s3-fips.dualstack.us-east-1.amazonaws.com",
                "us-east-1",
                "b.s3-fips.dualstack.to.amazonaws.com",
            ),
            ("s3.cn-north-1.amazonaws.com.cn", "cn-north-1", "s3.to.amazonaws.com.cn"),
            ("proxy.us-east-1.amazonaws.com", "us-east-1", ""),
            ("s3.us-east-1.amazonaws.com.invalid", "us-east-1", ""),
        ] {
            assert_eq!(moved(host, from, "to").unwrap_or_default(), expected);
        }
    }
}
