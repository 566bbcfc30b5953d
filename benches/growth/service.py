"""The features of `hollowcast serve`."""

import socket
import statistics
import subprocess
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection

from host import Cost, Costs, Host
from inputs import TYPE, key

START_SECONDS = 600
# The path of each feature, and its number of requests.
REQUESTS = {
    "read one record": (f"/api/shop/{TYPE}/{key(0)}", 201),
    "scan": (f"/api/shop/{TYPE}?q=stock%3C0", 5),
}


def get(connection: HTTPConnection, path: str) -> tuple[int, float]:
    """Returns the status of the answer and the seconds until its end."""
    began = time.perf_counter()
    connection.request("GET", path)
    answer = connection.getresponse()
    answer.read()
    return answer.status, time.perf_counter() - began


def is_ready(connection: HTTPConnection) -> bool:
    try:
        return get(connection, "/readyz")[0] == HTTPStatus.OK
    except OSError:
        connection.close()
        return False


@contextmanager
def serving(host: Host) -> Iterator[tuple[HTTPConnection, Cost]]:
    """Yields a connection to a ready service, and the cost of its start."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [host.program, "serve", host.url, "--listen", f"127.0.0.1:{port}", "--log", "error"]
    began = time.perf_counter()
    with (
        subprocess.Popen(command, env=host.environment("state-http")) as process,
        closing(HTTPConnection("127.0.0.1", port)) as connection,
    ):
        try:
            while not is_ready(connection):
                if process.poll() is not None or time.perf_counter() - began > START_SECONDS:
                    raise SystemExit("the service has not become ready")
                time.sleep(0.002)
            yield connection, Cost(time.perf_counter() - began)
        finally:
            connection.close()
            process.terminate()


def median_cost(connection: HTTPConnection, path: str, count: int) -> Cost:
    answers = [get(connection, path) for _ in range(count)]
    if failed := [status for status, _ in answers if status != HTTPStatus.OK]:
        raise SystemExit(f"{path} has the status {failed[0]}")
    return Cost(statistics.median(seconds for _, seconds in answers))


def measure(host: Host) -> Costs:
    with serving(host) as (connection, first_start):
        costs = {feature: median_cost(connection, *request) for feature, request in REQUESTS.items()}
    with serving(host) as (_, restart):
        return costs | {"start on a new host": first_start, "restart": restart}
