"""Runs docker-compose.yml and the commands in its heading on the engine of the node. trial.sh starts it."""

import json
import re
import sys
from typing import Any

from commands import ROOT, TrialError, expect, run, say, shell, until

# It has no stand-in, because Debian has no Grafana.
LEFT_OUT = "grafana"
COMPOSE = ["docker-compose", "--profile", "postgres"]


def get(url: str) -> Any:
    return json.loads(run("curl", "--silent", "--fail", "--noproxy", "*", url))


def version() -> int:
    return int(get("http://localhost:8080/api/airports/schema")["version"])


def up() -> None:
    services = json.loads(run(*COMPOSE, "config", "--format", "json"))["services"]
    del services[LEFT_OUT]
    for name, settings in services.items():
        if "build" in settings:
            run("docker", "tag", "localhost/hollowcast:today", f"hollowcast-{name}")
        else:
            run("docker", "tag", "localhost/stand-in:1", settings["image"])
    run(*COMPOSE, "up", "--detach", "--no-build", "--pull", "never", *services)


def check() -> None:
    airport = until("a reader serves the airports", lambda: get("http://localhost:8080/api/airports/Airport/EDDF"))
    expect(airport["iata"] == "FRA", "EDDF is Frankfurt", airport)
    # Three readers, and two producers for each dataset.
    targets = "http://localhost:9090/api/v1/query?query=up==1"
    until("Prometheus scrapes seven containers", lambda: len(get(targets)["data"]["result"]) == 7)
    for line in re.findall(r"^#   ((?:docker|curl) .*)", (ROOT / "docker-compose.yml").read_text(), re.MULTILINE):
        say(f"$ {line}")
        shell("export no_proxy='*'; " + line.replace("docker compose", "docker-compose"))
    until("the price has arrived", lambda: get("http://localhost:8080/api/shop/Product/1")["price"] == 5)
    until("the second producer has taken over", lambda: run(*COMPOSE, "logs", "producer").count("active in epoch") == 2)
    before = version()
    until("new versions go on", lambda: version() > before)


def main() -> None:
    try:
        up()
        check()
    except TrialError as error:
        print(run(*COMPOSE, "logs", "--tail", "15"))
        sys.exit(f"error: {error}")
    say("the trial has passed")


if __name__ == "__main__":
    main()
