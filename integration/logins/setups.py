"""The table of set-ups. `$URL`, `$TLS_URL`, `$CA`, `$HOME` and `$PRIVATE_KEY` are filled in, and every machine has a role."""

import hashlib
import json
from dataclasses import dataclass

from mock_cloud import SECRET

ERROR = "error"


@dataclass
class Setup:
    name: str
    given: dict[str, str | None]
    """Variables, files (`~/…`) and options (`--…`). `None` removes a variable."""
    identity: str
    """The caller that the bucket sees."""
    says: str = ""
    """A part of the output of `check`."""
    reference: tuple[str, str] | None = None
    """The identity that the cloud's own library chooses instead, and why Hollowcast differs."""


def keys(name: str) -> str:
    return f"aws_access_key_id = {name}\naws_secret_access_key = {SECRET}\n"


def role(name: str, rest: str) -> str:
    return f"role_arn = {ARN}{name}\n{rest}\n"


def profile(text: str) -> dict[str, str | None]:
    return {"AWS_PROFILE": "p", CONFIG: f"[profile p]\n{text}\n[profile base]\n{keys('base')}"}


def process(name: str, **more: str) -> str:
    return json.dumps({"Version": 1, "AccessKeyId": name, "SecretAccessKey": SECRET, **more})


def sso_cache(name: str, year: int, **more: str) -> dict[str, str | None]:
    token = {"accessToken": "cached", "expiresAt": f"{year}-01-01T00:00:00Z", "region": "eu-west-1", "startUrl": START}
    return {f"~/.aws/sso/cache/{hashlib.sha1(name.encode()).hexdigest()}.json": json.dumps(token | more)}


def adc(content: object) -> dict[str, str | None]:
    return {"GOOGLE_APPLICATION_CREDENTIALS": "$HOME/adc.json", "~/adc.json": json.dumps(content), "~/token": "job"}


def federation(**source: object) -> dict[str, object]:
    return {
        "type": "external_account",
        "audience": "pool",
        "subject_token_type": JWT,
        "token_url": "$URL/oauth/token",
        "credential_source": source or {"file": "$HOME/token"},
    }


def impersonation(source: object) -> dict[str, object]:
    return {"type": "impersonated_service_account", "source_credentials": source, **TARGET}


ARN = "arn:aws:iam::123456789012:role/"
CONFIG, CREDENTIALS = "~/.aws/config", "~/.aws/credentials"
KEYS: dict[str, str | None] = {"AWS_ACCESS_KEY_ID": "env", "AWS_SECRET_ACCESS_KEY": SECRET}
WEB: dict[str, str | None] = {
    "AWS_ROLE_ARN": f"{ARN}pod",
    "AWS_WEB_IDENTITY_TOKEN_FILE": "$HOME/token",
    "~/token": "jwt1",
}
CONTAINER: dict[str, str | None] = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "$URL/container"}
POD = CONTAINER | {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "$HOME/token", "~/token": "pod"}
DEFAULT: dict[str, str | None] = {CREDENTIALS: f"[default]\n{keys('default')}"}
PROCESS = profile("credential_process = cat $HOME/keys.json") | {"~/keys.json": process("process")}
ASSUMED = profile(role("writer", "source_profile = base"))
START = "https://sso.example/start"
PORTAL = f"sso_start_url = {START}\nsso_region = eu-west-1\n"
ACCOUNT = "sso_account_id = 123456789012\nsso_role_name = sso\n"
SESSION = f"{ACCOUNT}sso_session = s\n[sso-session s]\n{PORTAL}"
REFRESH = {
    "refreshToken": SECRET,
    "clientId": "c",
    "clientSecret": SECRET,
    "registrationExpiresAt": "2100-01-01T00:00:00Z",
}
METADATA = "AWS_EC2_METADATA_SERVICE_ENDPOINT"
NO_ENDPOINT: dict[str, str | None] = {"AWS_ENDPOINT_URL": None}
FIPS: dict[str, str | None] = {"AWS_USE_FIPS_ENDPOINT": "true"}
DUAL_STACK: dict[str, str | None] = {"AWS_USE_DUALSTACK_ENDPOINT": "true"}
PROXY: dict[str, str | None] = {"HTTP_PROXY": "$URL"}
TRIMMED = (ERROR, "empty variables and surrounding whitespace are ignored")
DIRECT = (ERROR, "requests for metadata bypass proxies")

