"""Readers and a Go service answer a steady load, while versions, pods, store and keys change."""

import json
import os
import time
from pathlib import Path

from commands import expect, run, say, until
from namespace import (
    BUS,
    CHART,
    SMALL,
    STORE,
    Object,
    apply,
    await_rollouts,
    deployment,
    get,
    helm_upgrade,
    image,
    kubectl,
    new_key,
    operate,
    pods,
    service,
)

URL = "s3://acme-data/items"
RECORDS = "/api/items/Item/"
# Building a large index takes about 28 MiB. Just at that limit, a reader would become slow instead of being killed.
DISK, MEMORY = "400Mi", "20Mi"
# The number of records, and the bytes of their titles, which are indexed, and of their descriptions.
GOOD = (2_000, 100, 100)
TOO_LARGE = {"disk": (5_000, 100, 100_000), "memory": (200_000, 400, 0)}
FROZEN_S = 45
READERS = {"app.kubernetes.io/name": "hollowcast", "app.kubernetes.io/component": "reader"}
SERVING = ["deployment/hollowcast-reader", "deployment/hollowcast-canary", "deployment/shop"]


def values(tag: str) -> Object:
    limited = {**SMALL, "limits": {"memory": MEMORY}}
    return {
        "url": URL,
        "image": image(tag),
        "bus": BUS,
        "env": STORE,
        "trustConfigMap": "trust",
        "reader": {
            # The chart of the last release lacks this value.
            **({} if tag == "released" else {"allowAnonymous": True}),
            "canary": {"replicas": 1},
            "resources": limited,
            "state": {"emptyDir": {"sizeLimit": DISK}},
            "config": {"indexes": {"sorted": ["items/Item/title"]}},
        },
        "agent": {"size": DISK, "resources": limited},
        "controller": {
            "enabled": True,
            "replicas": 1,
            "signingKeySecret": "key",
            "config": {"rollout": {"plan": "canary:30s,100%"}},
        },
    }


def hollowcast(arguments: str) -> str:
    return operate(f"HOLLOWCAST_TRUST=trust.toml HOLLOWCAST_SIGNING_KEY=signing.pem hollowcast {arguments}")


def publish(edition: str, size: tuple[int, int, int] = GOOD, options: str = "") -> int:
    """Publishes records whose field `edition` tells the version. Returns its number."""
    count, title, description = size
    say(f"publishing '{edition}' with {count} records {options}")
    rows = f"""BEGIN {{
        for (text = "x"; length(text) < {title}; text = text text);
        # Packed rows would compress a text that repeats itself.
        for (n = 0; n < {description and count + description}; n++) noise = noise sprintf("%c", 48 + int(rand() * 75))
        print "id,edition,title,description"
        for (n = 0; n < {count}; n++) {{
            # Equal texts would be stored only once.
            own = n * 7919 % {count} text
            print "item-" n ",{edition}," substr(own, 1, {title}) ",a" substr(noise, n + 1, {description})
        }}
    }}"""
    operate(f"awk '{rows}' > items.csv")
    arguments = f"publish {URL} items.csv --type Item --key id --allow-shrink --json {options}"
    return int(json.loads(hollowcast(arguments))["version"])


def install(tag: str, chart: str) -> None:
    """Installs or upgrades the chart, and the Go service with its sidecar."""
    helm_upgrade(values(tag), chart)
    shop = deployment("shop", 8080, f"exec shop serve {URL}", 2, lifecycle={"preStop": {"sleep": {"seconds": 5}}})
    given = values(tag)
    given["agent"]["manifests"] = json.dumps(shop)
    options = ["--values", "-", "--show-only", "templates/agent.yaml"]
    kubectl("apply", "--filename", "-", stdin=run("helm", "template", chart, *options, stdin=json.dumps(given)))
    await_rollouts(*SERVING)


def distribute(kind: list[str], name: str, file: str, text: str) -> None:
    """Replaces a file of the operator, and the Secret or ConfigMap that has it."""
    operate(f"cat > {file}", text)
    created = kubectl("create", *kind, name, f"--from-literal={file}={text}", "--dry-run=client", "--output", "json")
    apply(json.loads(created))


def trust(identity: str, keys: dict[str, str]) -> None:
    listed = ", ".join(f'{name} = "{key}"' for name, key in keys.items())
    distribute(["configmap"], "trust", "trust.toml", f"[items]\n{identity}\npublish = {{ {listed} }}\n")


def sign_with(key: Path) -> None:
    distribute(["secret", "generic"], "key", "signing.pem", key.read_text())


def consumers() -> list[Object]:
    return pods("app.kubernetes.io/component=reader") + pods("app=shop")


def restarts() -> dict[str, int]:
    """Returns how often the containers of each reader and of the Go service have been restarted."""
    return {
        pod["metadata"]["name"]: sum(
            container["restartCount"]
            for container in pod["status"]["containerStatuses"] + pod["status"].get("initContainerStatuses", [])
        )
        for pod in consumers()
    }


def all_serve(edition: str) -> None:
    def holds() -> bool:
        found = consumers()
        path = {
            pod["status"].get("podIP"): "/items/" if "app" in pod["metadata"]["labels"] else RECORDS for pod in found
        }
        return len(found) == 6 and all(get(f"http://{ip}:8080{path[ip]}item-1")["edition"] == edition for ip in path)

    until(f"three readers, the canary and both pods of the Go service serve '{edition}'", holds)


