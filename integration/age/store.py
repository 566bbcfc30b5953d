"""An S3 server in memory that counts the requests and bytes of each access key.

Servers that keep objects as files read a whole folder for each LIST, which would take longer than all the rest of the
trial. This one also holds a poll back until there is news, so that a follower polls once for each version at any speed.
"""

import asyncio
import re
import time
from bisect import bisect_left, bisect_right, insort
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from email.utils import formatdate
from functools import partial
from urllib.parse import parse_qsl, unquote

HINT = "source/items/hints/announced"
PAGE = 1000
# Clients give a silent store up after a few seconds.
LONGEST_HOLD_S = 0.8
ACCESS_KEY = re.compile(r"Credential=([^/]+)")
RANGE = re.compile(r"bytes=(\d+)-(\d*)")


@dataclass(slots=True)
class Request:
    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]
    role: str
    body: bytes = b""


@dataclass(slots=True)
class Answer:
    status: int
    body: bytes = b""
    headers: str = ""


@dataclass(slots=True)
class StoredObject:
    body: bytes
    headers: str
    in_listing: str


class Store:
    """The objects of all buckets. The access key of a request names its role."""

    def __init__(self, followers: list[str]) -> None:
        self.objects: dict[str, StoredObject] = {}
        self.paths: list[str] = []
        self.writes = 0
        # Each run of retention lists the staged objects once.
        self.retentions = 0
        self.counts: defaultdict[str, Counter[str]] = defaultdict(Counter)
        # The hint at the last poll of each follower, and the answers that wait for another one.
        self.polled: dict[str, StoredObject | None] = dict.fromkeys(followers)
        self.held: dict[str, tuple[Callable[[], None], asyncio.TimerHandle]] = {}
        # The newest version of which each role has read or written the manifest.
        self.versions: Counter[str] = Counter()
        self.has_changed = asyncio.Event()

    def receive(self, request: Request, send: Callable[[Answer], None]) -> None:
        # A controller reads no hint. It polls with a LIST.
        is_poll = "list-type" in request.query if request.role == "controller" else request.path == HINT
        if not is_poll or request.role not in self.polled:
            send(self.answer(request))
            return
        self.release(request.role)
        timer = asyncio.get_running_loop().call_later(LONGEST_HOLD_S, self.release, request.role)
        self.held[request.role] = (lambda: send(self.answer(request)), timer)
        if self.polled[request.role] is not self.objects.get(HINT):
            self.release(request.role)
        self.has_changed.set()

    def release(self, role: str) -> None:
        if role in self.held:
            reply, timer = self.held.pop(role)
            timer.cancel()
            self.polled[role] = self.objects.get(HINT)
            reply()

    def answer(self, request: Request) -> Answer:
        kind = "requests"
        if request.method == "PUT":
            answer = self.put(request)
        elif request.method in ("DELETE", "POST"):
            kind, answer = "deletions", self.delete(request)
        elif "list-type" in request.query:
            answer = self.listing(request)
        else:
            answer = self.get(request)
        counts = self.counts[request.role]
        counts[kind] += 1
        counts["bytes"] += len(request.body) + (0 if request.method == "HEAD" else len(answer.body))
        _, is_manifest, file = request.path.partition("/manifests/")
        if is_manifest and answer.status in (200, 206):
            self.versions[request.role] = max(self.versions[request.role], int(file[:20]))
            self.has_changed.set()
        return answer

    def put(self, request: Request) -> Answer:
        path, body = request.path, request.body
        if path not in self.objects:
            insort(self.paths, path)
        elif request.headers.get("if-none-match") == "*":
            return Answer(412, b"<Error><Code>PreconditionFailed</Code></Error>")
        key = path.partition("/")[2]
        # The mirror shares the memory of its source.
        original = self.objects.get(f"source/{key}")
        if original and original.body == body:
            body = original.body
        self.writes += 1
        tag, date = f'"{self.writes:032x}"', time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime())
        self.objects[path] = StoredObject(
            body,
            headers=f"ETag: {tag}\r\nLast-Modified: {formatdate(usegmt=True)}\r\n",
            in_listing=f"<Contents><Key>{key}</Key><LastModified>{date}</LastModified><ETag>{tag}</ETag>"
            f"<Size>{len(body)}</Size></Contents>",
        )
        if path == HINT:
            for role in list(self.held):
                self.release(role)
        return Answer(200, headers=f"ETag: {tag}\r\n")

    def get(self, request: Request) -> Answer:
        found = self.objects.get(request.path)
        if not found:
            return Answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        wanted = RANGE.fullmatch(request.headers.get("range", ""))
        if not wanted:
            return Answer(200, found.body, found.headers)
        length = len(found.body)
        start, end = int(wanted[1]), min(int(wanted[2] or length) + 1, length)
        if start >= length:
            return Answer(416, b"<Error><Code>InvalidRange</Code></Error>")
        headers = f"{found.headers}Content-Range: bytes {start}-{end - 1}/{length}\r\n"
        return Answer(206, found.body[start:end], headers)

    def delete(self, request: Request) -> Answer:
        if request.method == "DELETE":
            self.remove(request.path)
            return Answer(204)
        keys = re.findall("<Key>(.*?)</Key>", request.body.decode())
        for key in keys:
            self.remove(f"{request.path}/{key}")
        deleted = "".join(f"<Deleted><Key>{key}</Key></Deleted>" for key in keys)
        return Answer(200, f"<DeleteResult>{deleted}</DeleteResult>".encode())

    def remove(self, path: str) -> None:
        if self.objects.pop(path, None):
            del self.paths[bisect_left(self.paths, path)]

    def listing(self, request: Request) -> Answer:
        bucket, query = request.path, request.query
        prefix = f"{bucket}/{query.get('prefix', '')}"
        self.retentions += request.role == "produce" and prefix.endswith("/staging/")
        after = f"{bucket}/{query.get('continuation-token') or query.get('start-after', '')}"
        start = max(bisect_left(self.paths, prefix), bisect_right(self.paths, after))
        end = bisect_left(self.paths, f"{prefix}\x7f")
        page = self.paths[start : min(end, start + PAGE)]
        text = "".join(self.objects[path].in_listing for path in page)
        if start + PAGE < end:
            token = page[-1].partition("/")[2]
            text += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{token}</NextContinuationToken>"
        return Answer(200, f"<ListBucketResult>{text}</ListBucketResult>".encode())


