//! Decides what a failed request means: whether a retry can help, and what does if not.

use std::io;

use rustix::io::Errno;

use super::answer::{Answer, text_of};
use super::local::NoHardLinks;
use super::login::LoginError;

/// The kinds of errors of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// The object does not exist.
    Absent,
    /// The bucket or container does not exist.
    NoBucket,
    /// The store reports that the object exists already.
    Exists,
    /// A retry would not help. Contains a remedy.
    Refused(&'static str),
    /// The machine provides no credentials. Contains a remedy.
    NoCredentials(&'static str),
    /// No space is left.
    Full,
    /// The task of the request ended early.
    Lost,
    /// A retry may help.
    Transient,
}

const DENIED: &str = "permission denied; `hollowcast check` names the permissions to grant";
const FOLDER_DENIED: &str = "permission denied; grant access or use another folder";
const READ_ONLY: &str = "the file system is read-only; use another folder";
const NO_HARD_LINKS: &str = "this file system does not support hard links, which writers need in order to commit \
    safely; instead of a mount, use the URL of the bucket (s3://, gs:// or az://), or a folder on a local disk";
const UNSUPPORTED: &str = "this file system does not support the operation; instead of a mount, use the URL of the \
    bucket (s3://, gs:// or az://), or a folder on a local disk";
const CREDENTIALS: &str =
    "the credentials are not valid for this store; check them, and the endpoint or account";
const EXPIRED: &str = "the credentials have expired; get new ones";
const REGION: &str = "the bucket lies in another region; set AWS_REGION or the option `region`";
const EXPLICIT_DENY: &str =
    "permission denied by an explicit deny, which overrides all permissions; change that policy";

/// Words in the message of a refusal that say more than its code, in lower case, and their remedies.
const MESSAGES: &[(&str, &str)] = &[
    ("sts:assumerole", "the role cannot be assumed; check its trust policy"),
    ("explicit deny", EXPLICIT_DENY),
    ("with object lock", "the bucket has Object Lock; set the option checksum_algorithm=sha256"),
    ("access key (akid) must be provided", CREDENTIALS),
];

/// Words in the errors of rustls, and their remedies. The first match counts.
const TLS: &[(&str, &str)] = &[
    (
        "CaUsedAsEndEntity",
        "the server uses a CA certificate as its own; give it one with basicConstraints=CA:FALSE",
    ),
    (
        "certificate not valid for name",
        "the server's certificate is for another host; use a name from its subjectAltName",
    ),
    (
        "certificate expired",
        "the server's certificate has expired; renew it, or correct the clock of this host",
    ),
    ("certificate not valid yet", "the server's certificate is not valid yet; check the clock of this host"),
    (
        "invalid peer certificate",
        "the server's certificate is not trusted; name the PEM file of its CA in SSL_CERT_FILE, or for S3 in AWS_CA_BUNDLE",
    ),
    (
        "message of type InvalidContentType",
        "the server does not use TLS on this port; correct the port, or use http://",
    ),
];

/// The meaning of the codes of S3, Google Cloud Storage, Azure, and of the services that issue their tokens.
const CODES: &[(&[&str], Failure)] = &[
    (&["NoSuchBucket", "ContainerNotFound"], Failure::NoBucket),
    (
        &["InvalidAccessKeyId", "XAdminUserNotFound"],
        Failure::Refused(
            "the store does not know the access key; check the endpoint, and the profile or AWS_ACCESS_KEY_ID",
        ),
    ),
    (
        &["SignatureDoesNotMatch"],
        Failure::Refused(
            "the secret key does not belong to the access key; check the profile or AWS_SECRET_ACCESS_KEY",
        ),
    ),
    (&["ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired"], Failure::Refused(EXPIRED)),
    (&["InvalidToken"], Failure::Refused(CREDENTIALS)),
    (
        &["RequestTimeTooSkewed", "RequestExpired"],
        Failure::Refused("the clock of this host differs from the store's by minutes; synchronise it"),
    ),
    (
        &["AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException"],
        Failure::Refused(REGION),
    ),
    (
        &["AuthenticationFailed"],
        Failure::Refused(
            "the key or token does not belong to this account, has expired, or the clock of this host is wrong",
        ),
    ),
    (
        &["AuthorizationFailure"],
        Failure::Refused(
            "the key or token is not valid or has expired, or the account's firewall blocks this host",
        ),
    ),
    (&["AccessDenied", "AuthorizationPermissionMismatch"], Failure::Refused(DENIED)),
    (&["RequestTimeout", "SlowDown", "InternalError", "ServerBusy", "OperationAborted"], Failure::Transient),
    // Services that issue tokens send these with the status 400. Amazon's also calls a token invalid while it cannot reach the token's issuer.
    (
        &[
            "Throttling",
            "ThrottlingException",
            "RequestLimitExceeded",
            "IDPCommunicationError",
            "InvalidIdentityToken",
            "temporarily_unavailable",
        ],
        Failure::Transient,
    ),
    // The store no longer has the parts of an upload, which then starts again.
    (&["NoSuchUpload", "InvalidBlockList"], Failure::Transient),
    (&["XMinioStorageFull", "InsufficientStorage"], Failure::Full),
];

/// Codes for a lasting state of an object or its container, and their remedies. Most come with the status 409,
/// which `object_store` takes for an object that exists already.
const LASTING_STATES: &[(&[&str], &str)] = &[
    (
        &["BlobArchived", "BlobBeingRehydrated", "InvalidObjectState"],
        "the object is archived; restore it, and exclude its folder from the lifecycle rule",
    ),
    (
        &["BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold"],
        "an immutability policy or a legal hold protects the blob; remove it, or use another container",
    ),
    (&["BlockCountExceedsLimit"], "the blob has too many blocks; delete it, and try again"),
    (&["DirectoryIsNotEmpty"], "there is a directory in the place of the blob; remove it"),
    (&["SnapshotsPresent"], "the blob has snapshots; delete them first"),
    (&["LeaseIdMissing"], "another program holds a lease on the blob; break the lease"),
    (
        &["ContainerDisabled", "ContainerBeingDeleted"],
        "the container is disabled or deleted; use another one",
    ),
];

/// Words in the errors of `object_store` for an answer that has not the bytes as they are stored.
const CHANGED_BODY: [&str; 2] =
    ["non-partial response when range requested", "Content-Length Header missing"];

/// The reason of a [`refusal`], with a remedy.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Remedy(&'static str);

/// An error that a retry would not cure, and that is reported with `advice`.
pub(super) fn refusal(advice: &'static str) -> object_store::Error {
    object_store::Error::NotSupported { source: Box::new(Remedy(advice)) }
}

impl Failure {
    /// Classifies an error of the store. Most errors arrive as one generic variant; the answer of the server or an [`io::Error`] below it then
    /// decides.
    #[must_use]
    pub(crate) fn of(error: &object_store::Error) -> Self {
        use object_store::Error as E;
        if let Some(login) = LoginError::of(error) {
            return login.failure;
        }
        let answer = Answer::of(error);
        if let Some(advice) = answer.as_ref().and_then(of_lasting_state) {
            return Self::Refused(advice);
        }
        // A create can fail with any code if the object exists.
        if let E::AlreadyExists { .. } = error {
            return Self::Exists;
        }
        if let Some(Remedy(advice)) = cause_of(error) {
            return Self::Refused(advice);
        }
        if cause_of::<NoHardLinks>(error).is_some() {
            return Self::Refused(NO_HARD_LINKS);
        }
        if let Some(advice) = tls_advice(error) {
            return Self::Refused(advice);
        }
        if let Some(missing) = no_credentials(error) {
            return missing;
        }
        if answer.is_none() && CHANGED_BODY.iter().any(|words| text_of(error).contains(words)) {
            return Self::Refused(
                "the server sends no length or ignores ranges; remove the object's Content-Encoding, or \
                 bypass the proxy that changes the answers",
            );
        }
        if let Some(known) =
            answer.as_ref().and_then(|answer| of_message(answer).or_else(|| of_code(answer.code.as_deref()?)))
        {
            return known;
        }
        match error {
            E::NotFound { .. } => Self::Absent,
            E::PermissionDenied { .. } => Self::Refused(DENIED),
            E::Unauthenticated { .. } => Self::Refused(CREDENTIALS),
            E::NotSupported { .. } | E::NotImplemented { .. } => {
                Self::Refused("the store does not support this operation")
            }
            E::InvalidPath { .. } => Self::Refused("the path is not valid"),
            E::UnknownConfigurationKey { .. } => Self::Refused("a configuration key is unknown"),
            E::JoinError { .. } => Self::Lost,
            _ => answer
                .and_then(|answer| Self::of_status(answer.status))
                .or_else(|| cause_of(error).map(Self::of_system))
                .unwrap_or(Self::Transient),
        }
    }

    /// Whether a right is missing.
    pub(super) fn is_denied(self) -> bool {
        matches!(self, Self::Refused(advice) if [DENIED, EXPLICIT_DENY, FOLDER_DENIED, READ_ONLY].contains(&advice))
    }

    /// Whether the TLS handshake failed.
    pub(super) fn is_of_tls(self) -> bool {
        TLS.iter().any(|(_, advice)| self == Self::Refused(advice))
    }

    /// The meaning of an HTTP status. `None` if a retry may help.
    pub(super) fn of_status(status: u16) -> Option<Self> {
        match status {
            301 | 307 | 308 => Some(Self::Refused(REGION)),
            401 => Some(Self::Refused(CREDENTIALS)),
            403 => Some(Self::Refused(DENIED)),
            402 => Some(Self::Refused("the store asks for payment; check the billing of the account")),
            407 => Some(Self::Refused("the proxy asks for credentials; add them to the URL of the proxy")),
            400 | 404..=406 | 411 | 413..=415 | 417 | 422 | 426 | 428 | 431 | 451 | 501 | 505 => {
                Some(Self::Refused(
                    "the store does not accept the request; check the endpoint, the region and the options",
                ))
            }
            507 => Some(Self::Full),
            _ => None,
        }
    }

    fn of_system(error: &io::Error) -> Self {
        // On macOS, this number has no kind.
        let is_unsupported = Errno::from_io_error(error) == Some(Errno::NOTSUP);
        Self::of_io(if is_unsupported { io::ErrorKind::Unsupported } else { error.kind() })
    }

    /// Classifies an error of the system.
    #[must_use]
    pub(crate) fn of_io(kind: io::ErrorKind) -> Self {
        use io::ErrorKind as K;
        match kind {
            K::PermissionDenied => Self::Refused(FOLDER_DENIED),
            K::ReadOnlyFilesystem => Self::Refused(READ_ONLY),
            K::Unsupported => Self::Refused(UNSUPPORTED),
            K::NotADirectory => Self::Refused("a part of the path is a file, not a folder"),
            K::IsADirectory => Self::Refused("there is a folder in the place of the file; remove it"),
            K::InvalidFilename | K::InvalidInput => Self::Refused("the path is not valid"),
            K::StorageFull | K::QuotaExceeded | K::FileTooLarge => Self::Full,
            _ => Self::Transient,
        }
    }
}

/// Whether `error` says that a requested range begins after the end of the object.
pub(super) fn is_beyond_end(error: &object_store::Error) -> bool {
    Answer::of(error).is_some_and(|answer| answer.status == 416)
        || text_of(error).contains("Wanted range starting at")
}

/// The remedy for a TLS handshake that would fail again.
pub(super) fn tls_advice(error: &(dyn std::error::Error + 'static)) -> Option<&'static str> {
    // A gateway may quote such words in an answer.
    let text = Answer::of(error).is_none().then(|| text_of(error))?;
    TLS.iter().find(|(words, _)| text.contains(words)).map(|(_, advice)| *advice)
}

fn of_message(answer: &Answer) -> Option<Failure> {
    let message = answer.message.as_ref().filter(|_| matches!(answer.status, 400 | 403))?.to_lowercase();
    MESSAGES.iter().find(|(words, _)| message.contains(words)).map(|(_, advice)| Failure::Refused(advice))
}

fn of_lasting_state(answer: &Answer) -> Option<&'static str> {
    let code = answer.code.as_deref()?;
    LASTING_STATES.iter().find(|(codes, _)| codes.contains(&code)).map(|(_, advice)| *advice)
}

fn of_code(code: &str) -> Option<Failure> {
    CODES.iter().find(|(codes, _)| codes.contains(&code)).map(|(_, failure)| *failure)
}

/// Paths of the metadata services of Amazon, Google and Azure, which clients without credentials ask for those of the machine. Elsewhere, nobody answers.
const METADATA: [&str; 4] = [
    "/latest/api/token",
    "/latest/meta-data/iam/",
    "/computeMetadata/v1/",
    "/metadata/identity/oauth2/token",
];

fn no_credentials(error: &object_store::Error) -> Option<Failure> {
    let text = text_of(error);
    let is_metadata = METADATA.iter().any(|path| text.contains(path));
    // Azure's service answers 410 while it is updated.
    let is_busy = Answer::of(error).is_some_and(|answer| matches!(answer.status, 408 | 410 | 429 | 500..));
    if !is_metadata || is_busy {
        return None;
    }
    let object_store::Error::Generic { store, .. } = error else { return None };
    Some(Failure::NoCredentials(how_to_log_in(store)))
}

/// The remedy for a machine without credentials. `store` is the name that `object_store` gives the cloud.
pub(super) fn how_to_log_in(store: &str) -> &'static str {
    match store {
        "S3" => "there are no credentials; set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        "GCS" => {
            "there are no credentials; run `gcloud auth application-default login` or set GOOGLE_APPLICATION_CREDENTIALS"
        }
        _ => {
            "there are no credentials; set AZURE_STORAGE_ACCOUNT_KEY, or the option use_azure_cli=true after `az login`"
        }
    }
}

