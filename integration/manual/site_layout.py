"""Opens pages in Chromium, as on a laptop and on a phone, and fails if a code block or table is cut off.

Usage: PYTHONPATH=scripts site_layout.py [PAGE.html...]

By default, it opens each page that `make site` has built. It needs chromedriver in the PATH.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from build_site import ROOT, SITE, stop_at

WIDTHS_PX = (1366, 390)
FLAGS = [
    "--headless",
    # The pipe ends the browser with its driver.
    "--remote-debugging-pipe",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
# A block is cut off if it scrolls sideways, or reaches beyond the text or the screen. Rounding adds a pixel.
MEASURE = """
return document.fonts.ready.then(() => {
    const edge = Math.min(arguments[0], document.querySelector("main").getBoundingClientRect().right);
    return [...document.querySelectorAll("main pre > code, main table")].map(block => ({
        start: block.textContent.trim().slice(0, 50),
        extra_px: Math.max(block.scrollWidth - block.clientWidth, block.getBoundingClientRect().right - edge),
    }));
});
"""


class Browser:
    """Chromium with a fresh profile, driven through WebDriver."""

    def __init__(self, port: int) -> None:
        self.port, self.session = port, "/session"
        # Containers run tests as root, which the sandbox does not support.
        options = {"args": [*FLAGS, "--no-sandbox"] if os.geteuid() == 0 else FLAGS}
        answer = self.send("", {"capabilities": {"alwaysMatch": {"goog:chromeOptions": options}}})
        self.session += f"/{answer['sessionId']}"

    def send(self, command: str, parameters: dict[str, object], method: str = "POST") -> Any:
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=300)) as connection:
            connection.request(method, self.session + command, json.dumps(parameters))
            answer = connection.getresponse()
            value = json.load(answer)["value"]
        if answer.status != 200:
            sys.exit(f"error: chromedriver failed: {value['message']}")
        return value

    def measure(self, page: Path, width_px: int) -> Any:
        """Opens a page anew, because mdBook shows or hides its sidebar by the width at that time."""
        screen = {"width": width_px, "height": 800, "deviceScaleFactor": 1, "mobile": width_px < 600}
        self.send("/goog/cdp/execute", {"cmd": "Emulation.setDeviceMetricsOverride", "params": screen})
        self.send("/url", {"url": page.resolve().as_uri()})
        return self.send("/execute/sync", {"script": MEASURE, "args": [width_px]})

    def close(self) -> None:
        self.send("", {}, "DELETE")


@contextmanager
def driver_port() -> Iterator[int]:
    """Runs chromedriver on a free port."""
    if not shutil.which("chromedriver"):
        sys.exit("error: chromedriver is not in the PATH; install Chromium with its driver")
    with subprocess.Popen(["chromedriver", "--port=0"], stdout=subprocess.PIPE, text=True) as driver:
        try:
            for line in driver.stdout or ():
                if started := re.search(r"successfully on port (\d+)", line):
                    yield int(started[1])
                    return
            sys.exit("error: chromedriver ended before it named its port")
        finally:
            driver.terminate()


def pages_with_blocks() -> list[Path]:
    pages = sorted((ROOT / SITE).rglob("*.html"))
    return [page for page in pages if re.search("<pre><code|<table>", page.read_text("utf-8"))]


def main() -> None:
    pages = [Path(name) for name in sys.argv[1:]] or pages_with_blocks()
    with driver_port() as port, closing(Browser(port)) as browser:
        blocks = [
            (page, width, block)
            for width in WIDTHS_PX
            for page in pages
            for block in browser.measure(page, width)
        ]
    if not blocks:
        sys.exit("error: found no code block or table; run `make site` first")
    stop_at([
        f"{page} at {width} pixels: {block['start']!r} is {block['extra_px']:.0f} too wide; see docs/site.css"
        for page, width, block in blocks
        if block["extra_px"] > 1
    ])
    print(f"all {len(blocks) // len(WIDTHS_PX)} code blocks and tables of {len(pages)} pages fit")


if __name__ == "__main__":
    main()
