"""A service for the tests of --port. A request is one line; see serve()."""
import hashlib
import itertools
import os
import socket
import sys
import threading

COUNT = itertools.count(1)


def serve(connection: socket.socket) -> None:
    with connection, connection.makefile("rb") as stream:
        request = stream.readline().strip()
        if request in (b"who", b"hold"):
            connection.sendall(
                f"{sys.argv[1]} {socket.gethostname()} {next(COUNT)}\n".encode())
        if request == b"hold":
            stream.read()
        elif request == b"digest":  # answers after the client's end of file
            connection.sendall(hashlib.sha1(stream.read()).hexdigest().encode())
        elif request == b"exit":
            connection.sendall(bytes(3_000_000))
            os._exit(int(stream.readline() or 0))
        while request == b"flood":
            connection.sendall(bytes(1 << 16))


threading.excepthook = lambda _: None  # clients reset their connections
threading.stack_size(1 << 17)
with socket.create_server(("127.0.0.1", int(os.environ["SSI_PORT"])), backlog=2000) as server:
    print(server.getsockname()[1], file=open(f"{sys.argv[1]}.port", "w"), flush=True)
    while True:
        threading.Thread(target=serve, args=server.accept()[:1], daemon=True).start()