class Connection(asyncio.Protocol):
    """Reads the requests of HTTP/1.1 whose bodies have a length."""

    transport: asyncio.Transport

    def __init__(self, store: Store) -> None:
        self.store, self.unread = store, b""
        self.request: Request | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.unread += data
        if self.request is None:
            head, end, rest = self.unread.partition(b"\r\n\r\n")
            if not end:
                return
            self.request, self.unread = parse(head.decode()), rest
        if len(self.unread) >= int(self.request.headers.get("content-length", 0)):
            request, self.request = self.request, None
            request.body, self.unread = self.unread, b""
            self.store.receive(request, partial(self.send, request))

    def send(self, request: Request, answer: Answer) -> None:
        head = f"HTTP/1.1 {answer.status} -\r\nContent-Length: {len(answer.body)}\r\n{answer.headers}\r\n"
        if not self.transport.is_closing():
            self.transport.write(head.encode() + (b"" if request.method == "HEAD" else answer.body))


def parse(head: str) -> Request:
    first, *lines = head.split("\r\n")
    method, target, _ = first.split(" ")
    path, _, query = target.partition("?")
    headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
    key = ACCESS_KEY.search(headers.get("authorization", ""))
    return Request(method, unquote(path).strip("/"), dict(parse_qsl(query)), headers, key[1] if key else "")
