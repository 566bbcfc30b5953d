"""Checks that Hollowcast chooses the same identity and host as boto3 and google-auth, and that it renews credentials.

Usage: compare.py PROGRAM [PART OF A NAME]

Needs Linux, and the folder of `scripts/servers.sh cloud-sdks` in PYTHONPATH. It moves into a network namespace that has
only loopback, so that no real credential service can be reached.
"""

import fcntl
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import time
from importlib import import_module
from pathlib import Path
from string import Template
from typing import Any
from unittest.mock import patch
from urllib.parse import urlsplit

from mock_cloud import SECRET, Cloud
from setups import AWS, AZURE, ERROR, GOOGLE, HOSTS, KEYS, NO_ENDPOINT, RENEWALS, Setup

PATIENCE = 90


class Trial:
    """Gives each set-up a fresh home folder and environment, in which all endpoints are those of the mock."""

    def __init__(self, program: Path, folder: Path) -> None:
        self.program, self.home, self.cloud = program, folder / "home", Cloud(folder)
        self.url = f"http://{self.cloud.host}"
        self.options: dict[str, str] = {}
        self.values = {
            "URL": self.url,
            "TLS_URL": self.cloud.tls_url,
            "CA": folder / "ca.pem",
            "HOME": self.home,
            "PRIVATE_KEY": (folder / "tls.key").read_text().replace("\n", "\\n"),
        }

    def prepare(self, setup: Setup) -> None:
        shutil.rmtree(self.home, ignore_errors=True)
        self.home.mkdir()
        self.cloud.callers.clear()
        self.options.clear()
        for name in set(os.environ) - {"LLVM_PROFILE_FILE"}:
            del os.environ[name]
        os.environ.update(
            HOME=str(self.home), PATH=os.defpath, AZURE_MSI_ENDPOINT=f"{self.url}/metadata/identity/oauth2/token"
        )
        for name in (
            "AWS_ENDPOINT_URL",
            "AWS_EC2_METADATA_SERVICE_ENDPOINT",
            "GOOGLE_BASE_URL",
            "AZURE_AUTHORITY_HOST",
            "AZURITE_BLOB_STORAGE_URL",
        ):
            os.environ[name] = self.url
        os.environ.update(GCE_METADATA_HOST=self.cloud.host, GCE_METADATA_IP=self.cloud.host)
        self.apply(setup)

    def apply(self, setup: Setup) -> None:
        for name, template in setup.given.items():
            value = Template(template or "").substitute(self.values)
            if template is None:
                del os.environ[name]
            elif name.startswith("--"):
                self.options[name[2:]] = value
            elif name.startswith("~/"):
                path = self.home / name[2:]
                path.parent.mkdir(parents=True, exist_ok=True)
                (self.home / "new").write_text(value)
                (self.home / "new").replace(path)
            else:
                os.environ[name] = value

    def identity(self) -> str:
        return " and ".join(sorted(set(self.cloud.callers))) or ERROR

    def boto3(self) -> None:
        session = import_module("boto3").Session(profile_name=self.options.pop("profile", None))
        keys = {f"aws_{name}": value for name, value in self.options.items()}
        client = session.client("s3", region_name=session.region_name or "us-east-1", **keys)
        client.list_objects_v2(Bucket="bucket")

    def google_auth(self) -> None:
        transport = import_module("google.auth.transport.requests").Request
        send = transport.__call__

        def send_to_mock(request: object, url: str, *arguments: object, **named: object) -> object:
            return send(request, re.sub("^https?://[^/]*", f"{self.url}/google", url), *arguments, **named)

        # Some of the library's addresses cannot be configured, and it would run `gcloud` to find a project.
        with patch.object(transport, "__call__", send_to_mock), patch.dict(os.environ, PATH=str(self.home)):
            credentials, _ = import_module("google.auth").default(scopes=["storage"], request=transport())
            credentials.refresh(transport())
            transport()(f"{self.url}/bucket", headers={"Authorization": f"Bearer {credentials.token}"})

    def compare(self, scheme: str, setup: Setup) -> bool:
        self.prepare(setup)
        options = [f"--store-option={name}={value}" for name, value in self.options.items()]
        command = [str(self.program), "check", f"{scheme}://bucket/d", "--read-only", "--log=debug", *options]
        # Piped records must not reach a program that prints credentials.
        ended = subprocess.run(command, input="id\n1\n", capture_output=True, text=True, timeout=PATIENCE, check=False)
        found, output = self.identity(), ended.stdout + ended.stderr
        is_right = found == setup.identity and setup.says in output and SECRET not in output
        is_right &= ended.returncode == (3 if found == ERROR else 0)
        line = f"{scheme}  {setup.name:40} {found:28}"
        if library := {"s3": self.boto3, "gs": self.google_auth}.get(scheme):
            self.prepare(setup)
            try:
                library()
            except Exception as error:  # noqa: BLE001 - The libraries have no common type of error.
                output += f"{library.__name__}: {error!r}"
            expected, reason = setup.reference or (setup.identity, "the same")
            is_right &= self.identity() == expected
            line += f" {library.__name__}: {self.identity()} ({reason})"
        print(line if is_right else f"FAILED {line}\n{output[-700:]}", flush=True)
        return is_right

    def compare_host(self, name: str, given: dict[str, str | None]) -> bool:
        """Sends nothing: an invalid option stops the program after it has logged its endpoint."""
        usual: dict[str, str | None] = {"AWS_DEFAULT_REGION": "us-west-2", "HTTPS_PROXY": "$URL"}
        self.prepare(Setup(name, usual | KEYS | NO_ENDPOINT | given, ERROR))
        command = [str(self.program), "versions", "s3://bucket/d", "--log=debug", "--store-option=checksum_algorithm=x"]
        ended = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, check=False)
        logged = re.search(r"the endpoint of s3://bucket is https://(\S+)", ended.stderr)
        found = logged[1] if logged else ERROR

        def stop(request: Any, **_: object) -> None:
            raise LookupError(urlsplit(request.url).hostname)

        expected = ERROR
        try:
            client = import_module("boto3").Session().client("s3")
            client.meta.events.register("before-send", stop)
            client.list_objects_v2(Bucket="bucket")
        except LookupError as host:
            expected = str(host)
        except import_module("botocore.exceptions").EndpointResolutionError:
            pass
        # Hollowcast has the bucket in the path, except for FIPS.
        is_right = found == (expected if "fips" in expected else expected.removeprefix("bucket."))
        line = f"s3  {name:40} {found} boto3: {expected}"
        print(line if is_right else f"FAILED {line}\n{ended.stderr[-700:]}", flush=True)
        return is_right

    def renews(self, scheme: str, steps: list[Setup]) -> bool:
        self.prepare(steps[0])
        # Google's library renews a token without a pause during its last 10 seconds.
        self.cloud.lifetime = 11 if scheme == "gs" else 2
        log = self.home / "log"
        command = [str(self.program), "serve", f"{scheme}://bucket/d", "--listen=127.0.0.1:0"]
        with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
            try:
                for step in steps:
                    self.apply(step)
                    deadline = time.monotonic() + PATIENCE
                    while step.identity not in self.cloud.callers or step.says not in log.read_text():
                        if time.monotonic() > deadline or process.poll() is not None:
                            print(f"FAILED renewal of {steps[0].name}: {step.name}\n{log.read_text()[-700:]}")
                            return False
                        time.sleep(0.05)
            finally:
                process.kill()
        is_right = set(self.cloud.callers) == {step.identity for step in steps}
        print(f"{'' if is_right else 'FAILED '}{scheme}  renewal of {steps[0].name:29} {self.identity()}", flush=True)
        return is_right


def isolate() -> None:
    if "HAS_OWN_NETWORK" not in os.environ:
        command = ["unshare", "--map-root-user", "--net", sys.executable, "-B", *sys.argv]
        os.execvpe(command[0], command, {**os.environ, "HAS_OWN_NETWORK": "yes"})
    set_interface_flags, up = 0x8914, 1
    with socket.socket() as control:
        fcntl.ioctl(control, set_interface_flags, struct.pack("16sH22x", b"lo", up))


def main(program: str, part: str = "") -> int:
    isolate()
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    with tempfile.TemporaryDirectory() as folder:
        trial = Trial(Path(program).resolve(), Path(folder))
        table = {"s3": AWS, "gs": GOOGLE, "az": AZURE}
        results = [
            trial.compare(scheme, setup) for scheme, setups in table.items() for setup in setups if part in setup.name
        ]
        results += [trial.compare_host(name, given) for name, given in HOSTS.items() if part in name]
        results += [trial.renews(scheme, steps) for scheme, steps in RENEWALS if part in f"renewal of {steps[0].name}"]
    print(f"{sum(results)} of {len(results)} set-ups pass")
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) in (2, 3) else __doc__)
