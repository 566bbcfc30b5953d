"""`async for` over the changes of a consumer."""

import asyncio
import subprocess
import sys

import pytest

import hollowcast


@pytest.fixture
def items(publish_items, monkeypatch):
    # Only the extension may end a wait.
    monkeypatch.setattr("hollowcast._changes._LONGEST_WAIT_SECONDS", 3600)
    publish_items(1)
    with hollowcast.open("items", poll=0.01) as consumer:
        yield consumer


def run(coroutine):
    return asyncio.run(asyncio.wait_for(coroutine, 60))


def test_the_loop_runs_while_a_task_follows_until_close(items, publish_items):
    async def follow():
        loop, seen = asyncio.get_running_loop(), []
        steps = [lambda: publish_items(3), items.close]
        loop.call_soon(publish_items, 2)
        async for change in items.changes():
            seen.append((change.previous.version, change.state["Item"][7]["price"]))
            loop.call_soon(steps.pop(0))
        return seen

    assert run(follow()) == [(1, 2), (2, 3)]


def test_a_cancelled_wait_loses_no_change(items, publish_items):
    async def follow():
        changes = items.changes()
        waiting = asyncio.create_task(anext(changes))
        await asyncio.sleep(0)
        publish_items(2)
        items.refresh()
        waiting.cancel()
        with pytest.raises(asyncio.CancelledError):
            await waiting
        return await anext(changes)

    change = run(follow())
    assert (change.previous.version, change.state.version) == (1, 2)


def test_the_timeout_ends_the_iteration(items):
    assert run(anext(items.changes(timeout=0.05), "end")) == "end"


def test_a_program_ends_while_a_task_waits(publish_items):
    program = """if True:
        import asyncio, hollowcast
        async def main():
            task = asyncio.create_task(anext(hollowcast.open("items").changes()))
            await asyncio.sleep(0)
            print(task.done())
        asyncio.run(main())
    """
    publish_items(1)
    command = [sys.executable, "-W", "error", "-c", program]
    assert subprocess.check_output(command, text=True, stderr=subprocess.STDOUT, timeout=60) == "False\n"
