"""MinIO with TLS and the policies of docs/clouds/aws.md. Clients know it only from their AWS profile."""

import json
import re
import secrets
import time

from .site import ROLES, ROOT, SERVERS, Site

PORT = 9000
LIFETIME_SECONDS = 10
# A program that ignores its profile then fails at MinIO, and asks no metadata service.
NO_INSTANCE_ROLE = dict.fromkeys(
    ("AWS_METADATA_ENDPOINT", "AWS_EC2_METADATA_SERVICE_ENDPOINT"), f"http://127.0.0.1:{PORT}"
)
CREDENTIAL_PROCESS = f"""read -r key secret <"$1"
printf '{{"Version": 1, "AccessKeyId": "%s", "SecretAccessKey": "%s", "Expiration": "%s"}}' \\
    "$key" "$secret" "$(date -u -d '{LIFETIME_SECONDS} seconds' +%FT%TZ)"
"""


class Store:
    def __init__(self, site: Site) -> None:
        self.site, self.password = site, secrets.token_hex(16)
        site.write("certs/public.crt", site.certificate.read_text())
        site.write("certs/private.key", site.key.read_text())
        site.write(".mc/certs/CAs/ca.crt", site.authority.read_text())
        self.start()
        self.administer("mb", "store/acme-data")
        page = (ROOT / "docs/clouds/aws.md").read_text()
        policies = [block for block in re.findall(r"```json\n(.*?)```", page, re.DOTALL) if "Statement" in block]
        for role, policy in zip(ROLES, policies, strict=False):
            self.administer("admin", "policy", "create", "store", role, str(site.write("policy.json", policy)))
        self.users = [self.add_user(role) for role in ROLES]
        script = site.write("credentials.sh", CREDENTIAL_PROCESS)
        profiles = (
            f"[profile {role}]\nregion = us-east-1\nendpoint_url = https://127.0.0.1:{PORT}\n"
            f'credential_process = sh "{script}" "{site.folder}/{role}.keys"\n'
            for role in (*ROLES, "revoked")
        )
        site.write(".aws/config", "".join(profiles))

    def variables(self, role: str) -> dict[str, str]:
        return {"AWS_PROFILE": role, "AWS_CA_BUNDLE": str(self.site.authority), **NO_INSTANCE_ROLE}

    def rotate(self) -> None:
        """Issues new keys, and deletes the old ones once they have expired."""
        self.site.write("revoked.keys", (self.site.folder / "consumer.keys").read_text())
        old, self.users = self.users, [self.add_user(role) for role in ROLES]
        time.sleep(LIFETIME_SECONDS + 1)
        for user in old:
            self.administer("admin", "user", "remove", "store", user)

    def freeze_hint(self) -> None:
        """Keeps the producer from updating the object that followers poll, so only the bus can tell of a version."""
        rule = {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::acme-data/*/hints/announced"}
        policy = self.site.write("policy.json", json.dumps({"Version": "2012-10-17", "Statement": [rule]}))
        self.administer("admin", "policy", "create", "store", "no-hint", str(policy))
        self.administer("admin", "policy", "attach", "store", "no-hint", "--user", self.users[0])

    def restart(self) -> None:
        self.site.stop("minio")
        self.start()

    def start(self) -> None:
        command = [
            str(SERVERS / "minio/minio"),
            "server",
            "objects",
            "--address",
            f"127.0.0.1:{PORT}",
            "--certs-dir",
            "certs",
        ]
        self.site.start(
            "minio",
            PORT,
            *command,
            MINIO_ROOT_USER="admin",
            MINIO_ROOT_PASSWORD=self.password,
            MINIO_BROWSER="off",
            MINIO_UPDATE="off",
        )
        self.administer("ready", "store")

    def add_user(self, role: str) -> str:
        key, secret = role + secrets.token_hex(4), secrets.token_hex(16)
        self.administer("admin", "user", "add", "store", key, secret)
        self.administer("admin", "policy", "attach", "store", role, "--user", key)
        self.site.write(f"{role}.keys", f"{key} {secret}\n")
        return key

    def administer(self, *arguments: str) -> None:
        self.site.run(SERVERS / "minio/mc", *arguments, MC_HOST_store=f"https://admin:{self.password}@127.0.0.1:{PORT}")
