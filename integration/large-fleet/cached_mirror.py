"""An S3 server, and nginx in front of it with the configuration of docs/large-fleets.md, for large_fleet.py."""

import hashlib
import hmac
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SERVERS = (ROOT / os.environ.get("HOLLOWCAST_SERVERS", "target/servers")).resolve()
KEY, SECRET, REGION = "hollowcast", "hollowcast-secret", "us-east-1"
DEADLINE_S = 300

# Surrounds the configuration of the page. Each cache reaches the store from an address of its own.
NGINX = """
daemon off; user root; worker_processes 2; pid nginx.pid; error_log error.log;
events {{ worker_connections 4096; }}
http {{
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
    log_format requests "$uri $http_range";
    access_log requests.log requests if=$http_user_agent;
    log_format fetches "$uri $upstream_bytes_received";
    access_log fetches.log fetches if=$upstream_addr;
    log_subrequest on;
    ssl_certificate ../tls.crt; ssl_certificate_key ../tls.key;
    proxy_bind {address};
    {page}
}}
"""
LOG_LINE = re.compile(r"\] (\S+) \S+ \S+ (\S+) (\S+)(?: \S+){8} (\S+)")


@dataclass
class Request:
    """A request that has reached the store."""

    address: str
    operation: str
    key: str
    role: str

    def dollars(self) -> float:
        """The price in docs/clouds/costs.md."""
        return 0.0004 / 1000 if self.operation in ("s3_GetObject", "s3_HeadObject") else 0.005 / 1000


@dataclass
class Cache:
    """A running nginx."""

    process: subprocess.Popen[bytes]
    port: int
    tls_port: int
    address: str
    folder: Path

    def url(self, dataset: str) -> str:
        return f"http://127.0.0.1:{self.port}/{dataset}"


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def until(holds: Callable[[], object], what: str) -> None:
    end = time.monotonic() + DEADLINE_S
    while not holds():
        if time.monotonic() > end:
            sys.exit(f"error: waited {DEADLINE_S} s for {what}")
        time.sleep(0.05)


def status_of(port: int, method: str, path: str, body: bytes = b"", headers: dict[str, str] | None = None) -> int:
    connection = HTTPConnection("127.0.0.1", port, timeout=DEADLINE_S)
    try:
        connection.request(method, path, body, headers or {})
        return connection.getresponse().status
    except ConnectionRefusedError:
        return 0
    finally:
        connection.close()


def end(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Site:
    """The buckets `source` and `mirror`, of which everybody may read the second. All processes end with `stack`."""

    def __init__(self, program: Path, folder: Path, stack: ExitStack) -> None:
        self.program, self.folder, self.stack = program, folder, stack
        self.port, self.caches, self.processes = free_port(), 0, 0
        self.variables = {"PATH": os.environ["PATH"], "AWS_ENDPOINT": f"http://127.0.0.1:{self.port}"}
        self.variables |= {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION}
        for bucket in ("source", "mirror"):
            (folder / "data" / bucket).mkdir(parents=True)
        options = ["--port", f"127.0.0.1:{self.port}", "--keep-alive", "--quiet", f"--access-log={folder}/store.log"]
        keys = {"ROOT_ACCESS_KEY_ID": KEY, "ROOT_SECRET_ACCESS_KEY": SECRET}
        self.store = self.serve([str(SERVERS / "versitygw/versitygw"), *options, "posix", "data"], self.port, keys)
        self.allow_reading()
        key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -subj /CN=cache"
        uses = "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
        subprocess.run(f"openssl req -x509 {key} {uses}".split(), cwd=folder, check=True, capture_output=True)

    def start(self, command: list[str], variables: dict[str, str], output: int) -> subprocess.Popen[bytes]:
        self.processes += 1
        variables = variables | {"HOLLOWCAST_STATE_DIR": str(self.folder / f"state-{self.processes}")}
        process = subprocess.Popen(command, cwd=self.folder, env=variables, stdout=output, start_new_session=True)
        self.stack.callback(end, process)
        return process

    def serve(self, command: list[str], port: int, variables: dict[str, str]) -> subprocess.Popen[bytes]:
        process = self.start(command, variables, subprocess.DEVNULL)
        until(lambda: process.poll() is not None or status_of(port, "GET", "/"), command[0])
        if process.poll() is not None:
            sys.exit(f"error: {command[0]} has ended")
        return process

    def hollowcast(self, role: str, *arguments: str) -> subprocess.Popen[bytes]:
        """Starts a command with credentials. The log of the store names its role."""
        variables = self.variables | {"AWS_USER_AGENT": role}
        return self.start([str(self.program), *arguments], variables, subprocess.DEVNULL)

    def watch(self, url: str, *options: str) -> subprocess.Popen[bytes]:
        """Starts a consumer without credentials."""
        command = [str(self.program), "watch", url, "--heap", "--json", "--poll=500ms", *options]
        return self.start(command, {"SSL_CERT_FILE": "tls.crt"}, subprocess.PIPE)

    def cache(self) -> Cache:
        self.caches += 1
        port, tls_port = free_port(), free_port()
        address, folder = f"127.0.0.{self.caches + 1}", self.folder / f"nginx-{self.caches}"
        [page] = re.findall(r"```nginx\n(.*?)```", (ROOT / "docs/large-fleets.md").read_text(), re.DOTALL)
        for old, new in [
            ("/var/cache/hollowcast", "cache"),
            ("listen 8080", f"listen 127.0.0.1:{port}; listen 127.0.0.1:{tls_port} ssl"),
            ("https://acme-mirror.s3.eu-central-1.amazonaws.com", f"http://127.0.0.1:{self.port}/mirror"),
        ]:
            assert old in page, f"the page lacks {old}"
            page = page.replace(old, new)
        folder.mkdir()
        (folder / "nginx.conf").write_text(NGINX.format(address=address, page=page))
        process = self.serve([str(SERVERS / "nginx/nginx"), "-p", str(folder), "-c", "nginx.conf"], port, {})
        return Cache(process, port, tls_port, address, folder)

    def requests(self) -> list[Request]:
        found = (LOG_LINE.search(line) for line in (self.folder / "store.log").read_text().split("\n")[:-1])
        return [Request(*it.groups()) for it in found if it]

    def allow_reading(self) -> None:
        """Sets the policy of the bucket, in a request with a signature of version 4."""
        right = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::mirror/*"}
        body = json.dumps({"Statement": [right]}).encode()
        now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        headers = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/s3/aws4_request"
        lines = "".join(f"{name}:{value}\n" for name, value in headers.items())
        request = f"PUT\n/mirror\npolicy=\n{lines}\n{names}\n{digest}"
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
        key = f"AWS4{SECRET}".encode()
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        signature = f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, Signature={key.hex()}"
        status = status_of(self.port, "PUT", "/mirror?policy=", body, headers | {"authorization": signature})
        if status not in (200, 204):
            sys.exit(f"error: the store answers the policy with {status}")
