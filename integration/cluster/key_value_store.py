"""The key-value store of the chart takes writes and feeds a dataset, also while a pod is deleted."""

import os
from pathlib import Path

from commands import expect, say, shell, until
from namespace import BUS, SMALL, STORE, apply, await_rollouts, helm_upgrade, image, kubectl, manifest, operate

NODES = 3
WRITES = 20
NEW = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 1"


def issue(folder: Path, name: str, *hosts: str) -> None:
    """Makes a Secret with a certificate, as cert-manager would."""
    names = ",".join(f"DNS:{host}" for host in hosts)
    extensions = f"-addext basicConstraints=CA:FALSE -addext 'subjectAltName={names}'"
    shell(f"{NEW} -subj /CN={name} -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key {extensions}", folder)
    shell(f"kubectl create secret generic {name} --from-file ca.crt --from-file tls.crt --from-file tls.key", folder)


def make_volumes(space: str) -> None:
    """The trial's own node has no provisioner. Other clusters need a default storage class."""
    on_node = {"key": "kubernetes.io/hostname", "operator": "Exists"}
    for number in range(NODES):
        path = Path("/var/lib/volumes", space, str(number))
        path.mkdir(parents=True)
        volume = {
            "capacity": {"storage": "10Gi"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": str(path)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
        }
        apply(manifest("PersistentVolume", f"{space}-{number}", volume))


def write(node: int, prefix: str) -> None:
    line = f"for n in $(seq {WRITES}); do hollowcast-kv set {prefix}-$n value-$n; done"
    kubectl("exec", f"hollowcast-kv-{node}", "--", "sh", "-ec", line)


def await_records(count: int) -> None:
    listing = "curl --silent --fail 'http://hollowcast-reader/api'"
    until(f"the reader has {count} records", lambda: f'"records":{count},' in operate(listing).partition('"events"')[0])


def try_key_value_store(folder: Path) -> None:
    space = kubectl("config", "view", "--minify", "--output", "jsonpath={..namespace}")
    shell(f"{NEW} -subj /CN=ca -keyout ca.key -out ca.crt", folder)
    issue(folder, "node-tls", f"hollowcast-kv.{space}.svc", f"*.hollowcast-kv.{space}.svc")
    issue(folder, "feed-tls", f"hollowcast-feed.{space}.svc")
    if os.environ.get("OWN_NODE"):
        make_volumes(space)
    feed = {"tlsSecret": "feed-tls", "resources": SMALL}
    kv = {"enabled": True, "tlsSecret": "node-tls", "resources": SMALL, "feed": feed}
    common = {"url": "s3://acme-data/flags", "image": image("today"), "bus": BUS, "env": STORE}
    helm_upgrade({**common, "reader": {"replicas": 1, "allowAnonymous": True}, "kv": kv})
    kubectl("exec", "hollowcast-kv-0", "--", "hollowcast-kv", "set", "checkout", "on")
    say(kubectl("exec", "hollowcast-kv-0", "--", "hollowcast-kv", "status"))
    await_records(1)
    for node in range(NODES):
        say(f"deleting the pod of node {node + 1}, and writing meanwhile")
        kubectl("delete", "pod", f"hollowcast-kv-{node}", "--wait=false")
        write((node + 1) % NODES, f"without-{node}")
        await_records(1 + (node + 1) * WRITES)
        await_rollouts("statefulset/hollowcast-kv")
    found = kubectl("exec", "hollowcast-kv-0", "--", "hollowcast-kv", "get", "without-0-7")
    expect("value-7" in found, "a node that was away has the writes", found)