# Amazon's SDK has its own tests. These cover each source, their order, and what Hollowcast adds to the SDK.
AWS = [
    Setup("instance role", {}, "machine+", "EC2 instance"),
    Setup("IMDSv1", {METADATA: "$URL/v1/"}, ERROR, "no credentials", ("machine+", "the SDK only has version 2")),
    Setup("hop limit", {METADATA: "$URL/hop/"}, ERROR, "hop limit to 2"),
    Setup("metadata disabled", {"AWS_EC2_METADATA_DISABLED": "true"}, ERROR, "AWS_EC2_METADATA_DISABLED"),
    Setup("instance role and proxy", PROXY, "machine+", reference=DIRECT),
    Setup("keys before all else", KEYS | ASSUMED | WEB, "env", "credentials: AWS_ACCESS_KEY_ID"),
    Setup("keys without metadata", KEYS | {METADATA: "$URL/bucket/"}, "env"),
    Setup("keys with a token", KEYS | {"AWS_SESSION_TOKEN": SECRET}, "env+"),
    Setup("keys and stray tokens", KEYS | {"AWS_SESSION_TOKEN": "", "AWS_TOKEN": SECRET}, "env"),
    Setup("empty keys", dict.fromkeys(KEYS, ""), "machine+"),
    Setup("half of the keys", {"AWS_ACCESS_KEY_ID": "env"}, ERROR, "AWS_SECRET_ACCESS_KEY"),
    Setup("line break after a key", KEYS | {"AWS_ACCESS_KEY_ID": "env\r\n"}, "env", reference=TRIMMED),
    Setup("line break in a token", KEYS | {"AWS_SESSION_TOKEN": f"a\n{SECRET}"}, ERROR, "AWS_SESSION_TOKEN"),
    Setup(
        "keys in options",
        KEYS | {"AWS_SESSION_TOKEN": SECRET, "--access_key_id": "option", "--secret_access_key": SECRET},
        "option",
    ),
    Setup("half of the keys in a file", profile("aws_access_key_id = p"), ERROR, "without aws_secret_access_key"),
    Setup("half of the keys in options", KEYS | {"--access_key_id": "option"}, ERROR, "secret_access_key"),
    Setup("profile in an option", KEYS | WEB | ASSUMED | {"--profile": "base"}, "base"),
    Setup("default profile", DEFAULT | CONTAINER, "default", 'profile "default"'),
    Setup("default profile with only a region", {CONFIG: "[default]\nregion = eu-west-1"}, "machine+@eu-west-1"),
    Setup("named profile", DEFAULT | profile(keys("p") + "region = eu-west-1"), "p@eu-west-1"),
    Setup(
        "region in a variable",
        profile(keys("p") + "region = eu-west-1") | {"AWS_DEFAULT_REGION": "sa-east-1"},
        "p@sa-east-1",
    ),
    Setup("AWS_DEFAULT_PROFILE", ASSUMED | {"AWS_DEFAULT_PROFILE": "base"}, "base"),
    Setup("empty AWS_PROFILE", DEFAULT | {"AWS_PROFILE": ""}, "default", reference=TRIMMED),
    Setup(
        "file elsewhere",
        DEFAULT | {"AWS_SHARED_CREDENTIALS_FILE": "~/other", "~/other": f"[default]\n{keys('other')}"},
        "other",
    ),
    Setup("broken file", {CREDENTIALS: f"[default]\n{SECRET}"}, ERROR, "credentials is not valid in line 2"),
    Setup("indented profile", {CREDENTIALS: f"[default]\n{keys('a')} [b]\n{keys('b')}"}, ERROR, "line 4: remove"),
    Setup("missing profile", DEFAULT | WEB | {"AWS_PROFILE": "typo"}, ERROR, "AWS_PROFILE"),
    Setup("missing profile and keys", KEYS | {"AWS_PROFILE": "typo"}, "env", "typo", (ERROR, "keys come first")),
    Setup(
        "profile without credentials",
        profile(""),
        ERROR,
        "credential_source",
        ("machine+", "a named profile never falls back"),
    ),
    Setup("file with a quoted name", {CONFIG: f'[profile "default"]\n{keys("quoted")}'}, "quoted"),
    Setup(
        "file with a space in a name",
        {CREDENTIALS: f"[a b]\n{keys('team')}", "AWS_PROFILE": "a b"},
        ERROR,
        "other characters",
        ("team", "the SDK skips such a profile"),
    ),
    Setup(
        "file with a byte order mark",
        {CREDENTIALS: f"\ufeff[default]\n{keys('marked')}"},
        "marked",
        reference=(ERROR, "editors on Windows write it"),
    ),
    Setup("file with an indented comment", profile("aws_access_key_id = p\n # new\naws_secret_access_key = x"), "p"),
    Setup(
        "file with an indented role",
        DEFAULT | {CONFIG: f"[default]\noutput = json\n {role('reader', ' source_profile = default')}"},
        ERROR,
        "config is not valid in line 3: remove the spaces",
        ("default", "the role must not be skipped"),
    ),
    Setup(
        "file with a token but no role",
        {CONFIG: "[default]\nweb_identity_token_file = $HOME/t", "~/t": "jwt2"},
        ERROR,
        "role_arn",
    ),
    Setup("profile that names the machine", profile("credential_source = Ec2InstanceMetadata"), "machine+"),
    Setup(
        "endpoint in services",
        NO_ENDPOINT | profile(keys("p") + "services = s\n[services s]\ns3 =\n  endpoint_url = $URL"),
        "p",
    ),
    Setup("process", PROCESS, "process", "credential_process"),
    Setup("process and keys", PROCESS | {CREDENTIALS: f"[p]\n{keys('file')}"}, "file"),
    Setup("process that logs a secret", profile(f"credential_process = cat {SECRET}"), ERROR, "exit status: 1"),
    Setup("process that the shell cannot parse", profile("credential_process = cat '"), ERROR, "(exit status: 2);"),
    Setup("process without JSON", PROCESS | {"~/keys.json": SECRET}, ERROR, "must print JSON"),
    Setup(
        "process that reads its input",
        PROCESS | profile("credential_process = cat - $HOME/keys.json"),
        "process",
    ),
    Setup("assumed role before web identity", ASSUMED | WEB, "writer(base)+", 'role_arn in the profile "p"'),
    Setup("endpoint before FIPS and dual-stack", ASSUMED | FIPS | DUAL_STACK, "writer(base)+"),
    Setup(
        "role with parameters",
        profile(role("r", "source_profile = base\nexternal_id = id\nrole_session_name = job")),
        "r(base;id;job)+",
    ),
    Setup("role from the instance", profile(role("r", "credential_source = Ec2InstanceMetadata")), "r(machine+)+"),
    Setup("role without a source", profile(role("r", "source_profile = p")), ERROR, "leads to no credentials"),
    Setup(
        "role with an empty endpoint",
        ASSUMED | {"AWS_ENDPOINT_URL_STS": ""},
        ERROR,
        "AWS_ENDPOINT_URL_STS is empty",
        ("writer(base)+", "the SDK cannot skip an empty variable"),
    ),
    Setup(
        "role with a line break in its source",
        profile(role("r", "source_profile = b\n[profile b]\ncredential_process = cat $HOME/k"))
        | {"~/k": process("a\nb")},
        ERROR,
        "has no line break",
    ),
    Setup("refused role", profile(role("denied", "source_profile = base")), ERROR, "Not trusted"),
    Setup("throttled STS", WEB | {"AWS_ROLE_ARN": f"{ARN}busy"}, "busy(jwt1)+"),
    Setup(
        "STS with a private CA", ASSUMED | {"AWS_ENDPOINT_URL_STS": "$TLS_URL", "AWS_CA_BUNDLE": "$CA"}, "writer(base)+"
    ),
    Setup(
        "CA of a profile",
        NO_ENDPOINT | profile(role("r", "source_profile = base\nendpoint_url = $TLS_URL\nca_bundle = $CA")),
        "r(base)+",
    ),
    Setup("web identity before a profile's keys", WEB | profile(keys("p")), "pod(jwt1)+", "takes precedence"),
    Setup("web identity before the default profile", WEB | DEFAULT, "pod(jwt1)+"),
    Setup(
        "web identity in a profile",
        profile(role("r", "web_identity_token_file = $HOME/t")) | {"~/t": "jwt2"},
        "r(jwt2)+",
    ),
    Setup("token instead of its path", WEB | {"AWS_WEB_IDENTITY_TOKEN_FILE": SECRET}, ERROR, "readable file"),
    Setup("container", CONTAINER | {"AWS_CONTAINER_AUTHORIZATION_TOKEN": "task"}, "container(task)+"),
    Setup("line break in a container's token", POD | {"~/token": f"{SECRET}\n"}, ERROR, "line break"),
    Setup("EKS Pod Identity and proxy", POD | PROXY, "container(pod)+"),
    Setup("SSO session", profile(SESSION) | sso_cache("s", 2100), "sso(cached)+", "sso_account_id"),
    Setup("SSO token refreshed", profile(SESSION) | sso_cache("s", 2020, **REFRESH), "sso(refreshed)+"),
    Setup("SSO token expired", profile(SESSION) | sso_cache("s", 2020), ERROR, "aws sso login"),
]

