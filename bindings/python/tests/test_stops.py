"""Which ends of a process count as crashes."""

import subprocess
import sys
from pathlib import Path

import pytest

PROGRAM = """
import hollowcast, os, signal, sys
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context

def start(option=False, ending="pass"):
    global items
    items = hollowcast.open("items", name="shop", leave_on_sigterm=option)
    print(items.version, flush=True)
    exec(ending)

def pool(method, *arguments):
    with get_context(method).Pool(1, *arguments) as workers:
        workers.apply(abs, [1])

def executor(method, *arguments):
    with ProcessPoolExecutor(1, get_context(method), start, arguments) as workers:
        workers.submit(abs, 1).result()

def process(method, *arguments, **options):
    child = get_context(method).Process(target=start, args=arguments, **options)
    child.start()
    child.join()

if __name__ == "__main__":
    exec(sys.argv[1])
elif "ON_IMPORT" in os.environ:
    start(bool(os.environ["ON_IMPORT"]))
"""
METHODS = ["fork", "forkserver", "spawn"]
TERMINATE = "'os.kill(os.getpid(), signal.SIGTERM); signal.pause()'"
KILL = "'os.kill(os.getpid(), signal.SIGKILL)'"


@pytest.fixture
def run(publish_items):
    """Runs a statement on a host that has served version 1, and now gets version 2."""

    def run(statement):
        return subprocess.run(
            [sys.executable, "main.py", statement], capture_output=True, text=True, timeout=60, check=False
        )

    Path("main.py").write_text(PROGRAM)
    publish_items(1)
    assert run("start()").stdout == "1\n"
    publish_items(2)
    return run


@pytest.mark.parametrize(
    "statement",
    [
        *(f"pool('{method}', start)" for method in METHODS),
        *(f"executor('{method}')" for method in METHODS),
        "pool('fork', start, [True])",
        "os.environ['ON_IMPORT'] = ''; pool('spawn')",
        "os.environ['ON_IMPORT'] = ''; pool('forkserver')",
        "os.environ['ON_IMPORT'] = 'yes'; pool('forkserver')",
        "process('fork', False, 'sys.exit(3)')",
    ],
)
def test_an_orderly_stop_of_a_worker_is_no_crash(run, statement):
    results = [run(statement) for _ in range(2)] + [run("start()")]
    assert [(each.stdout, each.stderr) for each in results] == [("2\n", "")] * 3
    assert not list(Path("items").glob("fleet/*"))


@pytest.mark.parametrize(
    "statement",
    [
        f"start(False, {TERMINATE})",
        f"start(True, {KILL})",
        f"executor('fork', False, {KILL})",
        f"process('fork', True, {KILL}, daemon=True)",
    ],
)
def test_a_crash_counts(run, statement):
    assert [run(each).stdout for each in (statement, statement, "start()")] == ["2\n", "2\n", "1\n"]


@pytest.mark.parametrize(
    ("before", "status"), [("pass", -15), ("signal.signal(signal.SIGTERM, lambda *_: os._exit(7))", 7)]
)
def test_with_the_option_sigterm_is_no_crash_and_has_its_effect(run, before, status):
    results = [run(f"{before}; start(True, {TERMINATE})") for _ in range(3)]
    assert [(each.stdout, each.returncode) for each in results] == [("2\n", status)] * 3


def test_only_the_option_installs_a_handler(run):
    assert run("start(); print(signal.getsignal(signal.SIGTERM).name)").stdout == "2\nSIG_DFL\n"


def test_outside_the_main_thread_the_option_warns(run):
    result = run("import threading; t = threading.Thread(None, start, args=[1]); t.start(); t.join()")
    assert result.stdout == "2\n"
    assert "main.py:8: RuntimeWarning: leave_on_sigterm has no effect" in result.stderr
