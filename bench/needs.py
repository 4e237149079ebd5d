"""What the rows need, looked for before the first one begins."""
import pathlib
import shutil
import subprocess
import sys

# Without these a row would fail.
PROGRAMS = {"files": ("tar", "git"), "start": ("timeout", "xargs"),
            "balance": ("awk", "xargs"), "short": ("xargs", "make", "g++"),
            "ways": ("seq", "sed", "sort"), "undo": ("make", "g++", "ar", "tar")}
BUILT = ("bin/ssirun", "bin/ssictl", "bench/births", "bench/calls",
         "bench/floors", "bench/resident", "bench/rewrite", "bench/spin",
         "bench/transfer")
# Without these a part of it is left out.
PEERS = {"calls": ("strace", "proot"), "files": ("sshfs",), "tasks": ("parallel",),
         "servers": ("redis-server", "memcached", "nginx", "node")}


def python_with_numpy() -> str | None:
    for python in (sys.executable, "/usr/bin/python3"):
        if shutil.which(python) and subprocess.run(
                [python, "-c", "import numpy"], check=False,
                stderr=subprocess.DEVNULL).returncode == 0:
            return python
    return None


def missing(table: dict[str, tuple[str, ...]], rows: list[str]) -> list[str]:
    return sorted({program for row in rows for program in table.get(row, ())
                   if shutil.which(program) is None})


def check(build: pathlib.Path, rows: list[str]) -> None:
    """Ends the run where it could not get through."""
    for name in BUILT:
        if rows == ["tasks"] and name.startswith("bench/"):
            continue
        if not (build / name).exists():
            sys.exit(f"bench/run: {build / name} is missing: "
                     f"cmake --build {build} --target installed bench")
    if lacking := missing(PROGRAMS, rows):
        sys.exit(f"bench/run: install {', '.join(lacking)}, or leave their "
                 "rows out with --only")
    peers = missing(PEERS, rows)
    if {"files", "ways"} & set(rows) and python_with_numpy() is None:
        peers.append("numpy")
    if peers:
        print(f"not installed, so not measured: {', '.join(peers)}", flush=True)
