"""The threads of the package and of the command line on a machine with 192 cores, and under a limit."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="needs LD_PRELOAD and /proc")

# The workers, the background thread, the main thread, the package's watcher, and a few threads that read files.
MODEST = 16 + 12

PRELUDE = """
import os, pathlib, re, time, hollowcast

def workers():
    # A new thread sets its name when it first runs.
    time.sleep(0.3)
    names = [path.read_text().strip() for path in pathlib.Path("/proc/self/task").glob("*/comm")]
    return sum(bool(re.fullmatch(r"hollowcast-[0-9]+", name)) for name in names), len(names)

def consume():
    items = hollowcast.open("items", accept=lambda old, new: len(new["Item"].find("price>0")) == 5000)
    assert len(items["Item"].find("price>0")) == 5000
    return items
"""


@pytest.fixture
def machine(repository, command):
    """Publishes `items`, and returns the environment of the large machine."""
    Path("items.csv").write_text("id,price\n" + "".join(f"{id},1\n" for id in range(5000)))
    command("publish", "items", "items.csv", "--type=Item", "--key=id", "--state-dir=writer")
    source, library = repository / "integration/corpus/large_machine.c", Path("machine.so").absolute()
    subprocess.check_call(["cc", "-shared", "-fPIC", source, "-ldl", "-o", library])
    chosen = "RAYON_NUM_THREADS", "TOKIO_WORKER_THREADS"
    inherited = {name: value for name, value in os.environ.items() if name not in chosen}
    return inherited | {"LD_PRELOAD": str(library), "OPENBLAS_NUM_THREADS": "1"}


def run(arguments, environment):
    return subprocess.run(
        arguments, env=environment, capture_output=True, text=True, timeout=120, check=False
    )


def numbers_of(program, environment):
    result = run([sys.executable, "-c", PRELUDE + program], environment)
    assert result.returncode == 0, result.stderr
    return [int(word) for word in result.stdout.split()]


def test_consumers_and_their_searches_share_a_small_pool(machine):
    program = """
kept = [consume(), consume()]
print(*workers(), flush=True)
if os.fork() == 0:
    kept.append(consume())
    print(*workers(), flush=True)
    os._exit(0)
os.wait()
"""
    pool, threads, pool_of_child, threads_of_child = numbers_of(program, machine)
    assert (pool, pool_of_child) == (14, 14)
    assert max(threads, threads_of_child) <= MODEST


def test_the_variable_sets_the_size_of_the_pool(machine):
    for count in 1, 40:
        environment = machine | {"RAYON_NUM_THREADS": str(count)}
        assert numbers_of("items = consume(); print(workers()[0])", environment) == [count]


def test_a_producer_gets_all_cores_beside_a_consumer(machine):
    program = """
items = consume()
hollowcast.publish("items", [{"id": 7, "price": 2}], mode="upsert")
print(items.refresh())
while True:
    try:
        if workers()[0] == 192:
            break
    except OSError:
        pass  # A thread has ended.
"""
    assert numbers_of(program, machine) == [2]


def test_the_agent_has_few_threads(machine):
    arguments = [os.environ["COMMAND_LINE"], "agent", "--stdio"]
    with subprocess.Popen(
        arguments, env=machine, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as agent:
        print(f"hello 1\ndataset {Path('items').absolute()}\nstart", file=agent.stdin, flush=True)
        assert any(line.startswith("view ") for line in agent.stdout)
        assert len(os.listdir(f"/proc/{agent.pid}/task")) <= MODEST


@pytest.mark.parametrize("most", [0, 1, 10, 17])
def test_a_shortage_of_threads_is_an_error(machine, most):
    program = """
try:
    hollowcast.open("items")
except hollowcast.Error as error:
    print(error)
os.environ["MOST_THREADS"] = "100"
print(consume().refresh())
"""
    limited = machine | {"MOST_THREADS": str(most)}
    result = run([sys.executable, "-c", PRELUDE + program], limited)
    assert result.stdout.startswith("cannot start threads: "), result
    assert (result.stdout.splitlines()[-1], result.stderr) == ("1", "")
    for words in "watch items", "publish items items.csv", "get items 7", "mirror items copy/items":
        result = run([os.environ["COMMAND_LINE"], *words.split()], limited | {"TOKIO_WORKER_THREADS": "2"})
        assert "cannot start threads: " in result.stderr and "panicked" not in result.stderr, result


def test_a_producer_without_enough_threads_leaves_the_consumers_working(machine):
    program = """
items = consume()
try:
    hollowcast.publish("items", [{"id": 7, "price": 2}], mode="upsert")
except hollowcast.Error as error:
    assert "cannot start threads" in str(error), error
    time.sleep(0.3)
    print(items.refresh(), len(items["Item"].find("price>0")), consume().refresh())
"""
    assert numbers_of(program, machine | {"MOST_THREADS": "100"}) == [1, 5000, 1]
