"""Follows docs/kubernetes.md from top to bottom, and checks that no setting is lost."""

import base64
import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from commands import ROOT, expect, run, say, shell, until
from namespace import STORE, Object, await_rollouts, deployment, get, image, kubectl, new_key, operate, pods

URL = "s3://acme-data/airports"
RECORD = "/api/airports/Airport/BIKF"
KV_SECTION = "The key-value store"
STAND_INS = {
    "https://data.example.com/": "http://tools:8080/",
    # Any other name will do for an upgrade. This image has the same program.
    "registry.example.com/hollowcast:NEW_VERSION": image("tools"),
}


def blocks() -> Iterator[tuple[str, str, str]]:
    """Yields the section, the language and the text of each block of code."""
    for section in (ROOT / "docs/kubernetes.md").read_text().split("\n## ")[1:]:
        for language, text in re.findall(r"^```(\w+)\n(.*?)^```", section, re.MULTILINE | re.DOTALL):
            yield section.partition("\n")[0], language, text


def merged(old: Any, new: Any) -> Any:
    if isinstance(old, dict) and isinstance(new, dict):
        return {**old, **{key: merged(old.get(key), value) for key, value in new.items()}}
    return new


def values_of(text: str) -> Any:
    for original, stand_in in STAND_INS.items():
        text = text.replace(original, stand_in)
    return yaml.safe_load(re.sub(r"registry\.example\.com/hollowcast:\S+", image("today"), text))


def forward(line: str) -> None:
    """Lets kubectl choose a free port, and looks a record up through it."""
    command = line.replace(" 8080:", " :").split()
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as forwarder:
        try:
            assert forwarder.stdout is not None
            address = forwarder.stdout.readline().split()[2]
            found = run("curl", "--silent", "--fail", "--noproxy", "*", f"http://{address}{RECORD}")
            expect("Keflavik" in found, "the forwarded port answers", found)
        finally:
            forwarder.terminate()


def adopt(folder: Path) -> None:
    """Takes the steps of docs/security.md. The next `helm upgrade` starts the producers again."""
    kubectl("scale", "deployment/hollowcast-producer", "--replicas", "0")
    kubectl("wait", "pods", "--selector", "app.kubernetes.io/component=producer", "--for", "delete", "--timeout", "2m")
    new_key(folder, "importer-1")
    (folder / "trust.toml").write_text(operate(f"hollowcast sign {URL} --adopt --signing-key importer-1.pem"))


def follow(folder: Path) -> None:
    values: Object = {}
    for section, language, text in blocks():
        if language == "yaml" and "airports.yaml" in text.partition("\n")[0]:
            values = merged(values, values_of(text))
            (folder / "airports.yaml").write_text(yaml.safe_dump({**values, "env": STORE}))
        if language != "sh" or section == KV_SECTION or text.startswith("docker"):
            continue
        if "--from-file trust.toml" in text:
            adopt(folder)
        for line in text.splitlines():
            say(f"$ {line}")
            if "port-forward" in line:
                forward(line)
                continue
            output = shell(line, folder)
            if line.startswith("helm test"):
                expect(f"GET {RECORD}" in output and "Keflavik" in output, "the test has found a record", output)


def check_settings() -> None:
    readers = pods("app.kubernetes.io/component=reader")
    expect(len(readers) == 4, "there are three readers and a canary", len(readers))
    secret = json.loads(kubectl("get", "secret", "api-token", "--output", "json"))["data"]["HOLLOWCAST_HTTP_TOKEN"]
    token = f"--oauth2-bearer {base64.b64decode(secret).decode()}"
    for pod in readers:
        name, address = pod["metadata"]["name"], f"http://{pod['status']['podIP']}:8080"
        status = operate(f"curl --silent --output /dev/null --write-out '%{{http_code}}' {address}{RECORD}")
        expect(status == "401", f"{name} asks for a token", status)
        metrics = operate(f"curl --silent {token} {address}/metrics")
        expect("\nhollowcast_trust_entry{" in metrics, f"{name} checks signatures", metrics)
    operate("printf 'icao,name\\nBIKF,Leifur\\n' > airports.csv")
    kubectl("rollout", "restart", "deployment/hollowcast-producer")
    until("the producer signs", lambda: get(f"http://hollowcast-reader{RECORD}", token)["name"] == "Leifur")
    expect("icao" in run("helm", "test", "hollowcast", "--logs"), "the test of the chart uses the token")
    for workload in "hollowcast-reader", "hollowcast-producer", "shop --container hollowcast-agent":
        group = shell(f"kubectl exec deployment/{workload} -- id --group").strip()
        expect(group != "0", f"{workload} has the group {group}")


def try_page(folder: Path) -> None:
    operate("printf 'icao,name\\nBIKF,Keflavik\\n' > airports.csv")
    (folder / "shop.yaml").write_text(yaml.safe_dump(deployment("shop", 8080, "exec shop files /tmp")))
    follow(folder)
    await_rollouts("deployment/shop")
    check_settings()