def await_file(selector: str, path: str) -> None:
    """Waits until pods have the operator's file of the same name."""
    wanted = operate(f"cat {Path(path).name}")
    for pod in pods(selector):
        name = pod["metadata"]["name"]
        container = "hollowcast-agent" if name.startswith("shop") else "hollowcast"
        command = ["exec", name, "--container", container, "--", "cat", path]
        until(f"{name} has the new {path}", lambda command=command: kubectl(*command) == wanted)  # type: ignore[misc]


def await_trust() -> None:
    for selector in "app.kubernetes.io/component in (reader, controller)", "app=shop":
        await_file(selector, "/etc/hollowcast-trust/trust.toml")


def start_load(name: str, *targets: str) -> None:
    apply(deployment(name, 8080, f"exec shop load {' '.join(targets)}"), service(name, 8080))
    await_rollouts(f"deployment/{name}")


def expect_no_harm(*loads: str) -> None:
    for load in loads:
        for target, tally in get(f"http://{load}:8080/").items():
            claim = f"{tally['answered']} lookups at {target} are answered, and none has failed"
            log = kubectl("logs", f"deployment/{load}", "--tail", "20") if tally["failed"] else ""
            expect(tally["answered"] > 0 and tally["failed"] == 0, claim, log)
    evictions = kubectl("get", "events", "--field-selector", "reason=Evicted", "--no-headers")
    expect(not evictions, "no pod was evicted", evictions)


def roll_out_too_large(resource: str, edition: str) -> None:
    before = restarts()
    version = publish(f"too-large-for-{resource}", TOO_LARGE[resource])

    def taken_back() -> list[str]:
        return [line for line in hollowcast(f"rollout status {URL}").splitlines() if f"{version} was aborted" in line]

    say(until(f"the version that is too large for the {resource} is aborted", taken_back, 420)[0])
    all_serve(edition)
    deaths = {name: count - before[name] for name, count in restarts().items() if count != before[name]}
    expect(all("canary" in name for name in deaths), "only the canary may have died", deaths)
    expect(bool(deaths) == (resource == "memory"), f"the restarts are {deaths}")


def release_too_large(resource: str, edition: str) -> None:
    before = restarts()
    version = publish(f"too-large-for-{resource}", TOO_LARGE[resource], "--now")

    def all_object() -> bool:
        reports = json.loads(hollowcast(f"fleet {URL} --json"))
        return sum(report["target"] == version and report["stuck"] == "trouble" for report in reports) == 6

    until(f"all six consumers object to version {version}", all_object, 600)
    all_serve(edition)
    deaths = {name: count - before[name] for name, count in restarts().items()}
    expect(max(deaths.values()) <= 2, f"they needed {sorted(deaths.values())} restarts", deaths)
    expect_no_harm()


def freeze_store() -> None:
    say(f"freezing the store for {FROZEN_S} s")
    kubectl("exec", "deployment/s3", "--", "sh", "-c", "kill -STOP $(cat pid)")
    time.sleep(FROZEN_S)
    kubectl("exec", "deployment/s3", "--", "sh", "-c", "kill -CONT $(cat pid)")


def rotate_key(folder: Path, identity: str, first: str) -> None:
    second = new_key(folder, "second")
    trust(identity, {"first": first, "second": second})
    await_trust()
    sign_with(folder / "second.pem")
    await_file("app.kubernetes.io/component=controller", "/etc/hollowcast-signing/signing.pem")
    hollowcast(f"sign {URL}")
    trust(identity, {"second": second})
    await_trust()


def try_fleet(folder: Path) -> None:
    first = new_key(folder, "first")
    adopted = operate(f"hollowcast sign {URL} --adopt --signing-key first.pem")
    identity = next(line for line in adopted.splitlines() if line.startswith("id"))
    trust(identity, {"first": first})
    sign_with(folder / "first.pem")
    publish("first")
    say("installing the chart and the program of the last release")
    install("released", os.environ["RELEASED_CHART"])
    # The Service of the chart also leads to the canary, which may fail.
    apply(service("shop", 8080), service("readers", 8080, READERS))
    all_serve("first")
    start_load("load", f"http://readers:8080{RECORDS}", "http://shop:8080/items/")
    start_load("kept-load", f"kept+http://readers:8080{RECORDS}")
    loads = "load", "kept-load"
    say("upgrading to today's")
    install("today", CHART)
    all_serve("first")
    expect_no_harm(*loads)

    for resource in TOO_LARGE:
        roll_out_too_large(resource, "first")
        expect_no_harm(*loads)

    publish("during-update")
    kubectl("rollout", "restart", *SERVING)
    await_rollouts(*SERVING)
    all_serve("during-update")
    expect_no_harm(*loads)

    freeze_store()
    rotate_key(folder, identity, first)
    publish("second-key")
    all_serve("second-key")
    expect_no_harm(*loads)

    for resource in TOO_LARGE:
        release_too_large(resource, "second-key")
    publish("last", options="--now")
    all_serve("last")
