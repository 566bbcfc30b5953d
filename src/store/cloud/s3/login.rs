//! Chooses the source of AWS credentials, and asks Amazon's SDK for them.
//!
//! The source is chosen once, when the store is opened. A chain of the SDK would choose at each renewal, so a file that is emptied
//! for a moment would lead to the role of the machine. Its default chain also prefers a default profile to the role of a pod.

use std::fmt;
use std::time::Duration;

use async_trait::async_trait;
use aws_credential_types::Credentials;
use object_store::aws::{AmazonS3ConfigKey as Key, AwsCredential};

use super::profile::Profile;
use super::sdk::Sdk;
use crate::store::Failure;
use crate::store::cloud::login_client::LoginClient;
use crate::store::cloud::renewing::{Lifetime, Login, RELOAD_FILE};
use crate::store::cloud::settings::{Setting, Settings};
use crate::store::failure::how_to_log_in;
use crate::store::login::LoginError;

/// How often a `credential_process` is run again if it states no expiry.
const RELOAD_PROCESS: Duration = Duration::from_mins(15);

/// The settings with which a profile states its credentials. The first one that it has decides.
const OF_PROFILE: [&str; 9] = [
    "role_arn",
    "sso_account_id",
    "sso_role_name",
    "aws_access_key_id",
    "aws_secret_access_key",
    "login_session",
    "credential_process",
    "credential_source",
    "web_identity_token_file",
];

/// Where credentials come from, unless options or variables have keys. Each source has the setting that states it.
pub(super) enum Source {
    WebIdentity(Setting),
    Profile(Setting),
    Container(Setting),
    Instance,
}

impl Source {
    /// `named` is the option or variable that selects `profile`.
    pub(super) fn choose(
        settings: &Settings<Key>,
        profile: &Profile,
        named: Option<&Setting>,
    ) -> Result<Self, LoginError> {
        let assumes_role =
            profile.get("role_arn").is_some() && profile.get("web_identity_token_file").is_none();
        if let Some(token_file) = settings.get(&Key::WebIdentityTokenFile)
            && (token_file.is_option || !assumes_role && named.is_none_or(|named| !named.is_option))
        {
            if let Some(named) = named.filter(|_| source_in(profile).is_some()) {
                let (first, second) = (&token_file.origin, &named.origin);
                tracing::warn!(
                    "{first} takes precedence over {second}; to use the profile, pass the option profile"
                );
            }
            return Ok(Self::WebIdentity(token_file.clone()));
        }
        let container = settings.get(&Key::ContainerCredentialsRelativeUri);
        match (source_in(profile), named, container.or(settings.get(&Key::ContainerCredentialsFullUri))) {
            (Some(setting), ..) => Ok(Self::Profile(setting)),
            (None, Some(named), _) => Err(profile.error(
                named,
                "has no credentials; add them, or set its credential_source to Ec2InstanceMetadata or EcsContainer",
            )),
            (None, None, url) => Ok(url.cloned().map_or(Self::Instance, Self::Container)),
        }
    }
}

impl fmt::Display for Source {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::WebIdentity(token_file) => write!(out, "a web identity ({})", token_file.origin),
            Self::Profile(setting) => out.write_str(&setting.origin),
            Self::Container(url) => write!(out, "the role of the container ({})", url.origin),
            Self::Instance => out.write_str("the role of the EC2 instance (instance metadata)"),
        }
    }
}

fn source_in(profile: &Profile) -> Option<Setting> {
    OF_PROFILE.iter().find_map(|key| profile.get(key))
}

/// The login of one store.
pub(super) struct AwsLogin {
    pub(super) source: Source,
    pub(super) settings: Settings<Key>,
    /// The option or variable that selects a profile.
    pub(super) named: Option<Setting>,
    /// The profile as it was when the store was opened.
    pub(super) profile: Profile,
    pub(super) client: LoginClient,
    pub(super) metadata: LoginClient,
}

#[async_trait]
impl Login for AwsLogin {
    type Credential = AwsCredential;

    async fn log_in(&self) -> Result<(AwsCredential, Lifetime), LoginError> {
        let sdk = Sdk::new(self);
        let issued = match &self.source {
            Source::WebIdentity(token_file) => sdk.of_web_identity(token_file).await?,
            Source::Profile(first) => {
                // Rotated keys are picked up, but a file that is half written must not lead to another source.
                let is_same = |now: &Profile| source_in(now).is_some_and(|now| now.origin == first.origin);
                let current = Profile::read(self.named.as_ref()).ok().filter(is_same);
                if first.origin.starts_with("aws_") {
                    let found = current.map(|profile| keys(|key| profile.get(key))).transpose()?.flatten();
                    let missing = || {
                        LoginError::transient(
                            "its keys are missing, or it has a role or SSO now; restore it, or restart"
                                .to_owned(),
                        )
                    };
                    return Ok((
                        found.ok_or_else(missing)?.0,
                        Lifetime::Unknown { reload_after: RELOAD_FILE },
                    ));
                }
                sdk.of_profile(current.as_ref().unwrap_or(&self.profile)).await?
            }
            Source::Container(_) => sdk.of_container().await?,
            Source::Instance => match Setting::variable("AWS_EC2_METADATA_DISABLED").filter(Setting::is_true)
            {
                Some(switch) => {
                    return Err(LoginError {
                        failure: Failure::Refused(how_to_log_in("S3")),
                        ..switch.error("is set")
                    });
                }
                None => sdk.of_instance().await?,
            },
        };
        let lifetime =
            issued.expiry().map_or(Lifetime::Unknown { reload_after: RELOAD_PROCESS }, Lifetime::Until);
        Ok((credential(&issued)?, lifetime))
    }
}

/// The keys among the settings that `get` finds by their names in a profile, and where they come from.
pub(super) fn keys(
    get: impl Fn(&str) -> Option<Setting>,
) -> Result<Option<(AwsCredential, String)>, LoginError> {
    let token = get("aws_session_token").filter(|token| !token.value.is_empty());
    let lacks = |found: Setting, other: &str| {
        let other = if found.origin.starts_with("AWS_") {
            format!("AWS_{}", other.to_uppercase())
        } else if found.origin.starts_with("aws_") {
            format!("aws_{other}")
        } else {
            other.to_owned()
        };
        Err(found.error(&format!("is set without {other}; set both in the same place, or neither")))
    };
    match (get("aws_access_key_id"), get("aws_secret_access_key")) {
        (Some(id), Some(secret)) => {
            let token = token.as_ref().map(Setting::word).transpose()?.map(str::to_owned);
            Ok(Some((
                AwsCredential { key_id: id.word()?.to_owned(), secret_key: secret.value, token },
                id.origin,
            )))
        }
        (Some(id), None) => lacks(id, "secret_access_key"),
        (None, Some(secret)) => lacks(secret, "access_key_id"),
        (None, None) => {
            token.filter(|token| token.is_option).map_or(Ok(None), |token| lacks(token, "access_key_id"))
        }
    }
}

/// Converts keys for `object_store`.
fn credential(keys: &Credentials) -> Result<AwsCredential, LoginError> {
    let word = |name, value| Setting::new(name, value).word().map(str::to_owned);
    let token = keys.session_token().filter(|token| !token.is_empty());
    Ok(AwsCredential {
        key_id: word("the access key", keys.access_key_id())?,
        secret_key: keys.secret_access_key().to_owned(),
        token: token.map(|token| word("the session token", token)).transpose()?,
    })
}
