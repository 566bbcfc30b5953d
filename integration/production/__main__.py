"""The steps of the trial. Start it with run.sh."""

import argparse
import re
import subprocess
import tempfile
from contextlib import ExitStack, closing
from pathlib import Path

from .kafka_bus import KafkaBus
from .lookups import Lookups
from .nats_bus import NatsBus
from .site import ROOT, Site, answer_of, until
from .store import Store

DATASET = "s3://acme-data/airports"
SERVE_PORT, GO_PORT = 8080, 8081
# The release in each version.
RELEASES = ("01", "02", "03", "04", "01")
# Followers then never read the log unprompted. They poll its hint only while their bus fails.
POLL = "24h"
BUS_WORKS = re.compile(r"^hollowcast_bus_failing{.*} 0$", re.MULTILINE)


class Trial:
    def __init__(self, site: Site, program: str, bus: KafkaBus | NatsBus) -> None:
        self.site, self.program, self.bus, self.store = site, program, bus, Store(site)
        site.run("zstd", "--decompress", "--output-dir-flat", ".", *ROOT.glob("cli/airports/*.csv.zst"))
        self.releases = [site.folder / f"{name}.csv" for name in RELEASES]
        self.followers: list[Lookups] = []
        self.version = 0

    def run(self) -> None:
        self.wait_for_servers()
        self.publish()
        with ExitStack() as cleanup:
            self.follow(cleanup, "serve", SERVE_PORT, self.program, "serve")
            self.follow(cleanup, "go", GO_PORT, self.build_service())
            self.publish_and_wait()

            print("rotating credentials and restarting servers")
            self.store.rotate()
            self.bus.rotate()
            self.store.restart()
            self.bus.restart(meanwhile=self.publish)
            self.wait_for_servers()
            self.expect_refusal(self.store.variables("revoked"), "InvalidAccessKeyId")
            self.expect_refusal(self.bus.variables("revoked"), self.bus.refusal)

            # A follower may find the first version when it reconnects. It needs the announcement of the second.
            self.publish_and_wait()
            self.store.freeze_hint()
            self.publish_and_wait()
            until(lambda: BUS_WORKS.search(answer_of(SERVE_PORT, "/metrics")), "serve reports a working bus")

    def variables(self, role: str) -> dict[str, str]:
        return self.store.variables(role) | self.bus.variables(role)

    def wait_for_servers(self) -> None:
        variables = self.variables("producer")
        until(lambda: self.site.attempt(self.program, "check", DATASET, **variables).returncode == 0, "check passes")

    def expect_refusal(self, revoked: dict[str, str], reason: str) -> None:
        result = self.site.attempt(
            self.program, "check", DATASET, "--read-only", **self.variables("consumer") | revoked
        )
        assert result.returncode != 0 and reason in result.stdout, f"expected {reason!r}:\n{result.stdout}"

    def publish(self) -> None:
        arguments = (DATASET, self.releases[self.version], "--type", "Airport", "--key", "icao")
        print(self.site.run(self.program, "publish", *arguments, **self.variables("producer")), end="")
        self.version += 1

    def publish_and_wait(self) -> None:
        self.publish()
        for follower in self.followers:
            follower.wait_for(self.version)

    def build_service(self) -> Path:
        service, source = self.site.folder / "service", Path(__file__).with_name("service")
        subprocess.run(["go", "build", "-buildvcs=false", "-o", service], cwd=source, check=True)
        return service

    def follow(self, cleanup: ExitStack, name: str, port: int, *command: str | Path) -> None:
        # With its own state directory, each follower has to download each version.
        own = {"HOLLOWCAST_PROGRAM": self.program, "HOLLOWCAST_STATE_DIR": f"{self.site.folder}/state-{name}"}
        arguments = ("--listen", f"127.0.0.1:{port}", "--poll", POLL, DATASET)
        self.site.start(name, port, *command, *arguments, **self.variables("consumer"), **own)
        until(lambda: answer_of(port, "/api/airports/Airport/EDDF"), f"{name} has loaded the dataset")
        lookups = cleanup.enter_context(closing(Lookups(name, port, self.releases)))
        lookups.wait_for(self.version)
        self.followers.append(lookups)


def main() -> None:
    parser = argparse.ArgumentParser(prog="run.sh")
    parser.add_argument("program", help="the path of hollowcast")
    parser.add_argument("bus", choices=("kafka", "nats"))
    arguments = parser.parse_args()
    if subprocess.check_output(["ip", "link", "show", "up"]):
        parser.error("this needs a new network namespace; start it with run.sh")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, closing(Site(Path(folder))) as site:
        try:
            Trial(site, arguments.program, KafkaBus(site) if arguments.bus == "kafka" else NatsBus(site)).run()
        except BaseException:
            site.print_logs()
            raise


if __name__ == "__main__":
    main()
