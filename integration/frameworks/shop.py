"""The service that each server runs. It answers with its price and the id of its process."""

import os
import signal
import sys
import time
from pathlib import Path
from typing import Any

import hollowcast

prices = hollowcast.open("prices", name="shop", poll=0.2, require={"Price": ["price"]}, leave_on_sigterm=True)
if Path("fail-at-start").exists():
    raise RuntimeError("planned failure")


def answer(action: str) -> bytes:
    price = prices["Price"]["T-1"]["price"]
    if action == "hang":
        Path("hanging").touch()
        time.sleep(600)
    elif action == "kill":
        os.kill(os.getpid(), signal.SIGKILL)
    elif action == "raise":
        raise RuntimeError("planned failure")
    return f"{price} {os.getpid()}".encode()


def application(request: dict[str, Any], respond: Any) -> list[bytes]:
    body = answer(request["PATH_INFO"][1:])
    respond("200 OK", [("Content-Length", str(len(body)))])
    return [body]


async def asgi(scope: dict[str, Any], _receive: Any, send: Any) -> None:
    if scope["type"] == "lifespan":
        raise NotImplementedError
    body = answer(scope["path"][1:])
    await send({"type": "http.response.start", "status": 200, "headers": []})
    await send({"type": "http.response.body", "body": body})


def task(action: str, file: str) -> None:
    Path(file).write_bytes(answer(action))


if "celery" in sys.modules:
    from broker import celery_in

    app = celery_in(Path.cwd())
    app.task(name="task")(task)
