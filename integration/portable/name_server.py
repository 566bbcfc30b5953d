"""A DNS server on loopback. The name in its argument has the address 127.0.0.1, and no other name exists.

With the second argument `no-ipv6`, it denies that name in queries for IPv6. With `wildcard`, all other names exist, but
have no address.
"""

import socket
import struct
import sys

HEADER_BYTES = 12
TYPE_A = b"\0\1"
FOUND, NO_SUCH_NAME = 0x8180, 0x8183
# The name of the question, type A, class IN, a minute to live, and four bytes of address (RFC 1035).
RECORD = struct.pack("!HHHIH", 0xC000 | HEADER_BYTES, 1, 1, 60, 4) + socket.inet_aton("127.0.0.1")

name = b"".join(bytes([len(label)]) + label.encode() for label in sys.argv[1].split(".")) + b"\0"
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
print("listening", flush=True)
while True:
    query, client = server.recvfrom(512)
    question = query[HEADER_BYTES : query.index(0, HEADER_BYTES) + 5]
    answers = int(question.startswith(name + TYPE_A))
    exists = answers or "wildcard" in sys.argv or (question.startswith(name) and "no-ipv6" not in sys.argv)
    header = struct.pack("!5H", FOUND if exists else NO_SUCH_NAME, 1, answers, 0, 0)
    server.sendto(query[:2] + header + question + RECORD * answers, client)
