"""The timeout of `refresh`, and the recipe for serverless platforms."""

import math
import pickle
import re
import threading
import time
from http import HTTPStatus
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest

import hollowcast


def until(is_met):
    deadline = time.monotonic() + 120
    while not is_met():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def test_a_refresh_continues_after_its_timeout(publish_items):
    tested, may_finish = [], threading.Event()

    def accept(_old, new):
        tested.append(new.version)
        return new.version == 1 or may_finish.wait(120)

    publish_items(1)
    with hollowcast.open("items", poll=math.inf, accept=accept) as items:
        publish_items(2)
        for timeout in [0, 0.001] * 20 + [0.1]:
            with pytest.raises(TimeoutError, match="continues in the background") as raised:
                items.refresh(timeout=timeout)
        assert isinstance(pickle.loads(pickle.dumps(raised.value)), hollowcast.UnavailableError)
        assert (items.state().version, items.last_error) == (1, None)
        may_finish.set()
        until(lambda: items.state().version == 2)
        assert [items.refresh(timeout=limit) for limit in (120, 1e300, math.inf, None)] == [2] * 4
        assert tested == [1, 2]


@pytest.mark.parametrize("timeout", [-1, math.nan, "1", True, [1]])
def test_a_bad_timeout_is_refused(publish_items, timeout):
    publish_items(1)
    with hollowcast.open("items") as items, pytest.raises(hollowcast.InvalidError, match="timeout: expected"):
        items.refresh(timeout=timeout)


class Mirror(SimpleHTTPRequestHandler):
    def do_GET(self):
        self.server.answers.wait(120)
        if self.server.is_failing:
            self.send_error(HTTPStatus.SERVICE_UNAVAILABLE)
        else:
            super().do_GET()

    def log_message(self, *_):
        pass


@pytest.fixture
def mirror():
    with ThreadingHTTPServer(("127.0.0.1", 0), Mirror) as server:
        server.answers, server.is_failing = threading.Event(), False
        server.answers.set()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.answers.set()
        server.shutdown()


def test_the_recipe_for_functions_serves_through_an_outage(repository, tmp_path, command, mirror):
    def publish(price):
        hollowcast.publish("prices", [{"sku": "T-1", "price": price}], type="Price", key="sku")
        command("mirror", "prices", "web/prices")

    def call():
        return function["handler"]({"sku": "T-1"}, None)

    publish(10)
    [recipe] = re.findall("```python\n(.*?)```", (repository / "docs/when-to-use.md").read_text(), re.DOTALL)
    # A frozen function does not poll.
    url = f'"http://127.0.0.1:{mirror.server_port}/web/prices", poll=3600'
    recipe = recipe.replace('"s3://bucket/prices"', url).replace("/tmp/", f"{tmp_path}/")
    assert url in recipe
    function = {}
    exec(recipe, function)  # noqa: S102
    with function["prices"]:
        publish(20)
        assert call() == 10
        function["MAX_AGE_SECONDS"] = -1
        mirror.answers.clear()
        assert call() == 10
        mirror.is_failing = True
        mirror.answers.set()
        assert call() == 10
        mirror.is_failing = False
        until(lambda: call() == 20)
