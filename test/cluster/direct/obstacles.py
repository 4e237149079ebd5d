"""Usage: obstacles.py NAME... Each generator uses something that CRIU cannot save alone.

The program waits at a gate after each of their first two steps.
"""
import ctypes
import errno
import mmap
import os
import socket
import struct
import sys
import tempfile
import time
from pathlib import Path

libc = ctypes.CDLL(None, use_errno=True)
libc.shmat.restype = ctypes.c_void_p
gates = Path.home() / "__pycache__"


def listener():
    server = socket.create_server(("", 0))
    server.settimeout(10)
    ports = [server.getsockname()[1]]
    for _ in range(2):
        (gates / "port").write_text(str(ports[-1]))
        waiting = socket.create_connection(("127.0.0.1", ports[0]))
        yield
        server.accept()[0].send(b"queued")
        print(waiting.recv(9))
        ports.append(server.getsockname()[1])
        for port, timeout in zip(ports, (None, 10, None)):
            client = socket.create_connection(("localhost", port), timeout)
            server.accept()[0].send(b"itself")
            print(client.recv(9))


def segments():
    def attach(segment):
        return ctypes.c_long.from_address(libc.shmat(segment, None, 0))

    for _ in range(200):
        libc.shmctl(libc.shmget(0, 1, 0o1600), 0, None)
    ids = [libc.shmget(0, 5000, 0o1600) for _ in range(70)]
    values = [attach(segment) for segment in ids]
    for segment in ids:
        libc.shmctl(segment, 0, None)
    for _ in range(2):
        for n, value in enumerate(values):
            value.value += n
        yield
        for segment in ids[::9]:
            attach(segment).value += 1000
        print(sum(value.value for value in values))


def crossed():
    files = [libc.memfd_create(b"piece", 0) for _ in range(2)]
    for fd in files:
        os.ftruncate(fd, 65536)
    parent, child = os.getpid(), os.fork()
    own, other = (mmap.mmap(fd, 0) for fd in (files if child else files[::-1]))
    if not child:
        other[0] = 1
        while not own[0] and os.getppid() == parent:
            time.sleep(0.05)
        os._exit(own[0])
    while not own[0]:
        time.sleep(0.01)
    yield
    yield
    other[0] = 42
    print(os.waitpid(child, 0)[1])


def inotify():
    os.makedirs("deep/down", exist_ok=True)
    fd = libc.inotify_init()
    libc.inotify_rm_watch(fd, libc.inotify_add_watch(fd, b"deep", 0x100))
    os.read(fd, 99)
    libc.inotify_add_watch(fd, b"deep/down", 0x100)
    for name in "ab":
        yield
        os.mkdir("deep/down/" + name)
        os.rmdir("deep/down/" + name)
        print(struct.unpack_from("iIIIc", os.read(fd, 99)))


def datagrams():
    sockets = [socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) for _ in range(3)]
    for one in sockets:
        one.bind("")
    names = [one.getsockname() for one in sockets]
    for n in 2, 0, 1, 2:
        sockets[n].sendto(b"x" * (n + 1), names[0])
    yield
    yield
    print([(data, names.index(name)) for data, name in (sockets[0].recvfrom(9) for _ in range(4))])


def libuv():
    for _ in range(2):
        libc.syscall(425, 256, ctypes.create_string_buffer(120))
        yield


def ring():
    for _ in range(2):
        libc.syscall(425, 8, ctypes.create_string_buffer(120))
        yield


def connection():
    for _ in range(2):
        link = socket.create_connection(("127.0.0.1", int((gates / "server").read_text())))
        link.recv(99, socket.MSG_PEEK)
        yield
        print(link.recv(99))
        try:
            print("no reset, but", link.recv(99, socket.MSG_DONTWAIT))
        except OSError as error:
            assert error.errno == (errno.EAGAIN if "NATIVE" in os.environ else errno.ECONNRESET)


def scratch():
    with tempfile.TemporaryFile(buffering=0) as file:
        for n in range(1100):
            file.write(b"%8d" % n * (1 << 17))
        yield
        yield
        print(sum(int(os.pread(file.fileno(), 8, n << 20)) for n in range(1100)))


with open(gates / "starts", "a", encoding="ascii") as starts:
    starts.write("start\n")
users = [globals()[name]() for name in sys.argv[1:]]
for gate in "abc":
    for user in users:
        next(user, None)
    (gates / f"{gate}.reached").write_text(os.uname().nodename + "\n")
    while gate != "c" and not (gates / f"{gate}.go").exists():
        time.sleep(0.05)
