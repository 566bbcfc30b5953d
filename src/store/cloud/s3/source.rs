//! Chooses the source of AWS credentials, in the order of boto3.
//!
//! The default chain of `aws-config` has another order, takes empty variables for values, and falls back from a named profile to the
//! machine. So only its single providers are used.

use std::fmt;

use aws_config::Region;
use aws_config::sso::credentials::Builder as SsoBuilder;
use aws_credential_types::Credentials;
use object_store::aws::AmazonS3ConfigKey as Key;

use super::profiles::Profile;
use crate::advice::command_line::quoted;
use crate::store::cloud::settings::{Setting, Settings};
use crate::store::login::LoginError;

/// The most roles that are assumed one after the other.
const LONGEST_CHAIN: usize = 16;

/// Where credentials come from.
pub(super) enum Source {
    Keys { keys: Credentials, origin: String },
    WebIdentity { role: Role, token_file: Setting },
    AssumedRole { role: Role, source: Box<Source> },
    Sso { provider: Box<SsoBuilder>, profile: String },
    Process(Setting),
    Container(Setting),
    Instance,
}

/// A role to assume.
pub(super) struct Role {
    pub(super) arn: Setting,
    pub(super) session_name: String,
    pub(super) external_id: Option<String>,
    pub(super) seconds: Option<i32>,
}

impl Source {
    /// The source for a store. `named` is the option or variable that selects `profile`.
    pub(super) fn choose(
        settings: &Settings<Key>,
        profile: Profile,
        named: Option<&Setting>,
    ) -> Result<Self, LoginError> {
        let is_option = named.is_some_and(|named| named.is_option);
        if let Some(keys) = Self::given_keys(settings, named)? {
            return Ok(keys);
        }
        if let Some(token_file) = settings.get(&Key::WebIdentityTokenFile).cloned()
            && (token_file.is_option || !is_option && !assumes_role(profile))
        {
            let arn = settings.get(&Key::RoleArn).cloned().or_else(|| profile.get("role_arn"));
            let arn =
                arn.ok_or_else(|| token_file.error("is set without AWS_ROLE_ARN; set both or neither"))?;
            let role = Role::new(arn, settings.get(&Key::RoleSessionName).cloned());
            return Ok(Self::WebIdentity { role, token_file });
        }
        match (Self::of_profile(settings, profile, 0)?, named) {
            (Some(source), _) => Ok(source),
            (None, Some(named)) => Err(named.error(&format!("is set, but {}", without_credentials(profile)))),
            (None, None) => Ok(Self::container(settings).unwrap_or(Self::Instance)),
        }
    }

    /// The keys in options or variables. A profile in an option outranks those in variables.
    pub(super) fn given_keys(
        settings: &Settings<Key>,
        named: Option<&Setting>,
    ) -> Result<Option<Self>, LoginError> {
        let counts = |found: &&Setting| found.is_option || named.is_none_or(|named| !named.is_option);
        Self::keys(|name| settings.get(&name.parse::<Key>().ok()?).filter(counts).cloned())
    }

    fn keys(get: impl Fn(&str) -> Option<Setting>) -> Result<Option<Self>, LoginError> {
        let token = get("aws_session_token").filter(|token| !token.value.is_empty());
        let lacks = |found: Setting, other: &str| {
            let other = if found.origin.starts_with("AWS_") {
                format!("AWS_{}", other.to_uppercase())
            } else {
                other.to_owned()
            };
            Err(found.error(&format!("is set without {other}; set both in the same place, or neither")))
        };
        match (get("aws_access_key_id"), get("aws_secret_access_key")) {
            (Some(id), Some(secret)) => {
                let token = token.as_ref().map(Setting::word).transpose()?.map(str::to_owned);
                let keys = Credentials::new(id.word()?, secret.value, token, None, "keys");
                Ok(Some(Self::Keys { keys, origin: id.origin }))
            }
            (Some(id), None) => lacks(id, "secret_access_key"),
            (None, Some(secret)) => lacks(secret, "access_key_id"),
            (None, None) => {
                token.filter(|token| token.is_option).map_or(Ok(None), |token| lacks(token, "access_key_id"))
            }
        }
    }

    /// The source that `profile` states. `depth` counts the profiles that lead to it by `source_profile`.
    pub(super) fn of_profile(
        settings: &Settings<Key>,
        profile: Profile,
        depth: usize,
    ) -> Result<Option<Self>, LoginError> {
        // A profile with a role and keys can be its own source.
        let gives_keys = depth > 0 && profile.get("aws_access_key_id").is_some();
        if let Some(arn) = profile.get("role_arn").filter(|_| !gives_keys) {
            let role = Role::of_profile(arn, profile)?;
            return Ok(Some(match profile.get("web_identity_token_file") {
                Some(token_file) => Self::WebIdentity { role, token_file },
                None => {
                    Self::AssumedRole { role, source: Box::new(Self::for_role(settings, profile, depth)?) }
                }
            }));
        }
        if profile.get("sso_account_id").or_else(|| profile.get("sso_role_name")).is_some() {
            let mut provider = SsoBuilder::new()
                .account_id(profile.sso("sso_account_id")?)
                .role_name(profile.sso("sso_role_name")?)
                .start_url(profile.sso("sso_start_url")?)
                .region(Region::new(profile.sso("sso_region")?));
            provider.set_session_name(profile.get("sso_session").map(|name| name.value));
            return Ok(Some(Self::Sso { provider: Box::new(provider), profile: profile.name.to_owned() }));
        }
        if let Some(keys) = Self::keys(|key| profile.in_credentials(key))? {
            return Ok(Some(keys));
        }
        refuse_interactive(profile, "login_session")?;
        if let Some(command) = profile.get("credential_process") {
            return Ok(Some(Self::Process(command)));
        }
        match Self::keys(|key| profile.in_config(key))? {
            None => profile.get("credential_source").map(|name| Self::named(settings, &name)).transpose(),
            keys => Ok(keys),
        }
    }

