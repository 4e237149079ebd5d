"""storage_job.py KIND MEGABYTES: a task that changes 1 % of its memory for each line of input.

KIND is noise, floats, or forks: noise that four forked workers share.
"""
import array
import os
import random
import sys
import zlib

PAGE = 4096
CHUNK = 1 << 20
WORKERS = 4


def fill(kind: str, megabytes: int) -> bytearray:
    data = bytearray(megabytes * CHUNK)
    for at in range(0, len(data), CHUNK):
        data[at:at + CHUNK] = (
            array.array("d", [random.random() for _ in range(CHUNK // 8)]).tobytes()
            if kind == "floats" else os.urandom(CHUNK))
    return data


def main() -> None:
    kind = sys.argv[1]
    data = fill(kind, int(sys.argv[2]))
    read_end, write_end = os.pipe()
    for _ in range(WORKERS if kind == "forks" else 0):
        if os.fork() == 0:
            os.close(write_end)
            os.read(read_end, 1)
            os._exit(0)
    pages = len(data) // PAGE
    print("ready", flush=True)
    for line in sys.stdin:
        if line == "change\n":
            for page in random.sample(range(pages), pages // 100):
                data[page * PAGE + random.randrange(PAGE)] ^= 255
        print(zlib.crc32(data) if line == "sum\n" else "done", flush=True)
    os.close(write_end)


if __name__ == "__main__":
    main()
