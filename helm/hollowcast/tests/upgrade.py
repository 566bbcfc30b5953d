"""upgrade.py COMMIT HELM...: upgrades releases of that commit's chart on a real API server without nodes.

docs/internals/cluster.md says what it needs.
"""

import json
import os
import secrets
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, chdir
from pathlib import Path
from typing import Any

CHART = Path(__file__).resolve().parent.parent
KINDS = "deploy,sts,ds,svc,cm,sa,pdb,ing,netpol,podmonitors,prometheusrules,certificates"
# Names of releases, with their values in ci/.
RELEASES = {
    "shop": "own-pods",
    "hollowcast": "parts",
    "a" * 38: "kv",
    "b" * 53: "guarded",
    "c" * 40: "parts",
    "nodes": "node-reader",
    "1.x": "postgres --set=reader.enabled=false",
}
# Both charts accept this choice of who may read.
TOKEN = "--set=reader.secrets[0]=api-token"


def run(command: str, given: str | None = None) -> str:
    return subprocess.check_output(command.split(), input=given, text=True, timeout=120)


def start_api_server(stack: ExitStack) -> None:
    if [name for _, name in socket.if_nameindex() if "state UP" in run(f"ip link show {name}")]:
        raise SystemExit("this test needs a network of its own: run it with unshare --map-root-user --net")
    run("ip link set lo up")
    run("openssl genrsa -out key.pem")
    token = secrets.token_hex()
    Path("tokens").write_text(f"{token},test,test,system:masters")
    log = stack.enter_context(Path("log").open("w"))  # noqa: SIM115 (the stack closes it)
    api_server = """kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=. --token-auth-file=tokens
        --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none
        --service-account-issuer=test --service-account-key-file=key.pem --service-account-signing-key-file=key.pem"""
    for command in "etcd --unsafe-no-fsync", api_server:
        stack.callback(stack.enter_context(subprocess.Popen(command.split(), stdout=log, stderr=log)).kill)
    os.environ.update(KUBECONFIG=str(Path("config").resolve()), KUBECACHEDIR="cache")
    run("kubectl config set-cluster test --server=https://127.0.0.1:6443 --certificate-authority=apiserver.crt")
    run(f"kubectl config set-credentials test --token={token}")
    run("kubectl config set-context test --cluster=test --user=test")
    run("kubectl config use-context test")
    deadline = time.monotonic() + 120
    while subprocess.call(["kubectl", "get", "--raw=/readyz"], stdout=log, stderr=log):
        assert time.monotonic() < deadline, Path("log").read_text()
        time.sleep(2)


def define(kind: str, group: str) -> None:
    """Adds a custom resource that accepts any content."""
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}"},
        "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions},
    }
    run("kubectl create --filename=-", json.dumps(definition))
    run(f"kubectl wait --for=condition=Established crd/{plural}.{group}")


def objects() -> dict[str, Any]:
    """The identity and the specification of each object. Only the alerts may change."""
    return {
        f"{each['kind']}/{each['metadata']['name']}": (
            each["metadata"]["uid"],
            None if each["kind"] == "PrometheusRule" else each.get("spec"),
        )
        for each in json.loads(run(f"kubectl get {KINDS} --output=json"))["items"]
    }


def objects_stay(helm: str) -> None:
    for release, values in RELEASES.items():
        name, _, options = values.partition(" ")
        run(f"{helm} install {release} ./old --values=old/ci/{name}-values.yaml {TOKEN} {options}")
    before = objects()
    for release in RELEASES:
        run(f"{helm} upgrade {release} ./new {'--reuse-values' if release == 'shop' else ''}")
    after = objects()
    changed = [name for name in before | after if before.get(name) != after.get(name)]
    assert not changed, changed
    print(f"{len(after)} objects of {len(RELEASES)} releases stay")


def readers_stay(helm: str) -> None:
    def upgrade(release: str, chart: str, setting: str) -> int:
        run(f"{helm} upgrade --install {release} ./{chart} --values=old/ci/minimal-values.yaml {TOKEN} --set={setting}")
        return int(run(f"kubectl get deploy/{release}-hollowcast-reader --output=jsonpath={{.spec.replicas}}"))

    enabled = "reader.autoscaling.enabled=true"
    for release, setting in ("later", enabled), ("keda", "reader.replicas=null"):
        assert upgrade(release, "old", "reader.replicas=5") == upgrade(release, "new", setting) == 5
        run(f"kubectl scale deploy/{release}-hollowcast-reader --replicas=9")
        assert upgrade(release, "new", setting) == upgrade(release, "new", f"{setting},image=next") == 9
    upgrade("first", "new", enabled)
    run("kubectl scale deploy/first-hollowcast-reader --replicas=9")
    assert upgrade("first", "new", enabled) == 9
    assert " replicas:" not in run(f"{helm} get manifest first")
    print("9 scaled readers stay")


def main(commit: str, *helms: str) -> None:
    with tempfile.TemporaryDirectory() as folder, chdir(folder), ExitStack() as stack:
        archive = ["git", "archive", "--prefix=old/", f"--output={folder}/old.tar", commit]
        subprocess.run(archive, cwd=CHART, check=True)
        run("tar -xf old.tar")
        Path("new").symlink_to(CHART)
        start_api_server(stack)
        define("PodMonitor", "monitoring.coreos.com")
        define("PrometheusRule", "monitoring.coreos.com")
        define("Certificate", "cert-manager.io")
        for number, helm in enumerate(helms):
            print(run(f"{helm} version --short"), end="")
            run(f"kubectl create namespace test-{number}")
            run(f"kubectl config set-context test --namespace=test-{number}")
            objects_stay(helm)
            readers_stay(helm)
            for release in "1e3", "2.0" + "d" * 50:
                run(f"{helm} install {release} ./new --values=new/ci/own-pods-values.yaml")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        raise SystemExit(__doc__)
    main(*sys.argv[1:])
