"""Depends on an input, a mount, a library and a port, and waits at two gates."""
import ctypes
import hashlib
import os
import socket
import time


def gate(name):
    with open(f"../{name}.reached", "w", encoding="ascii") as marker:
        marker.write(str(server.getsockname()[1]))
    while not os.path.exists(f"../{name}.go"):
        time.sleep(0.05)


with open("../starts", "a", encoding="ascii") as starts:
    starts.write("start\n")
library = ctypes.CDLL("./library.so")
server = socket.create_server(("127.0.0.1", 0))
memory = os.urandom(1 << 20) * 60
digest = hashlib.sha1(memory).digest()
with open("input", "rb") as data, open("mount/rows", "ab", buffering=0) as rows:
    for step in "ab":
        rows.write(hashlib.sha1(data.read(9 << 20)).hexdigest().encode() + b"\n")
        gate(step)
    rows.write(b"%d\n" % library.crc32(0, b"ssi", 3))
print("intact" if hashlib.sha1(memory).digest() == digest else "corrupt")
