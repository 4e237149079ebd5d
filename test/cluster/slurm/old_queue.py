"""old_queue.py DIRECTORY: writes a queue in the format of release 0.8.0.

It shares no code with ssi. test/releases/takeover has one that this release itself has written.
"""
import ctypes
import os
import pathlib
import struct
import sys
import time

XXH3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
XXH3.restype = ctypes.c_uint64
FIELDS = {"id": 1, "name": 2, "submitted_at": 3, "submit_directory": 4, "submit_host": 5,
          "environment": 7, "umask": 9, "arguments": 11, "directory": 12, "time": 20, "array": 21,
          "dependency": 22, "output": 26, "placement": 31, "pool": 38}
SCRIPT = '#!/bin/bash\necho "$1 $SLURM_ARRAY_TASK_ID $COLOUR"\n'


def checksum(data):
    return b"%016x" % XXH3(data, ctypes.c_size_t(len(data)))


def varint(number):
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def field(number, value):
    if isinstance(value, list):
        return b"".join(field(number, one) for one in value)
    if isinstance(value, int):
        return varint(8 * number) + varint(value)
    if isinstance(value, float):
        return varint(8 * number + 1) + struct.pack("<d", value)
    return varint(8 * number + 2) + varint(len(os.fsencode(value))) + os.fsencode(value)


def add_job(queue, listed_in, journal, **given):
    job = {"submitted_at": time.time(), "submit_directory": os.getcwd(), "submit_host": "login",
           "environment": ["COLOUR=blue", *map("=".join, os.environ.items())], "umask": 0o22,
           "arguments": [given["name"]], "directory": os.getcwd(), "time": 3600,
           "placement": ["--comment=old"], "pool": "auto", **given}
    directory = queue / "jobs" / str(job["id"])
    directory.mkdir()
    message = b"".join(field(FIELDS[name], value) for name, value in job.items())
    (directory / "job").write_bytes(b"ssi queue 1 %s\n%s" % (checksum(message), message))
    (directory / "slurm_script").write_text(SCRIPT)
    (directory / "slurm_script").chmod(0o700)
    if journal:
        (directory / "journal").write_bytes(
            b"ssi-journal 1\n" + b"".join(b"%s %s\n" % (checksum(one), one) for one in journal))
    if listed_in:
        (queue / listed_in / directory.name).touch()


def main():
    queue = pathlib.Path(sys.argv[1])
    os.umask(0o077)
    for name in ("jobs", "active", "blocked", "requests", "pools"):
        (queue / name).mkdir(parents=True)
    add_job(queue, None, [b"done 0 0"], id=2000000001, name="early", output="early")
    add_job(queue, "active", [b"done 0 0", b"failed 1 0"], id=2000000002, name="array",
            array="1-3", output="element-%a")
    add_job(queue, "blocked", [], id=2000000005, name="after", dependency="afterok:2000000002",
            output="after")


main()