# The settings that choose Amazon's host for a bucket. No request is sent with them.
REGIONS = ["eu-west-1", "us-gov-west-1", "cn-north-1", "eusc-de-east-1"]
REGIONS += ["us-iso-east-1", "us-isob-east-1", "eu-isoe-west-1", "us-isof-south-1"]
HOSTS: dict[str, dict[str, str | None]] = {
    **{f"host in {region}": {"AWS_DEFAULT_REGION": region} for region in REGIONS},
    "host with FIPS": FIPS | {"AWS_DEFAULT_REGION": "us-gov-west-1"},
    "host with dual-stack": DUAL_STACK,
    "host with FIPS and dual-stack": FIPS | DUAL_STACK,
    "host in China with dual-stack": DUAL_STACK | {"AWS_DEFAULT_REGION": "cn-northwest-1"},
    "host in China with FIPS": FIPS | {"AWS_DEFAULT_REGION": "cn-north-1"},
    "host with FIPS of a profile": profile("use_fips_endpoint = true"),
    "host with FIPS turned off": profile("use_fips_endpoint = true") | {"AWS_USE_FIPS_ENDPOINT": "false"},
    "host with dual-stack for S3": profile("s3 =\n use_dualstack_endpoint = true"),
    "host with dual-stack, but not for S3": DUAL_STACK | profile("s3 =\n use_dualstack_endpoint = false"),
}

