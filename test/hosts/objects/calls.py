"""Rows for system calls that are blocked when the job is saved."""
import os
import signal
import socket as S
import struct

from sockets import tcp_pair
from table import events_of, fork, libc, pause, row, until


def is_asleep(pid):
    with open(f"/proc/{pid}/stat") as stat:
        return stat.read().split()[2] == "S"


def pause_in(call):
    """A child prints the result of the call."""
    pid = fork(lambda: print(call(), flush=True))
    until(lambda: is_asleep(pid))
    pause()
    return pid


def transfer(reader, writer, write, size=1 << 20):
    data = os.urandom(size)
    pause_in(lambda: write(data))
    os.close(writer)
    assert events_of(reader)
    with open(reader, "rb") as file:
        print(file.read() == data)


@row(sample=True)
def write_to_full_pipe():
    reader, writer = os.pipe()
    transfer(reader, writer, lambda data: os.write(writer, data))


@row()
def writev_to_full_socket():
    reader, writer = (socket.detach() for socket in S.socketpair())
    transfer(reader, writer, lambda data: os.writev(
        writer, [data[at:at + 1111] for at in range(0, len(data), 1111)]))


@row()
def send_to_full_connection():
    reader, writer = (socket.detach() for socket in tcp_pair())
    transfer(reader, writer, lambda data: S.socket(fileno=writer).send(data), 50 << 20)


@row()
def write_whose_reader_closes():
    reader, writer = os.pipe()

    def write():
        os.close(reader)
        return os.write(writer, bytes(1 << 20))
    pause_in(write)
    os.close(reader)
    os.wait()


@row()
def write_ended_by_a_signal():
    writer = os.pipe()[1]
    signal.signal(signal.SIGUSR1, lambda *_: None)
    pid = pause_in(lambda: os.write(writer, bytes(1 << 20)))
    until(lambda: is_asleep(pid))
    os.kill(pid, signal.SIGUSR1)
    os.wait()


@row()
def receive_of_all_data():
    own, other = S.socketpair()
    own.send(b"one ")
    pause_in(lambda: other.recv(7, S.MSG_WAITALL))
    own.send(b"two")
    os.wait()


@row()
def wait_for_a_signal():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
    os.kill(pause_in(lambda: libc.sigwaitinfo(struct.pack("Q120x", 1), None)), signal.SIGHUP)
    os.wait()