/// Returns the first error of this type below `error`.
pub(super) fn cause_of<E: std::error::Error + 'static>(error: &object_store::Error) -> Option<&E> {
    let mut causes = std::iter::successors(std::error::Error::source(error), |cause| (*cause).source());
    causes.find_map(|cause| cause.downcast_ref())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::store::StoreError;
    use crate::store::error::NewStoreError;

    fn generic(kind: io::ErrorKind) -> object_store::Error {
        object_store::Error::Generic { store: "test", source: Box::new(io::Error::from(kind)) }
    }

    #[test]
    fn a_system_error_below_a_generic_one_decides() {
        for (kind, expected) in [
            (io::ErrorKind::PermissionDenied, ErrorKind::Invalid),
            (io::ErrorKind::NotADirectory, ErrorKind::Invalid),
            (io::ErrorKind::Unsupported, ErrorKind::Invalid),
            (io::ErrorKind::StorageFull, ErrorKind::Unavailable),
            (io::ErrorKind::ConnectionRefused, ErrorKind::Unavailable),
        ] {
            let error = StoreError::new("d/log/1".to_owned(), 1, generic(kind));
            assert_eq!(error.kind(), expected, "{kind:?}");
            assert!(error.to_string().contains("d/log/1"), "{error}");
        }
        assert_eq!(Failure::of(&generic(io::ErrorKind::StorageFull)), Failure::Full);
        assert_eq!(Failure::of(&generic(io::ErrorKind::TimedOut)), Failure::Transient);
    }

    fn answered(status: &str, code: &str) -> String {
        format!("Server returned non-2xx status code: {status}: <Error><Code>{code}</Code></Error>")
    }

    #[test]
    fn a_failed_list_says_which_mistake_it_is() {
        for (status, code, kind, remedy) in [
            ("404 Not Found", "NoSuchBucket", ErrorKind::NotFound, "create it"),
            ("404 Not Found", "ContainerNotFound", ErrorKind::NotFound, "create it"),
            ("400 Bad Request", "AuthorizationHeaderMalformed", ErrorKind::Invalid, "AWS_REGION"),
            ("301 Moved Permanently", "", ErrorKind::Invalid, "AWS_REGION"),
            ("403 Forbidden", "InvalidAccessKeyId", ErrorKind::Invalid, "AWS_ACCESS_KEY_ID"),
            ("403 Forbidden", "SignatureDoesNotMatch", ErrorKind::Invalid, "AWS_SECRET_ACCESS_KEY"),
            ("400 Bad Request", "ExpiredToken", ErrorKind::Invalid, "get new ones"),
            ("403 Forbidden", "RequestTimeTooSkewed", ErrorKind::Invalid, "clock"),
            ("403 Forbidden", "AccessDenied", ErrorKind::Invalid, "grant"),
            ("400 Bad Request", "RequestTimeout", ErrorKind::Unavailable, ""),
            ("503 Service Unavailable", "SlowDown", ErrorKind::Unavailable, ""),
            ("404 Not Found", "", ErrorKind::Invalid, "endpoint"),
            ("502 Bad Gateway", "", ErrorKind::Unavailable, ""),
            ("414 URI Too Long", "", ErrorKind::Invalid, "endpoint"),
            ("407 Proxy Authentication Required", "", ErrorKind::Invalid, "proxy"),
            ("404 Not Found", "NoSuchUpload", ErrorKind::Unavailable, ""),
            ("400 Bad Request", "InvalidBlockList", ErrorKind::Unavailable, ""),
        ] {
            let source = answered(status, code).into();
            let error = StoreError::new(
                "s3://b/d".to_owned(),
                1,
                object_store::Error::Generic { store: "S3", source },
            );
            assert_eq!(error.kind(), kind, "{error}");
            assert!(error.to_string().contains(remedy) && !error.to_string().contains('<'), "{error}");
        }
    }

    #[test]
    fn a_refusal_quotes_the_server_and_its_advice_fits_the_reason() {
        for (status, code, message, remedy, is_denied) in [
            (403, "AccessDenied", "Access Denied", "permissions to grant", true),
            (
                403,
                "AccessDenied",
                "with an explicit deny in a service control policy",
                "change that policy",
                true,
            ),
            (
                403,
                "AccessDenied",
                "Not authorized to perform sts:AssumeRoleWithWebIdentity",
                "trust policy",
                false,
            ),
            (403, "AuthorizationFailure", "This request is not authorized", "firewall", false),
            (
                400,
                "InvalidRequest",
                "required for requests with Object Lock parameters",
                "checksum_algorithm",
                false,
            ),
            (507, "XMinioStorageFull", "minimum free drive threshold", "free some space", false),
        ] {
            let source =
                format!("{}<Message>{message}</Message>", answered(&status.to_string(), code)).into();
            let error =
                StoreError::new("d".to_owned(), 1, object_store::Error::Generic { store: "S3", source });
            let text = error.to_string();
            assert!(
                text.contains(remedy) && text.ends_with(&format!("{status} {code}: {message}")),
                "{text}"
            );
            assert_eq!(error.is_denied(), is_denied, "{text}");
        }
        assert_eq!(
            StoreError::new("d".to_owned(), 1, refusal("log in")).to_string().matches("log in").count(),
            1
        );
    }

    #[test]
    fn a_redirect_to_nowhere_means_another_region() {
        let source =
            "Received redirect without LOCATION, this normally indicates an incorrectly configured region";
        let failure = Failure::of(&object_store::Error::Generic { store: "S3", source: source.into() });
        assert_eq!(failure, Failure::Refused(REGION));
    }

    #[test]
    fn an_object_in_a_missing_bucket_is_not_merely_absent() {
        let absent = |code| object_store::Error::NotFound {
            path: "d".to_owned(),
            source: answered("404", code).into(),
        };
        assert_eq!(Failure::of(&absent("NoSuchKey")), Failure::Absent);
        assert_eq!(Failure::of(&absent("NoSuchBucket")), Failure::NoBucket);
    }

    #[test]
    fn a_metadata_service_that_does_not_answer_means_that_there_are_no_credentials() {
        for (store, remedy) in [("S3", "AWS_ACCESS_KEY_ID"), ("GCS", "gcloud"), ("MicrosoftAzure", "AZURE_")]
        {
            let text =
                "Error performing PUT http://169.254.169.254/latest/api/token in 1s - HTTP error: timed out";
            let failure = Failure::of(&object_store::Error::Generic { store, source: text.into() });
            assert!(
                matches!(failure, Failure::NoCredentials(advice) if advice.contains(remedy)),
                "{failure:?}"
            );
        }
    }

    #[test]
    fn a_machine_without_a_role_has_no_credentials() {
        let text = "Error performing GET http://169.254.169.254/latest/meta-data/iam/security-credentials/ in 1ms - \
                    Server returned non-2xx status code: 404 Not Found: ";
        let failure = Failure::of(&object_store::Error::Generic { store: "S3", source: text.into() });
        assert!(matches!(failure, Failure::NoCredentials(_)), "{failure:?}");
    }
}