JWT = "urn:ietf:params:oauth:token-type:jwt"
TARGET = {"service_account_impersonation_url": "$TLS_URL/v1/projects/-/serviceAccounts/target:generateAccessToken"}
USER = {
    "type": "authorized_user",
    "client_id": "c",
    "client_secret": SECRET,
    "refresh_token": "user",
    "token_uri": "$URL/oauth/token",
}
KEY = {
    "type": "service_account",
    "client_email": "account",
    "private_key": "$PRIVATE_KEY",
    "private_key_id": "1",
    "project_id": "p",
    "token_uri": "$URL/oauth/token",
}
WORKFORCE = USER | {"type": "external_account_authorized_user", "token_url": "$URL/oauth/token"}
GCLOUD: dict[str, str | None] = {"~/.config/gcloud/application_default_credentials.json": json.dumps(USER)}
IN_JSON = {"type": "json", "subject_token_field_name": "value"}
PROGRAM = adc(federation(executable={"command": "/bin/cat $HOME/out"})) | {
    "~/out": json.dumps(
        {"version": 1, "success": True, "token_type": JWT, "id_token": "program", "expiration_time": 4102444800}
    )
}
TRUST: dict[str, str | None] = {"SSL_CERT_FILE": "$CA"}
OWN_VARIABLE = "google-auth does not know this variable"

