"""A namespace with an S3 server, NATS, and a pod for the commands of an operator."""

import json
import os
import secrets
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from commands import ROOT, TrialError, run, say

Object = dict[str, Any]
CHART = str(ROOT / "helm/hollowcast")
BUS = "nats://nats:4222"
STORE = [
    {"name": "AWS_REGION", "value": "eu-central-1"},
    {"name": "AWS_ENDPOINT_URL", "value": "http://s3:7070"},
    {"name": "AWS_ACCESS_KEY_ID", "value": "trial"},
    {"name": "AWS_SECRET_ACCESS_KEY", "value": "only-for-this-trial"},
]
# A cluster of one node has few processors to request.
SMALL = {"requests": {"cpu": "10m", "memory": "16Mi"}}


def image(tag: str) -> str:
    return f"{os.environ.get('CLUSTER_REGISTRY') or 'localhost'}/hollowcast:{tag}"


def kubectl(*arguments: str, stdin: str = "") -> str:
    return run("kubectl", *arguments, stdin=stdin)


def apply(*objects: Object) -> None:
    kubectl("apply", "--filename", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def manifest(kind: str, name: str, spec: Object) -> Object:
    version = "apps/v1" if kind == "Deployment" else "v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def service(name: str, port: int, selector: Object | None = None) -> Object:
    return manifest("Service", name, {"selector": selector or {"app": name}, "ports": [{"port": port}]})


def deployment(name: str, port: int, line: str, replicas: int = 1, **fields: object) -> Object:
    """Returns pods that run a line of the shell in the image of the tools."""
    container = {"name": name, "image": image("tools"), "command": ["sh", "-c", line], "workingDir": "/tmp"}
    probe = {"tcpSocket": {"port": port}, "periodSeconds": 2}
    pod = {"containers": [{**container, "readinessProbe": probe, **fields}], "terminationGracePeriodSeconds": 20}
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    selector = {"matchLabels": {"app": name}}
    return manifest("Deployment", name, {"replicas": replicas, "selector": selector, "template": template})


def await_rollouts(*workloads: str) -> None:
    for workload in workloads:
        kubectl("rollout", "status", workload, "--timeout", "6m")


def pods(selector: str = "") -> list[Object]:
    """Returns the pods that are not being deleted."""
    found = json.loads(kubectl("get", "pods", "--selector", selector, "--output", "json"))["items"]
    return [pod for pod in found if "deletionTimestamp" not in pod["metadata"]]


def operate(line: str, stdin: str = "") -> str:
    """Runs a line of the shell in the operator's pod, whose folder the Service `tools` serves."""
    return kubectl("exec", "--stdin", "deployment/tools", "--", "sh", "-ec", line, stdin=stdin)


def get(url: str, options: str = "") -> Any:
    return json.loads(operate(f"curl --silent --show-error --fail-with-body --max-time 10 {options} '{url}'"))


def helm_upgrade(values: Object, chart: str = CHART) -> None:
    options = ["--install", "--wait", "--timeout", "8m", "--values", "-"]
    run("helm", "upgrade", "hollowcast", chart, *options, stdin=json.dumps(values))


def new_key(folder: Path, name: str) -> str:
    """Writes a signing key into the folder and into the operator's pod. Returns its public form."""
    key = folder / f"{name}.pem"
    run("openssl", "genpkey", "-algorithm", "ed25519", "-out", str(key))
    operate(f"umask 077; cat > {key.name}", key.read_text())
    return run("openssl", "pkey", "-in", str(key), "-pubout").splitlines()[1]


def start_servers() -> None:
    # Process 1 of a container cannot be frozen.
    s3 = "mkdir -p store/acme-data; versitygw -q --region eu-central-1 posix /tmp/store & echo $! > pid; trap exit TERM; wait"
    login = [{**each, "name": each["name"].replace("AWS", "ROOT")} for each in STORE[2:]]
    apply(
        deployment("s3", 7070, s3, env=login),
        deployment("nats", 4222, "exec nats-server --jetstream --store_dir /tmp"),
        deployment("tools", 8080, "exec shop files /tmp", env=[*STORE, {"name": "HOLLOWCAST_BUS", "value": BUS}]),
        service("s3", 7070),
        service("nats", 4222),
        service("tools", 8080),
    )
    await_rollouts("deployment/s3", "deployment/nats", "deployment/tools")


def describe() -> None:
    """Prints what explains a failure."""
    print(kubectl("get", "pods"), kubectl("get", "events", "--field-selector", "type=Warning"))
    for pod in pods():
        try:
            print(kubectl("logs", pod["metadata"]["name"], "--all-containers", "--prefix", "--tail", "6"))
        except TrialError as error:
            print(error)


@contextmanager
def namespace(part: str) -> Iterator[Path]:
    """Directs all commands to a new namespace, through a copy of the kubeconfig. Yields a temporary folder."""
    name, given = f"hollowcast-{part}-{secrets.token_hex(3)}", os.environ["KUBECONFIG"]
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        (folder / "kubeconfig").write_text(kubectl("config", "view", "--raw", "--flatten", "--minify"))
        shutil.copytree(CHART, folder / "helm/hollowcast")
        os.environ["KUBECONFIG"] = str(folder / "kubeconfig")
        say(f"== {part}, in the namespace {name}")
        kubectl("create", "namespace", name)
        try:
            kubectl("config", "set-context", "--current", "--namespace", name)
            start_servers()
            yield folder
        except TrialError:
            describe()
            raise
        finally:
            kubectl("delete", "namespace", name)
            os.environ["KUBECONFIG"] = given
