"""Three NATS servers with TLS, JWT authentication and the permissions of docs/clouds/nats.md."""

import asyncio
import base64
import json
import secrets
import ssl
import time
from collections.abc import Callable

import nats
import nkeys

from .site import ROLES, SERVERS, Site, answer_of, until

NODES = range(3)
# The ports of the first server.
CLIENTS, ROUTES, MONITOR = 4222, 6222, 8222
KEYS, READ = "$KV.hollowcast.>", "$JS.API.DIRECT.GET.KV_hollowcast.>"
MAY_PUBLISH = {"admin": [">"], "producer": [KEYS, READ], "consumer": [READ]}
UNLIMITED = dict.fromkeys(("subs", "data", "payload"), -1)


class Identity:
    """An operator, an account or a user."""

    def __init__(self, kind: str) -> None:
        prefix = getattr(nkeys, f"PREFIX_BYTE_{kind.upper()}")
        self.kind, self.pair = kind, nkeys.from_seed(nkeys.encode_seed(secrets.token_bytes(32), prefix))
        self.name: str = self.pair.public_key.decode()

    def issue(self, subject: Identity, **claims: object) -> str:
        """Returns a JWT."""

        def encode(data: bytes) -> bytes:
            return base64.urlsafe_b64encode(data).rstrip(b"=")

        claims |= {"type": subject.kind, "version": 2}
        body = {"iat": int(time.time()), "iss": self.name, "sub": subject.name, "nats": claims}
        signed = b".".join(encode(json.dumps(part).encode()) for part in ({"typ": "JWT", "alg": "ed25519-nkey"}, body))
        return (signed + b"." + encode(self.pair.sign(signed))).decode()


def is_healthy() -> bool:
    return all(answer_of(MONITOR + node, "/healthz") for node in NODES)


class NatsBus:
    refusal = "refuses the credentials"

    def __init__(self, site: Site) -> None:
        self.site = site
        self.operator, self.system, self.account = Identity("operator"), Identity("account"), Identity("account")
        self.revocations: dict[str, int] = {}
        self.users = [self.add_user(role) for role in ROLES]
        for node in NODES:
            self.start(node)
        until(is_healthy, "the cluster has formed")
        self.add_user("admin")
        until(lambda: asyncio.run(self.create_bucket()), "the bucket has three replicas")

    def variables(self, role: str) -> dict[str, str]:
        return {
            "HOLLOWCAST_BUS": ",".join(f"tls://127.0.0.1:{CLIENTS + node}" for node in NODES),
            "NATS_CA": str(self.site.authority),
            "NATS_CREDS": f"{self.site.folder}/{role}.creds",
        }

    def rotate(self) -> None:
        """Issues new credentials. Each server refuses the old ones after its restart."""
        self.site.write("revoked.creds", (self.site.folder / "consumer.creds").read_text())
        self.revocations |= dict.fromkeys(self.users, int(time.time()))
        self.users = [self.add_user(role) for role in ROLES]

    def restart(self, meanwhile: Callable[[], None]) -> None:
        """Restarts the servers in turn, so that each client loses its connection."""
        for node in NODES:
            self.site.stop(f"nats-{node}")
            if node == 0:
                meanwhile()
            self.start(node)
            until(is_healthy, "the server has joined again")

    def start(self, node: int) -> None:
        limits = UNLIMITED | {"conn": -1}
        storage = dict.fromkeys(("mem_storage", "disk_storage", "streams", "consumer"), -1)
        routes = [f"nats://127.0.0.1:{ROUTES + other}" for other in NODES]
        issue = self.operator.issue
        settings = {
            "server_name": f"nats-{node}",
            "listen": f"127.0.0.1:{CLIENTS + node}",
            "http": f"127.0.0.1:{MONITOR + node}",
            "cluster": {"name": "production", "listen": f"127.0.0.1:{ROUTES + node}", "routes": routes},
            "jetstream": {"store_dir": f"nats-{node}"},
            "tls": {"cert_file": str(self.site.certificate), "key_file": str(self.site.key), "timeout": 20},
            "operator": issue(self.operator),
            "system_account": self.system.name,
            "resolver": "MEMORY",
            "resolver_preload": {
                self.system.name: issue(self.system, limits=limits),
                self.account.name: issue(self.account, limits=limits | storage, revocations=self.revocations),
            },
        }
        path = self.site.write(f"nats-{node}.conf", json.dumps(settings, indent=2))
        self.site.start(f"nats-{node}", CLIENTS + node, SERVERS / "nats-server/nats-server", "-c", path)

    def add_user(self, role: str) -> str:
        user = Identity("user")
        token = self.account.issue(
            user, pub={"allow": MAY_PUBLISH[role]}, sub={"allow": [KEYS, "_INBOX.>"]}, **UNLIMITED
        )
        parts = {"NATS USER JWT": token, "USER NKEY SEED": user.pair.seed.decode()}
        blocks = (f"-----BEGIN {name}-----\n{text}\n------END {name}------\n" for name, text in parts.items())
        self.site.write(f"{role}.creds", "\n".join(blocks))
        return user.name

    async def create_bucket(self) -> bool:
        tls, credentials = ssl.create_default_context(cafile=self.site.authority), f"{self.site.folder}/admin.creds"
        async with await nats.connect(f"tls://127.0.0.1:{CLIENTS}", tls=tls, user_credentials=credentials) as client:
            try:
                await client.jetstream().create_key_value(bucket="hollowcast", direct=True, replicas=len(NODES))
            except nats.errors.Error as error:
                print(f"the cluster is not ready: {error}")
                return False
        return True
