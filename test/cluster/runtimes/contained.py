"""Prints what it sees of its container, after each of the files go0 to go2.

The argument is a writable directory. With a second one, it maps a file there.
"""

import mmap
import os
import sys
from pathlib import Path


def map_new_file(path: Path, text: str) -> mmap.mmap:
    path.write_text(text)
    with path.open() as file:
        return mmap.mmap(file.fileno(), 0, mmap.MAP_PRIVATE)


data = Path(sys.argv[1])
mapped = [map_new_file(data / "first", "first")] if sys.argv[2:] else []
Path("pid").write_text(str(os.getpid()))
for step in range(3):
    print(step, flush=True)
    while not Path(f"go{step}").exists():
        sum(range(200_000))
    with (data / "own").open("w+") as own:
        own.write("x" * (step + 5))
        own.flush()
        # Often enough for the fast paths to begin.
        views = {
            (
                (data / "outside").exists(),
                (data / "own").stat().st_size,
                (data / "own").stat().st_uid,
                os.fstat(own.fileno()).st_uid,
                os.getuid(),
            )
            for _ in range(300)
        }
    if mapped:
        mapped.append(map_new_file(data / "next", f"step {step}"))
        (data / "next").unlink()
    maps = Path("/proc/self/maps").read_text().splitlines()
    names = {line.split()[5] for line in maps if "/first" in line or "/libc." in line}
    print(views, sorted(names), [one[:] for one in mapped], flush=True)
    if os.fork() == 0:
        os.execvp("ls", ["ls", str(data / "own")])
    os.wait()
