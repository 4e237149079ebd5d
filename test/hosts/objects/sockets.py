"""Rows for Unix, UDP, TCP and netlink sockets."""
import ctypes
import mmap
import os
import select
import socket as S

from table import attempt, events_of, fill, pause, row


def bound(name, kind=S.SOCK_STREAM):
    socket = S.socket(S.AF_UNIX, kind)
    socket.bind(os.path.abspath(name))
    if kind == S.SOCK_STREAM:
        socket.listen()
    return socket


def connected(name, kind=S.SOCK_STREAM):
    socket = S.socket(S.AF_UNIX, kind)
    socket.connect(os.path.abspath(name))
    return socket


def receive(socket, count):
    return [attempt(socket.recv, 99, S.MSG_DONTWAIT) for _ in range(count)]


@row(sample=True)
def unix_peer_closed():
    sockets = []
    for kind in S.SOCK_STREAM, S.SOCK_SEQPACKET, S.SOCK_DGRAM:
        for count in 0, 2:
            own, other = S.socketpair(type=kind)
            for _ in range(count):
                other.send(b"last words")
            other.close()
            sockets.append(own)
    pause()
    for own in sockets:
        print(events_of(own), receive(own, 3), attempt(own.send, b"?"))


@row()
def unix_accepted_peer_closed():
    listener = bound("server")
    connected("server").send(b"hello")
    served = listener.accept()[0]
    client = connected("server")
    listener.accept()[0].close()
    pause()
    print(receive(served, 2), receive(client, 1), connected("server").send(b"again"))


@row()
def unix_server_gone():
    os.mkdir("directory")
    with bound("directory/server") as listener:
        client = connected("directory/server")
        served = listener.accept()[0]
    client.close()
    os.unlink("directory/server")
    os.rmdir("directory")
    pause()
    print(receive(served, 1), os.listdir())


@row()
def unix_reset():
    own, other = S.socketpair()
    own.send(b"unread")
    other.close()
    epoll = select.epoll()
    epoll.register(own)
    pause()
    print(epoll.poll(0), receive(own, 2), own.get_inheritable())


@row(refused="a reset connection")
def unix_reset_with_data():
    own, other = S.socketpair()
    own.send(b"unread")
    other.send(b"answer")
    other.close()
    pause()
    print(receive(own, 3))


@row()
def unix_full_and_half_closed():
    own, other = S.socketpair()
    sent = fill(lambda block: own.send(block, S.MSG_DONTWAIT))
    own.shutdown(S.SHUT_WR)
    pause()
    print(other.makefile("rb").read() == sent, other.send(b"back"), own.recv(9))


@row()
def unix_full_with_grown_buffer():
    own, other = S.socketpair()
    own.setsockopt(S.SOL_SOCKET, S.SO_SNDBUF, 1 << 30)
    data = os.urandom(20 << 20)
    size = own.send(data, S.MSG_DONTWAIT)
    pause()
    own.close()
    print(other.makefile("rb").read() == data[:size])


@row()
def unix_fd_in_flight():
    own, other = S.socketpair()
    reader, writer = os.pipe()
    os.write(writer, b"through the pipe")
    S.send_fds(own, [b"x"], [reader])
    os.close(reader)
    pause()
    print(os.read(S.recv_fds(other, 1, 1)[1][0], 99))


@row(refused="data that precedes a file descriptor")
def unix_data_and_fd_in_flight():
    own, other = S.socketpair()
    own.send(b"a")
    S.send_fds(own, [b"b"], os.pipe())
    pause()
    print(other.recv(1), len(S.recv_fds(other, 1, 2)[1]))


def map_page(fd):
    """Unlike mmap.mmap, it keeps no duplicate of `fd`."""
    os.ftruncate(fd, mmap.PAGESIZE)
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.POINTER(ctypes.c_byte)
    return libc.mmap(None, mmap.PAGESIZE, mmap.PROT_READ | mmap.PROT_WRITE,
                     mmap.MAP_SHARED, fd, 0)


def removed_file():
    fd = os.open("removed", os.O_RDWR | os.O_CREAT)
    os.unlink("removed")
    return fd


def store_while_in_flight(fd, kind):
    memory = map_page(fd)
    own, other = S.socketpair(type=kind)
    S.send_fds(own, [b"a"], [os.pipe()[0]])
    S.send_fds(own, [b"several bytes"], [fd])
    own.send(b"c")
    os.close(fd)
    pause()
    memory[0] = 7
    print(other.recv(1, S.MSG_PEEK), other.recv(1))
    print(os.pread(S.recv_fds(other, 1, 1)[1][0], 1, 0))


@row(refused="has yet to receive a file descriptor")
def unix_mapped_file_in_flight():
    store_while_in_flight(removed_file(), S.SOCK_STREAM)


@row(refused="has yet to receive a file descriptor")
def unix_mapped_memfd_in_flight():
    store_while_in_flight(os.memfd_create("memory"), S.SOCK_DGRAM)


@row()
def unix_open_mapped_file_in_flight():
    unrelated = os.memfd_create("unrelated")
    map_page(unrelated)
    os.close(unrelated)
    store_while_in_flight(os.dup(removed_file()), S.SOCK_STREAM)


