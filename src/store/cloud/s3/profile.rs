//! The selected profile in `~/.aws/config` and `~/.aws/credentials`, as Amazon's SDK parses them.

use std::io::{ErrorKind, IsTerminal};

use aws_runtime::env_config::file::{Builder, EnvConfigFileKind as Kind, EnvConfigFiles};
use aws_runtime::env_config::property::PropertiesKey;
use aws_runtime::env_config::section::EnvConfigSections;
use futures::FutureExt;

use crate::store::answer::text_of;
use crate::store::cloud::settings::Setting;
use crate::store::login::LoginError;

const FILES: [(Kind, &str, &str); 2] = [
    (Kind::Config, "AWS_CONFIG_FILE", "~/.aws/config"),
    (Kind::Credentials, "AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials"),
];

/// One profile. The default one need not exist.
#[derive(Default)]
pub(super) struct Profile {
    files: Builder,
    sections: EnvConfigSections,
}

impl Profile {
    /// Reads the profile that an option or variable names, or else the default one.
    #[expect(clippy::default_trait_access, reason = "the SDK does not export these types")]
    pub(super) fn read(named: Option<&Setting>) -> Result<Self, LoginError> {
        let mut profile = Self::default();
        for (kind, variable, default) in FILES {
            let file = Setting::variable(variable).unwrap_or_else(|| Setting::new(default, default));
            profile.files = profile.files.with_contents(kind, contents(&file)?);
            let name = named.map_or("default", |named| &named.value).to_owned();
            let (disk, variables, files) =
                (Default::default(), Default::default(), profile.files.clone().build());
            let parsed =
                aws_config::profile::load(&disk, &variables, &files, Some(name.into())).now_or_never();
            profile.sections = parsed.expect("the files have been read").map_err(|error| {
                let reason = text_of(&error).replace("\n ", "");
                file.error(&format!("is not valid in {}", reason.split_once(" on ").unwrap_or_default().1))
            })?;
        }
        match named.filter(|_| profile.sections.get_profile(profile.name()).is_none()) {
            Some(named) => Err(profile.error(
                named,
                "does not exist, or has other characters than A-Z, a-z, 0-9 and _-/.%@:+ in its name; \
                 it needs the heading [profile NAME] in the file config, or [NAME] in the file credentials, and \
                 `aws configure list-profiles` shows the profiles",
            )),
            None => Ok(profile),
        }
    }

    pub(super) fn name(&self) -> &str {
        self.sections.selected_profile()
    }

    pub(super) fn get(&self, key: &str) -> Option<Setting> {
        self.setting(key, self.sections.get(key)?)
    }

    /// A setting that is indented below `s3 =`.
    pub(super) fn get_for_s3(&self, key: &str) -> Option<Setting> {
        let mut pairs = self.sections.get("s3")?.lines().filter_map(|line| line.split_once('='));
        self.setting(key, pairs.find(|(name, _)| name.trim() == key)?.1)
    }

    /// A setting that its variable overrides: `AWS_CA_BUNDLE` for `ca_bundle`.
    pub(super) fn get_or_variable(&self, key: &str) -> Option<Setting> {
        Setting::variable(&format!("AWS_{}", key.to_ascii_uppercase())).or_else(|| self.get(key))
    }

    pub(super) fn is_on(&self, key: &str) -> bool {
        self.get_or_variable(key).is_some_and(|switch| switch.is_true())
    }

    /// The endpoint that variables or the profile set for `s3` or `sts`.
    pub(super) fn endpoint(&self, service: &str) -> Option<Setting> {
        let in_services = || {
            let section =
                PropertiesKey::builder().section_key("services").section_name(self.get("services")?.value);
            let key = section.property_name(service).sub_property_name("endpoint_url").build().ok()?;
            self.setting("endpoint_url", self.sections.other_sections().get(&key)?)
        };
        // An address of Amazon S3, such as a VPC endpoint, serves nothing else.
        let applies = |general: &Setting| service == "s3" || !general.value.contains(".amazonaws.com");
        Setting::variable(&format!("AWS_ENDPOINT_URL_{}", service.to_ascii_uppercase()))
            .or_else(|| Setting::variable("AWS_ENDPOINT_URL").filter(applies))
            .or_else(in_services)
            .or_else(|| self.get("endpoint_url").filter(applies))
            .filter(|_| !self.is_on("ignore_configured_endpoint_urls"))
    }

    /// The files for the SDK's provider, with the settings that it can be given in no other way.
    pub(super) fn files_for_provider(&self, sts_endpoint: &str) -> EnvConfigFiles {
        let (name, services) = (self.name(), self.sections.get("services").unwrap_or("hollowcast"));
        // The provider would refuse a custom endpoint beside FIPS or dual-stack, where that endpoint should win.
        let mut added = format!(
            "[profile {name}]\nservices = {services}\n[services {services}]\nsts =\n endpoint_url = {sts_endpoint}\n"
        );
        // The command must not consume records that are piped to this process, and its messages may contain secrets.
        let input = if std::io::stdin().is_terminal() { "" } else { " </dev/null" };
        for name in self.sections.profiles() {
            if let Some(command) = self.sections.get_profile(name).and_then(|it| it.get("credential_process"))
            {
                let command = command.replace('\n', " ");
                added +=
                    &format!("[profile {name}]\ncredential_process = exec 2>/dev/null{input}; {command}\n");
            }
        }
        self.files.clone().with_contents(Kind::Config, added).build()
    }

    /// The error for a problem of the profile, which `named` has selected.
    pub(super) fn error(&self, named: &Setting, problem: &str) -> LoginError {
        named.error(&format!("is set, but the profile {:?} {problem}", self.name()))
    }

    fn setting(&self, key: &str, value: &str) -> Option<Setting> {
        (!value.is_empty()).then(|| Setting::new(format!("{key} in the profile {:?}", self.name()), value))
    }
}

/// The SDK would take a file that it cannot read for an empty one, which leads to the role of the machine.
fn contents(file: &Setting) -> Result<String, LoginError> {
    let in_home = file.value.strip_prefix("~/").and_then(|path| Some(std::env::home_dir()?.join(path)));
    let path = in_home.unwrap_or_else(|| file.value.clone().into());
    match std::fs::read(&path) {
        Ok(bytes) => for_sdk(file, &String::from_utf8_lossy(&bytes)),
        Err(error) if error.kind() == ErrorKind::NotFound || !path.is_file() => Ok(String::new()),
        Err(error) => Err(file.error(&format!("cannot be read: {error}"))),
    }
}

/// Removes or refuses what would hide a setting from the SDK, and so lead to another identity. It skips a profile whose
/// name has quotes, and appends any indented line to the value above it.
fn for_sdk(file: &Setting, text: &str) -> Result<String, LoginError> {
    let (mut kept, mut may_continue) = (String::new(), false);
    for (line, number) in text.trim_start_matches('\u{feff}').lines().zip(1..) {
        let bare = line.split(['#', ';']).next().unwrap_or_default().trim();
        if line.starts_with('[') {
            may_continue = false;
            kept += &line.replace(['"', '\''], "");
        } else if !bare.is_empty() {
            if !line.starts_with([' ', '\t']) {
                let has_empty_value = bare.split_once('=').is_some_and(|(_, value)| value.is_empty());
                may_continue = has_empty_value || bare.starts_with("credential_process");
            } else if !may_continue || bare.starts_with('[') {
                return Err(
                    file.error(&format!("is not valid in line {number}: remove the spaces at its start"))
                );
            }
            kept += line;
        }
        kept.push('\n');
    }
    Ok(kept)
}
