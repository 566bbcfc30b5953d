//! Gets the credentials of an EC2 instance from its metadata service.
//!
//! The SDK's provider lacks version 1 of the service, to which boto3 falls back.

use std::time::Duration;

use object_store::aws::AmazonS3ConfigKey as Key;

use super::profiles::Profile;
use crate::store::Failure;
use crate::store::cloud::login_client::{LoginClient, RequestError};
use crate::store::cloud::settings::{Setting, Settings};
use crate::store::failure::how_to_log_in;
use crate::store::login::LoginError;

/// The wait for a token before version 1 is tried, as in boto3.
const TOKEN_TIMEOUT: Duration = Duration::from_secs(1);
const HOP_LIMIT: &str = "the metadata service needs a token, but none arrives; in a container, raise the instance's hop \
    limit with `aws ec2 modify-instance-metadata-options --instance-id ID --http-put-response-hop-limit 2`";
const NO_TOKEN: &str = "there are no credentials; set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; in a \
    container on EC2, raise the instance's hop limit to 2, or allow version 1 of the metadata service";

/// The metadata service, with the settings for it.
pub(super) struct MetadataService {
    endpoint: String,
    client: LoginClient,
    /// For the first request for a token. With a hop limit of 1, its answer never reaches a container.
    impatient: LoginClient,
    attempts: u32,
    allows_v1: bool,
}

impl MetadataService {
    pub(super) fn new(
        settings: &Settings<Key>,
        profile: Profile,
        client: &LoginClient,
    ) -> Result<Self, LoginError> {
        if let Some(switch) = Setting::variable("AWS_EC2_METADATA_DISABLED").filter(Setting::is_true) {
            return Err(LoginError {
                failure: Failure::Refused(how_to_log_in("S3")),
                ..switch.error("is set")
            });
        }
        let endpoint = settings.get(&Key::MetadataEndpoint).cloned();
        let endpoint = endpoint.or_else(|| profile.get_or_variable("ec2_metadata_service_endpoint"));
        let uses_ipv6 = match profile.get_or_variable("ec2_metadata_service_endpoint_mode") {
            Some(mode) => mode.value.eq_ignore_ascii_case("ipv6"),
            None => profile.is_on("imds_use_ipv6"),
        };
        let endpoint = match &endpoint {
            Some(endpoint) => endpoint.endpoint()?.trim_end_matches('/'),
            None if uses_ipv6 => "http://[fd00:ec2::254]",
            None => "http://169.254.169.254",
        };
        let timeout = number(profile, "metadata_service_timeout")?.map(|it| Duration::from_secs(it.into()));
        let v1_fallback = settings.get(&Key::ImdsV1Fallback);
        Ok(Self {
            endpoint: endpoint.to_owned(),
            client: timeout.map_or_else(|| client.clone(), |timeout| client.with_timeout(timeout)),
            impatient: client.with_timeout(timeout.unwrap_or(TOKEN_TIMEOUT)),
            attempts: number(profile, "metadata_service_num_attempts")?.unwrap_or(1),
            allows_v1: v1_fallback.map_or(!profile.is_on("ec2_metadata_v1_disabled"), Setting::is_true),
        })
    }

    /// Returns the credentials of the instance's role, as JSON.
    pub(super) async fn credentials(&self) -> Result<String, LoginError> {
        let missing = |error: RequestError| error.without_credentials(how_to_log_in("S3"));
        if !self.allows_v1 {
            return self.with_patient_token(NO_TOKEN).await;
        }
        match self.token(&self.impatient).await {
            Ok(token) => self.of_role(Some(&token)).await.map_err(missing),
            Err(error) if matches!(error.status, Some(403..=405)) => {
                self.of_role(None).await.map_err(missing)
            }
            Err(error) if error.status == Some(400) => Err(missing(error)),
            // A proxy such as kube2iam may fail only for tokens. If version 1 fails too, the first failure counts.
            Err(error) if error.status.is_some() => self.of_role(None).await.map_err(|_| missing(error)),
            Err(_) => match self.of_role(None).await {
                // The instance allows only version 2. Its service may just have been slow.
                Err(error) if error.status == Some(401) => self.with_patient_token(HOP_LIMIT).await,
                answer => answer.map_err(missing),
            },
        }
    }

    /// Uses version 2 of the service. `advice` is the remedy if no token arrives.
    async fn with_patient_token(&self, advice: &'static str) -> Result<String, LoginError> {
        let answer = match self.token(&self.client).await {
            Err(error) if error.status.is_none() => return Err(error.without_credentials(advice)),
            Err(error) => Err(error),
            Ok(token) => self.of_role(Some(&token)).await,
        };
        answer.map_err(|error| error.without_credentials(how_to_log_in("S3")))
    }

    async fn token(&self, client: &LoginClient) -> Result<String, RequestError> {
        let lifetime = ("x-aws-ec2-metadata-token-ttl-seconds", "600");
        self.ask(client, "PUT", "api/token", Some(lifetime)).await
    }

    async fn of_role(&self, token: Option<&str>) -> Result<String, RequestError> {
        const ROLES: &str = "meta-data/iam/security-credentials/";
        let header = token.map(|token| ("x-aws-ec2-metadata-token", token));
        let role = self.ask(&self.client, "GET", ROLES, header).await?;
        self.ask(&self.client, "GET", &format!("{ROLES}{}", role.trim()), header).await
    }

    /// Sends a request until the service answers, or the attempts are used up.
    async fn ask(
        &self,
        client: &LoginClient,
        method: &str,
        path: &str,
        header: Option<(&str, &str)>,
    ) -> Result<String, RequestError> {
        let url = format!("{}/latest/{path}", self.endpoint);
        let mut attempt = 1;
        loop {
            match client.send(method, &url, header.as_slice(), Vec::new()).await {
                Err(error) if error.status.is_none() && attempt < self.attempts => attempt += 1,
                answer => return answer,
            }
        }
    }
}

fn number(profile: Profile, key: &str) -> Result<Option<u32>, LoginError> {
    let parse = |found: Setting| {
        let number = found.value.parse::<u32>().ok().filter(|number| *number > 0);
        number.ok_or_else(|| found.error("must be a whole number above 0"))
    };
    profile.get_or_variable(key).map(parse).transpose()
}