GOOGLE = [
    Setup("machine", {}, "machine", "metadata server"),
    Setup("machine and proxy", PROXY, "machine", reference=DIRECT),
    Setup(
        "stray variables",
        {"SERVICE_ACCOUNT": "shop", "GOOGLE_APPLICATION_CREDENTIALS": "", "GOOGLE_BEARER_TOKEN": ""},
        "machine",
    ),
    Setup("key before gcloud", adc(KEY) | GCLOUD, "account", "key of account"),
    Setup("endpoint with a slash", {"GOOGLE_BASE_URL": "$URL/"}, "machine"),
    Setup("gcloud", GCLOUD, "user", "authorized_user"),
    Setup("gcloud elsewhere", GCLOUD | {"CLOUDSDK_CONFIG": "$HOME/other"}, "machine"),
    Setup("workforce user", adc(WORKFORCE), "user"),
    Setup("federation with a file", adc(federation()), "job", "external_account"),
    Setup("federation with a URL", adc(federation(url="$URL/job", format=IN_JSON)), "from-url"),
    Setup("federation with a program", PROGRAM | {"GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES": "1"}, "program"),
    Setup("program that is not allowed", PROGRAM, ERROR, "ALLOW_EXECUTABLES"),
    Setup("federation and impersonation", TRUST | adc(federation() | TARGET), "impersonated(job)"),
    Setup("impersonation by a user", TRUST | adc(impersonation(USER)), "impersonated(user)"),
    Setup("impersonation by a key", TRUST | adc(impersonation(KEY)), "impersonated(account)"),
    Setup("refused token", adc(federation()) | {"~/token": f"revoked{SECRET}"}, ERROR, "The token is revoked"),
    Setup(
        "token in another member",
        adc(federation(file="$HOME/t", format=IN_JSON)) | {"~/t": json.dumps({"id": SECRET})},
        ERROR,
        "`value`",
    ),
    Setup(
        "content instead of a path",
        {"GOOGLE_APPLICATION_CREDENTIALS": json.dumps(USER)},
        ERROR,
        "GOOGLE_APPLICATION_CREDENTIALS",
    ),
    Setup(
        "key in a variable",
        adc(USER) | {"GOOGLE_SERVICE_ACCOUNT_KEY": json.dumps(KEY)},
        "account",
        reference=("user", OWN_VARIABLE),
    ),
    Setup("token in a variable", {"GOOGLE_BEARER_TOKEN": "given\n"}, "given", reference=("machine", OWN_VARIABLE)),
    Setup(
        "file in an option",
        adc(USER) | {"GOOGLE_BEARER_TOKEN": "given", "--application_credentials": "$HOME/adc.json"},
        "user",
    ),
]

STRING = "AZURE_STORAGE_CONNECTION_STRING"
WITH_KEY = f"DefaultEndpointsProtocol=http;AccountName=shop;AccountKey={SECRET}AA==;BlobEndpoint=$URL/shop;"
SHOP: dict[str, str | None] = {"AZURE_STORAGE_ACCOUNT_NAME": "shop", "AZURE_STORAGE_ENDPOINT": "$URL"}
PRINCIPAL = SHOP | {"AZURE_CLIENT_ID": "principal", "AZURE_CLIENT_SECRET": SECRET, "AZURE_TENANT_ID": "t"}

