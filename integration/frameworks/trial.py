"""trial.py [TEXT]: runs a small service under each server, or under those whose trial has TEXT in its name."""

import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from pathlib import Path

from service import DEADLINE_SECONDS, Service, wait_for

UWSGI = "uwsgi --http-socket 127.0.0.1:{port} --module shop --die-on-term --need-app"
GUNICORN = "gunicorn --bind 127.0.0.1:{port}"
CELERY = "celery -A shop worker -c 1 --without-mingle --without-gossip --without-heartbeat"


def follows(service: Service) -> None:
    """Three versions arrive, and the stop is graceful although a request has failed."""
    for price in 2, 3:
        service.publish(price)
        service.reach(price)
    service.send("raise")
    service.stop()


def replace_workers(service: Service, replace: Callable[[], object]) -> None:
    """Two crashes on version 2 would bring version 1 back."""
    service.publish(2)
    service.reach(2)
    seen = {service.ask().process}

    def is_replaced() -> bool:
        answer = service.ask()
        assert answer.price == 2, f"worker {len(seen) + 1} has the price {answer.price}"
        is_new = answer.process not in seen
        seen.add(answer.process)
        return is_new

    for _ in range(2):
        replace()
        wait_for("another worker", is_replaced)
    service.publish(3)
    service.reach(3)
    service.stop()


def recycles(service: Service) -> None:
    replace_workers(service, lambda: None)


def reloads(service: Service) -> None:
    replace_workers(service, lambda: service.servers[-1].send_signal(signal.SIGHUP))


def stops_during_a_request(service: Service) -> None:
    threading.Thread(target=service.send, args=["hang"], daemon=True).start()
    wait_for("the request", (service.folder / "hanging").exists)
    service.stop()


def crash_twice(service: Service, action: str) -> None:
    service.publish(2)
    for _ in range(2):
        service.reach(2)
        service.send(action)
    service.reach(1)


def counts_kills(service: Service) -> None:
    crash_twice(service, "kill")


def counts_timeouts(service: Service) -> None:
    crash_twice(service, "hang")


def counts_failed_starts(service: Service) -> None:
    service.stop()
    service.publish(2)
    (service.folder / "fail-at-start").touch()
    for _ in range(2):
        service.start().wait(DEADLINE_SECONDS)
    (service.folder / "fail-at-start").unlink()
    service.start()
    assert service.ask().price == 1, "the failed starts are forgotten"


TRIALS: list[tuple[str, str, Callable[[Service], None]]] = [
    (UWSGI, "", follows),
    (UWSGI, "--master --processes 2 --threads 2", follows),
    (UWSGI, "--master", reloads),
    (UWSGI, "--master --max-requests 4 --min-worker-lifetime 1", recycles),
    (UWSGI, "--master --lazy-apps", reloads),
    (UWSGI, "--master --py-call-uwsgi-fork-hooks", reloads),
    (UWSGI, "--master --gevent 10 --gevent-early-monkey-patch", reloads),
    (UWSGI, "--master", stops_during_a_request),
    (UWSGI, "--master", counts_kills),
    (UWSGI, "--master --harakiri 5", counts_timeouts),
    (UWSGI, "--master", counts_failed_starts),
    (GUNICORN, "shop --preload --max-requests 4", recycles),
    (GUNICORN, "shop -k gthread --threads 2", reloads),
    (GUNICORN, "shop -k gevent --max-requests 4", recycles),
    (GUNICORN, "shop -k gevent --preload", reloads),
    (GUNICORN, "shop -k tornado --preload", reloads),
    (GUNICORN, "shop:asgi -k asgi --preload", reloads),
    (GUNICORN, "shop:asgi -k uvicorn_worker.UvicornWorker --preload", reloads),
    (GUNICORN, "shop --preload", counts_kills),
    (GUNICORN, "shop --preload --timeout 5", counts_timeouts),
    (GUNICORN, "shop", counts_failed_starts),
    (CELERY, "--max-tasks-per-child 2", recycles),
    (CELERY, "--max-memory-per-child 1", recycles),
    (CELERY, "--pool threads", follows),
    (CELERY, "--pool gevent", follows),
    (CELERY, "--pool eventlet", follows),
    (CELERY, "", counts_kills),
    (CELERY, "", counts_timeouts),
]


def passes(name: str, command: str, trial: Callable[[Service], None]) -> bool:
    with tempfile.TemporaryDirectory() as folder:
        service = Service(command, Path(folder))
        try:
            service.publish(1)
            service.start()
            service.reach(1)
            trial(service)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            print(f"FAILED: {name}: {error}\n{service.log.read_text()[-2500:]}", flush=True)
            return False
        finally:
            service.kill()
    print(f"passed: {name}", flush=True)
    return True


def main() -> None:
    results = []
    for server, options, trial in TRIALS:
        name = " ".join([server.split()[0], *options.split(), trial.__name__])
        if "".join(sys.argv[1:]) in name:
            results.append(passes(name, f"{server} {options}", trial))
    print(f"{sum(results)} of {len(results)} trials passed")
    sys.exit(not results or not all(results))


if __name__ == "__main__":
    main()