    /// The source of the credentials with which the role of `profile` is assumed.
    fn for_role(settings: &Settings<Key>, profile: Profile, depth: usize) -> Result<Self, LoginError> {
        refuse_interactive(profile, "mfa_serial")?;
        match (profile.get("source_profile"), profile.get("credential_source")) {
            (Some(name), None) if depth == LONGEST_CHAIN => {
                Err(name.error("is part of a loop; end it at a profile with credentials"))
            }
            (Some(name), None) => {
                let source = Profile { name: &name.value, ..profile };
                source.ensure_exists()?;
                Self::of_profile(settings, source, depth + 1)?.ok_or_else(|| without_credentials(source))
            }
            (None, Some(name)) => Self::named(settings, &name),
            _ => Err(profile.error("has a role_arn, so it needs either source_profile or credential_source")),
        }
    }

    /// The source that a `credential_source` names.
    fn named(settings: &Settings<Key>, name: &Setting) -> Result<Self, LoginError> {
        let source = match name.value.to_ascii_lowercase().as_str() {
            "environment" => Self::given_keys(settings, None)?,
            "ecscontainer" => Self::container(settings),
            "ec2instancemetadata" => Some(Self::Instance),
            _ => return Err(name.error("must be Environment, EcsContainer or Ec2InstanceMetadata")),
        };
        source.ok_or_else(|| name.error(&format!("is {}, whose variables are not set", name.value)))
    }

    fn container(settings: &Settings<Key>) -> Option<Self> {
        let of_task =
            |path: &Setting| Setting::new(&path.origin, &format!("http://169.254.170.2{}", path.value));
        let url = settings.get(&Key::ContainerCredentialsRelativeUri).map(of_task);
        url.or_else(|| settings.get(&Key::ContainerCredentialsFullUri).cloned()).map(Self::Container)
    }

    pub(super) fn origin(&self) -> Origin {
        match self {
            Self::Keys { origin, .. } => Origin::Keys(origin.clone()),
            Self::WebIdentity { token_file, .. } => Origin::WebIdentity(token_file.origin.clone()),
            Self::AssumedRole { role, source } => {
                Origin::AssumedRole { role: role.arn.origin.clone(), source: Box::new(source.origin()) }
            }
            Self::Sso { profile, .. } => Origin::Sso { profile: profile.clone() },
            Self::Process(command) => Origin::Process(command.origin.clone()),
            Self::Container(url) => Origin::Container(url.origin.clone()),
            Self::Instance => Origin::Instance,
        }
    }
}

/// The kind of a [`Source`] and the settings that state it, without their values. It stays the same when keys
/// are rotated.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Origin {
    Keys(String),
    WebIdentity(String),
    AssumedRole { role: String, source: Box<Origin> },
    Sso { profile: String },
    Process(String),
    Container(String),
    Instance,
}

impl fmt::Display for Origin {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Keys(setting) | Self::Process(setting) => out.write_str(setting),
            Self::WebIdentity(setting) => write!(out, "a web identity ({setting})"),
            Self::AssumedRole { role, source } => write!(out, "{role}, assumed with {source}"),
            Self::Sso { profile } => write!(out, "SSO in the profile {profile:?}"),
            Self::Container(setting) => write!(out, "the role of the container ({setting})"),
            Self::Instance => out.write_str("the role of the EC2 instance (instance metadata)"),
        }
    }
}

impl Role {
    fn new(arn: Setting, session_name: Option<Setting>) -> Self {
        // Trust policies may test this name.
        let session_name = session_name.map_or_else(|| "WebIdentitySession".to_owned(), |name| name.value);
        Self { arn, session_name, external_id: None, seconds: None }
    }

    fn of_profile(arn: Setting, profile: Profile) -> Result<Self, LoginError> {
        let parse = |found: Setting| found.value.parse().map_err(|_| found.error("must be a whole number"));
        Ok(Self {
            arn,
            session_name: profile
                .get("role_session_name")
                .map_or_else(|| "hollowcast".to_owned(), |name| name.value),
            external_id: profile.get("external_id").map(|id| id.value),
            seconds: profile.get("duration_seconds").map(parse).transpose()?,
        })
    }
}

fn assumes_role(profile: Profile) -> bool {
    profile.get("role_arn").is_some() && profile.get("web_identity_token_file").is_none()
}

fn without_credentials(profile: Profile) -> LoginError {
    profile.error(
        "has no credentials; add them, or set its credential_source to Ec2InstanceMetadata or EcsContainer",
    )
}

fn refuse_interactive(profile: Profile, key: &str) -> Result<(), LoginError> {
    let Some(found) = profile.get(key) else { return Ok(()) };
    Err(found.error(&format!(
        "is not supported; use a second profile with `credential_process = aws configure export-credentials --profile {}`",
        quoted(profile.name)
    )))
}