@row(refused="data with credentials")
def unix_credentials_in_flight():
    own, other = S.socketpair()
    other.setsockopt(S.SOL_SOCKET, S.SO_PASSCRED, 1)
    own.send(b"x")
    pause()
    print(len(other.recvmsg(1, 99)[1]))


@row()
def unix_not_accepted():
    listener = bound("server")
    client = connected("server")
    pause()
    print(client.send(b"hello"), listener.accept()[0].recv(9))


@row(refused="has yet to accept")
def unix_not_accepted_with_data():
    listener = bound("server")
    client = connected("server")
    client.send(b"hello")
    pause()
    print(listener.accept()[0].recv(9))


@row(refused="has renamed its Unix socket")
def unix_listener_renamed():
    listener = bound("draft")
    os.rename("draft", "server")
    pause()
    print(connected("server").send(b"hello"), listener.accept()[0].recv(9), os.listdir())


@row()
def unix_abstract_listener():
    listener, client = S.socket(S.AF_UNIX), S.socket(S.AF_UNIX)
    listener.bind("")
    listener.listen()
    name = listener.getsockname()
    pause()
    print(attempt(client.connect, name))


def datagrams_from(*names):
    server = bound("server", S.SOCK_DGRAM)
    clients = [bound(name, S.SOCK_DGRAM) for name in names]
    for client in clients:
        client.connect(server.getsockname())
        client.send(b"?")
    pause()
    print([server.recvfrom(9) for _ in clients])


@row()
def unix_datagram_of_one_sender():
    datagrams_from("x")


@row(refused="senders' addresses")
def unix_datagrams_of_two_senders():
    datagrams_from("x", "y")


@row(refused="an empty datagram")
def unix_empty_datagram():
    own, other = S.socketpair(type=S.SOCK_DGRAM)
    for data in b"one", b"", b"three":
        own.send(data)
    pause()
    print(receive(other, 4))


@row()
def unix_datagrams_full():
    own, other = S.socketpair(type=S.SOCK_DGRAM)
    sent = fill(lambda block: own.send(block, S.MSG_DONTWAIT))
    pause()
    print(b"".join(other.recv(1000) for _ in range(len(sent) // 1000)) == sent)


@row(refused="a long queue of datagrams")
def unix_datagrams_full_and_peer_closed():
    own, other = S.socketpair(type=S.SOCK_DGRAM)
    sent = fill(lambda block: own.send(block, S.MSG_DONTWAIT))
    own.close()
    pause()
    print(b"".join(other.recv(1000) for _ in range(len(sent) // 1000)) == sent)


def echo_server(name):
    os.makedirs(os.path.dirname(name), exist_ok=True)
    listener = bound(name)
    yield
    served = listener.accept()[0]
    while data := served.recv(99):
        served.send(data)


@row(refused="outside of the job (/srv/", outside=lambda: echo_server("../server"))
def unix_peer_outside():
    client = connected("../server")
    pause()
    print(client.send(b"echo"), client.recv(9))


@row(outside=lambda: echo_server("../sss/pipes/nss"), sample=True)
def unix_name_service():
    client = connected("../sss/pipes/nss")
    print(client.send(b"name"), client.recv(9))
    pause()
    # The client library reconnects after a hang-up.
    print(events_of(client) == [select.POLLIN | select.POLLHUP] or
          (client.send(b"name"), client.recv(9)) == (4, b"name"))


def logger():
    with bound("../log", S.SOCK_DGRAM):
        yield
        yield


@row(outside=logger)
def unix_logger_outside():
    client = connected("../log", S.SOCK_DGRAM)
    pause()
    print(attempt(client.send, b"line") in (4, "ECONNREFUSED"))


@row(sample=True)
def udp_unread():
    server, client, ended = (S.socket(type=S.SOCK_DGRAM) for _ in range(3))
    server.bind(("", 0))
    sent = []
    for sender, data in (client, b"one"), (ended, b""), (server, b"self"), (client, b"four"):
        sender.sendto(data, ("127.0.0.1", server.getsockname()[1]))
        sent.append((data, ("127.0.0.1", sender.getsockname()[1])))
    ended.close()
    pause()
    print([attempt(server.recvfrom, 9, S.MSG_DONTWAIT) == one for one in sent], receive(server, 1))


def tcp_pair():
    with S.create_server(("127.0.0.1", 0)) as listener:
        return S.create_connection(listener.getsockname()), listener.accept()[0]


@row()
def tcp_full():
    client, served = tcp_pair()
    sent = fill(lambda block: client.send(block, S.MSG_DONTWAIT))
    pause()
    client.close()
    print(served.makefile("rb").read() == sent)


@row()
def tcp_half_closed():
    client, served = tcp_pair()
    client.send(b"question")
    client.shutdown(S.SHUT_WR)
    pause()
    print(served.makefile().read(), served.send(b"answer"), client.recv(9))


@row()
def tcp_shut_down():
    client, served = tcp_pair()
    for socket in client, served:
        socket.shutdown(S.SHUT_WR)
    address = client.getsockname()
    pause()
    print(client.getsockname() == address, receive(client, 1))


@row()
def netlink_idle():
    socket = S.socket(S.AF_NETLINK, S.SOCK_RAW)
    socket.bind((0, 0))
    pause()
    print(receive(socket, 1))
