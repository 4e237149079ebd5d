"""The server and the clients that bench/ports.py measures. A request is the size of its answer."""
import pathlib
import socket
import statistics
import sys
import time
from collections.abc import Callable

BLOCK = memoryview(bytearray(1 << 20))


def serve(port: int) -> None:
    with socket.create_server(("127.0.0.1", port)) as server:
        pathlib.Path("ready").touch()
        while True:
            with server.accept()[0] as connection:
                while request := connection.recv(20):
                    for left in range(int(request), 0, -len(BLOCK)):
                        connection.sendall(BLOCK[:left])


def seconds(action: Callable[[], None]) -> float:
    begin = time.perf_counter()
    action()
    return time.perf_counter() - begin


def fetch(connection: socket.socket, size: int) -> None:
    connection.sendall(b"%d" % size)
    while size > 0:
        size -= connection.recv_into(BLOCK) or sys.exit("the answer is cut short")


def fetch_anew(port: int, size: int) -> None:
    with socket.create_connection(("127.0.0.1", port)) as connection:
        fetch(connection, size)


def measure(kind: str, port: int) -> float:
    if kind == "download":
        return 5 * seconds(lambda: fetch_anew(port, 200_000_000))
    if kind == "connections":
        return 1e6 * statistics.median(seconds(lambda: fetch_anew(port, 100)) for _ in range(50))
    with socket.create_connection(("127.0.0.1", port)) as connection:
        return 1e6 * statistics.median(
            seconds(lambda: fetch(connection, 100)) for _ in range(1000))


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(int(sys.argv[2]))
    print(measure(sys.argv[1], int(sys.argv[2])))
