"""Checks for what the groups need, before the first one begins."""
import os
import pathlib
import shutil
import subprocess
import sys

PROGRAMS = {"setting": ("mawk",), "files": ("tar",), "balance": ("make", "g++"),
            "undo": ("make", "g++", "ar", "tar")}
BUILT = ("bench/forks", "bench/calls", "bench/floors",
         "bench/resident", "bench/rewrite", "bench/spin", "bench/transfer")
# Instead of BUILT.
BUILT_FOR = {"builds": (), "postmark": (), "tasks": (), "sooner": (), "submissions": (),
             "copies": (), "saves": (), "scale": ("bench/task",)}


def python_with_numpy() -> str | None:
    for python in ("/usr/bin/python3", sys.executable):
        if shutil.which(python) and subprocess.run(
                [python, "-c", "import numpy"], check=False,
                stderr=subprocess.DEVNULL).returncode == 0:
            return python
    return None


def check(build: pathlib.Path, groups: list[str]) -> None:
    if len(os.sched_getaffinity(0)) < 2:
        sys.exit("bench/run: two CPUs are needed, one for each node")
    guests = [name for group in groups
              for name in BUILT_FOR.get(group.partition(".")[0], BUILT)]
    for name in ("bin/ssirun", "bin/ssictl", *guests):
        if not (build / name).exists():
            sys.exit(f"bench/run: {build / name} is missing: "
                     f"cmake --build {build} --target installed bench")
    if missing := {program for group in groups for program in PROGRAMS.get(group, ())
                   if shutil.which(program) is None}:
        sys.exit(f"bench/run: install {', '.join(sorted(missing))}, or leave their "
                 "groups out with --only")
