"""Rows for guard regions, large reservations and sealed mappings."""
import ctypes
import mmap
import os
import sys

from table import await_mark, fork, libc, pause, row

PAGE, GIB, TIB = 1 << 12, 1 << 30, 1 << 40
NONE, READ, WRITABLE, CODE = 0, 1, 3, 7
MADV_GUARD_INSTALL, SYS_MSEAL, MAP_FIXED = 102, 462, 0x10
ANONYMOUS = mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS
libc.syscall.restype = ctypes.c_long


def call(number, *arguments):
    return libc.syscall(*map(ctypes.c_long, (number, *arguments)))


def map_memory(size, rights, flags=ANONYMOUS, fd=-1, at=0):
    address = call(9, at, size, rights, flags, fd, 0)
    assert address != -1, os.strerror(ctypes.get_errno())
    return address


def protect(address, size, rights):
    return call(10, address, size, rights)


def guard(address):
    call(28, address, PAGE, MADV_GUARD_INSTALL)


def seal(address, size):
    return call(SYS_MSEAL, address, size, 0)


def byte_at(address):
    """Returns None where a read would fault."""
    reader, writer = os.pipe()
    byte = os.read(reader, 1) if call(1, writer, address, 1) == 1 else None
    os.close(reader)
    os.close(writer)
    return byte


def rights_in(address, size):
    """Returns the offsets at which the rights change, with the new rights."""
    found: list[tuple[int, str]] = []
    end = address
    with open("/proc/self/maps") as maps:
        for bounds, rights, *_ in map(str.split, maps):
            start, stop = (int(bound, 16) for bound in bounds.split("-"))
            if start <= end < min(stop, address + size):
                if not found or found[-1][1] != rights:
                    found.append((end - address, rights))
                end = stop
    return found, end >= address + size


def in_two_processes(report, in_parent=int):
    def child():
        await_mark("go")
        report()
        sys.stdout.flush()
    pid = fork(child)
    in_parent()
    pause()
    print(os.waitpid(pid, 0)[1])
    report()


@row(sample=True)
def guard_regions_in_code():
    areas = []
    for size in 4 * PAGE, 32 << 20:
        area = map_memory(size + 2 * PAGE, NONE) + PAGE
        protect(area, size, CODE)
        ctypes.memset(area, 7, size)
        guard(area)
        guard(area + 2 * PAGE)
        areas.append(area)
    in_two_processes(lambda: print(
        [(rights_in(area, 4 * PAGE), [byte_at(area + i * PAGE) for i in range(4)])
         for area in areas]))


@row(sample=True)
def reservation_in_two_processes():
    area = map_memory(4 * TIB, NONE)
    in_two_processes(lambda: print(rights_in(area, 4 * TIB)))


@row()
def reservation_that_the_parent_has_begun_to_use():
    size = GIB
    whole, first_page = (map_memory(size + 2 * PAGE, READ) + PAGE for _ in range(2))
    for area in whole, first_page:
        protect(area, size, NONE)
    in_two_processes(lambda: print(rights_in(whole, size), rights_in(first_page, size)),
                     lambda: (protect(whole, size, WRITABLE), protect(first_page, PAGE, WRITABLE)))


@row()
def huge_mappings_of_a_file():
    fd = os.open("data", os.O_RDWR | os.O_CREAT, 0o600)
    os.pwrite(fd, b"ab" * PAGE + b"c" * 9 * PAGE, 0)
    os.close(fd)
    fd = os.open("data", os.O_RDONLY)
    area = map_memory(TIB, READ, mmap.MAP_PRIVATE, fd)
    os.close(fd)
    in_two_processes(lambda: print(rights_in(area, TIB), byte_at(area), byte_at(area + 2 * PAGE)))


@row()
def writable_mapping_larger_than_memory():
    part = os.sysconf("SC_PHYS_PAGES") // 2 * PAGE
    area = map_memory(6 * part, NONE)
    for i in range(6):
        map_memory(part, WRITABLE, ANONYMOUS | MAP_FIXED, at=area + i * part)
    ctypes.memset(area + 5 * part, 7, 1)
    pause()
    print(rights_in(area, 6 * part), byte_at(area + 5 * part))


@row(sample=True)
def sealed_mappings():
    areas = [(map_memory(size, rights), size)
             for size, rights in ((PAGE, READ), (32 << 20, WRITABLE), (PAGE, NONE), (TIB, NONE))]
    ctypes.memset(areas[1][0], 7, areas[1][1])
    for area in areas:
        seal(*area)
    free = map_memory(PAGE, READ)
    in_two_processes(lambda: print(
        [(rights_in(*area), byte_at(area[0]), protect(area[0], PAGE, READ)) for area in areas],
        protect(free, PAGE, NONE)))


CAN_SEAL = seal(0, 0) == 0


@row(refused="sealed memory (mseal) that is not readable" if CAN_SEAL else "")
def sealed_secret():
    area = map_memory(PAGE, WRITABLE)
    ctypes.memset(area, 7, 1)
    protect(area, PAGE, NONE)
    seal(area, PAGE)
    pause()
    print(rights_in(area, PAGE))


@row(refused="has sealed its mapping of" if CAN_SEAL else "")
def sealed_mapping_of_a_deleted_file():
    fd = os.open("data", os.O_RDWR | os.O_CREAT, 0o600)
    os.write(fd, b"x")
    area = map_memory(PAGE, READ, mmap.MAP_PRIVATE, fd)
    os.close(fd)
    os.unlink("data")
    seal(area, PAGE)
    pause()
    print(byte_at(area))
