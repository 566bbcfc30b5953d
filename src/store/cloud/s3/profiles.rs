//! The profiles in `~/.aws/config` and `~/.aws/credentials`.

use std::collections::HashMap;
use std::io::ErrorKind;

use super::ini::{self, Section, config_header};
use crate::store::cloud::settings::Setting;
use crate::store::login::LoginError;

/// The sections of a file by their headers.
type Sections = HashMap<String, Section>;

/// Both files. They are kept apart, because keys rank higher in one than in the other.
#[derive(Default)]
pub(super) struct Profiles {
    config: Sections,
    credentials: Sections,
}

/// One profile, which need not exist.
#[derive(Clone, Copy)]
pub(super) struct Profile<'a> {
    pub(super) files: &'a Profiles,
    pub(super) name: &'a str,
}

impl Profiles {
    /// Reads the files, which must have the profile that an option or variable names.
    pub(super) fn read_for(named: Option<&Setting>) -> Result<Self, LoginError> {
        let files = Self {
            config: read(config_header, "AWS_CONFIG_FILE", "~/.aws/config")?,
            credentials: read(str::to_owned, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials")?,
        };
        match (named, Profile::selected(&files, named).ensure_exists()) {
            (Some(named), Err(error)) => Err(named.error(&format!("is set, but {error}"))),
            _ => Ok(files),
        }
    }
}

fn read(header: fn(&str) -> String, variable: &str, default: &str) -> Result<Sections, LoginError> {
    let file = Setting::variable(variable).unwrap_or_else(|| Setting::new(default, default));
    let in_home = file.value.strip_prefix("~/").and_then(|path| Some(std::env::home_dir()?.join(path)));
    let path = in_home.unwrap_or_else(|| file.value.clone().into());
    let text = match std::fs::read(&path) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(error) if error.kind() == ErrorKind::NotFound || !path.is_file() => {
            return Ok(Sections::new());
        }
        Err(error) => return Err(file.error(&format!("cannot be read: {error}"))),
    };
    let sections = ini::parse(&text).map_err(|line| {
        file.error(&format!("is not valid in line {line}; expected [NAME], or KEY = VALUE below it"))
    })?;
    Ok(sections.into_iter().map(|(name, section)| (header(&name), section)).collect())
}

impl<'a> Profile<'a> {
    /// The profile that an option or variable names, or else the default one.
    pub(super) fn selected(files: &'a Profiles, named: Option<&'a Setting>) -> Self {
        Self { files, name: named.map_or("default", |named| &named.value) }
    }

    pub(super) fn ensure_exists(self) -> Result<(), LoginError> {
        let found = self.files.credentials.get(self.name).or(self.section("profile", self.name));
        found
            .map(drop)
            .ok_or_else(|| self.error("does not exist; `aws configure list-profiles` shows those that do"))
    }

    pub(super) fn get(self, key: &str) -> Option<Setting> {
        self.in_credentials(key).or_else(|| self.in_config(key))
    }

    pub(super) fn in_credentials(self, key: &str) -> Option<Setting> {
        self.setting(key, self.files.credentials.get(self.name)?.get(key)?)
    }

    pub(super) fn in_config(self, key: &str) -> Option<Setting> {
        self.setting(key, self.section("profile", self.name)?.get(key)?)
    }

    /// A setting that its variable overrides: `AWS_REGION` for `region`.
    pub(super) fn get_or_variable(self, key: &str) -> Option<Setting> {
        Setting::variable(&format!("AWS_{}", key.to_ascii_uppercase())).or_else(|| self.get(key))
    }

    pub(super) fn is_on(self, key: &str) -> bool {
        self.get_or_variable(key).is_some_and(|switch| switch.is_true())
    }

    /// A required setting of the profile or its `sso-session`.
    pub(super) fn sso(self, key: &str) -> Result<String, LoginError> {
        let session = self.get("sso_session").and_then(|name| self.section("sso-session", &name.value));
        let found =
            session.and_then(|session| self.setting(key, session.get(key)?)).or_else(|| self.get(key));
        found
            .map(|found| found.value)
            .ok_or_else(|| self.error(&format!("lacks {key}; run `aws configure sso`")))
    }

    /// The endpoint that variables or the profile set for a service such as `sts`.
    pub(super) fn endpoint(self, service: &str) -> Option<Setting> {
        let in_services = || {
            let services = self.section("services", &self.get("services")?.value)?;
            self.setting("endpoint_url", services.get(&format!("{service}.endpoint_url"))?)
        };
        // An address of Amazon S3, such as a VPC endpoint, serves nothing else.
        let applies = |general: &Setting| service == "s3" || !general.value.contains(".amazonaws.com");
        Setting::variable(&format!("AWS_ENDPOINT_URL_{}", service.to_ascii_uppercase()))
            .or_else(|| Setting::variable("AWS_ENDPOINT_URL").filter(applies))
            .or_else(in_services)
            .or_else(|| self.get("endpoint_url").filter(applies))
            .filter(|_| !self.is_on("ignore_configured_endpoint_urls"))
    }

    pub(super) fn error(self, problem: &str) -> LoginError {
        LoginError::new(format!("the profile {:?} {problem}", self.name))
    }

    fn section(self, kind: &str, name: &str) -> Option<&'a Section> {
        self.files.config.get(&format!("{kind} {name}"))
    }

    fn setting(self, key: &str, value: &str) -> Option<Setting> {
        (!value.is_empty()).then(|| Setting::new(format!("{key} in the profile {:?}", self.name), value))
    }
}