AZURE = [
    Setup(
        "managed identity, proxy and empty key", SHOP | PROXY | {"AZURE_STORAGE_KEY": ""}, "machine", "managed identity"
    ),
    Setup("connection string with a key", {STRING: WITH_KEY}, "SharedKey shop", STRING),
    Setup(
        "connection string with a SAS",
        {STRING: f"BlobEndpoint=$URL/shop;SharedAccessSignature=sv=1&sig={SECRET}"},
        "SAS",
    ),
    Setup("endpoint with a slash", SHOP | {"AZURE_STORAGE_ENDPOINT": "$URL/shop/"}, "machine"),
    Setup("emulator", {STRING: "UseDevelopmentStorage=true"}, "SharedKey devstoreaccount1"),
    Setup("connection string of another account", SHOP | {STRING: WITH_KEY, "--account_name": "other"}, "machine"),
    Setup("principal before a connection string", PRINCIPAL | {STRING: WITH_KEY}, "principal", "AZURE_CLIENT_SECRET"),
    Setup("connection string in an option", PRINCIPAL | {"--connection_string": WITH_KEY}, "SharedKey shop"),
    Setup("SAS in an option", SHOP | {"AZURE_STORAGE_KEY": SECRET, "--sas_token": f"sig={SECRET}"}, "SAS"),
    Setup("half of a principal", PRINCIPAL | {"AZURE_TENANT_ID": ""}, ERROR, "AZURE_TENANT_ID"),
    Setup("key as connection string", SHOP | {STRING: f"{SECRET}AA=="}, ERROR, STRING),
    Setup("connection string as key", SHOP | {"AZURE_STORAGE_KEY": WITH_KEY}, ERROR, "AZURE_STORAGE_KEY"),
    Setup("connection string as account", SHOP | {"--account_name": WITH_KEY}, ERROR, "account_name"),
    Setup("SAS in the endpoint", SHOP | {"--endpoint": f"$URL?sig={SECRET}"}, ERROR, "option endpoint"),
    Setup("key in the name of an option", SHOP | {f"--account_key:{SECRET}": "="}, ERROR, "not an option"),
    Setup("key as switch", SHOP | {"AZURE_USE_AZURE_CLI": SECRET}, ERROR, "AZURE_USE_AZURE_CLI"),
]

PAST = "2020-01-01T00:00:00Z"
# The steps of each list happen under one running process. A step with `says` waits for these words in its log.
RENEWALS = [
    (
        "s3",
        [
            Setup("keys in a file", DEFAULT, "default"),
            Setup("emptied", {CREDENTIALS: ""}, "default", "keys are missing"),
            Setup("rotated", {CREDENTIALS: f"[default]\n{keys('new')}"}, "new"),
        ],
    ),
    (
        "s3",
        [
            Setup("assumed role", ASSUMED, "writer(base)+"),
            Setup("rotated", {CREDENTIALS: f"[base]\n{keys('new')}"}, "writer(new)+"),
        ],
    ),
    ("s3", [Setup("web identity", WEB, "pod(jwt1)+"), Setup("rotated", {"~/token": "jwt2"}, "pod(jwt2)+")]),
    (
        "s3",
        [
            Setup("process", PROCESS | {"~/keys.json": process("old", Expiration=PAST)}, "old"),
            Setup("rotated", PROCESS, "process"),
        ],
    ),
    (
        "s3",
        [
            Setup("refused keys", PROCESS | {"~/keys.json": process("withdrawn")}, "withdrawn"),
            Setup("rotated", PROCESS, "process"),
        ],
    ),
    (
        "gs",
        [
            Setup("key file", adc(KEY), "account"),
            Setup("damaged", adc(KEY | {"private_key": SECRET}), "account", "stays as it was"),
            Setup("rotated", adc(KEY | {"client_email": "new"}), "new"),
        ],
    ),
    ("gs", [Setup("user", adc(USER), "user"), Setup("logged in again", adc(USER | {"refresh_token": "new"}), "new")]),
    (
        "gs",
        [
            Setup("federation", adc(federation()), "job"),
            Setup("refused", {"~/token": "revoked"}, "job", "revoked"),
            Setup("rotated", {"~/token": "new"}, "new"),
        ],
    ),
]
