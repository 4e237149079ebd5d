"""What names cost a process that is away, in a folder that both nodes see."""
import os
import shutil
import subprocess
import sys

from starts import spawn

IDLE_GIT = ["git", "check-ref-format", "a/b"]
FILES = 500
STATS = 10_000
LOOK = f"""
import json, os, sys, time
os.chdir(sys.argv[1])
begin = time.perf_counter_ns()
for i in range({STATS}):
    os.stat('file')
print(json.dumps(dict(ns=(time.perf_counter_ns() - begin) / {STATS})))
"""


def measure(bench, folder, far):
    prepare(folder)
    ssirun = bench.ssirun("--on", "n2", "--dfsa", folder)
    looks(bench, folder, far)
    programs(bench, folder, far, ssirun)
    imports(bench, folder, ssirun)


def prepare(folder):
    """An archive of small files, and a repository of them."""
    tree = folder / "tree"
    tree.mkdir()
    for i in range(FILES):
        (tree / f"file-{i}").write_text(f"{i}\n" * 300)
    for archive, what in (("tree.tar", "tree"), ("one.tar", "tree/file-0")):
        subprocess.run(["tar", "cf", folder / archive, "-C", folder, what],
                       check=True)
    git = ["git", "-C", tree, "-c", "user.name=bench",
           "-c", "user.email=bench@localhost"]
    for words in (["init", "-q"], ["add", "."], ["commit", "-qm", "all"]):
        subprocess.run([*git, *words], check=True)
    (folder / "file").touch()


def looks(bench, folder, far):
    # Not by env: what a program executes away begins at home.
    look = [sys.executable, "-I", "-c", LOOK]
    ways = {"native": lambda: bench.json([*look, folder], bench.away_cpu),
            "ours": lambda: bench.away("--dfsa", folder, *look, folder),
            "not in place": lambda: bench.away("--dfsa", folder,
                                               "--no-in-place", *look, folder),
            "by calls": lambda: bench.away("--no-dfsa", *look, folder)}
    if far:
        ways["sshfs"] = lambda: bench.json([*look, far], bench.away_cpu)
    for name, found in bench.in_turns(ways):
        bench.sample(f"stat {name}", found["ns"] / 1e3)
    native = bench.median("stat native")
    for name in list(ways)[1:]:
        limit = 1.35 * native if name == "ours" else None
        bench.row(f"stat, {name}", bench.median(f"stat {name}"), native, "us",
                  "<= 1.35 x native" if limit else "-", limit, "native")


def compare(bench, what, start, far=False):
    """Two rows: without the program's own start, and only without ssirun's."""
    def of(name, way, less):
        return (bench.median(f"names {name}{way}") -
                bench.median(f"names {less}{way}"))

    for name, less in ((what, start), (f"{what}, with its start", "true")):
        native = of(what, "", less)
        bench.row(f"{name}, away", of(what, ", away", less), native, "ms",
                  "-", None, "native")
    if far:
        bench.row(f"{what}, sshfs", bench.median(f"names {what}, sshfs") -
                  bench.median("names true"), of(what, "", "true"), "ms", "-",
                  None, "native")


def programs(bench, folder, far, ssirun):
    def unpack(into, archive, *before):
        return ["sh", "-c",
                'new=$(mktemp -d "$0/XXXXXX"); archive=$1; shift; '
                'exec "$@" tar xf "$archive" -C "$new"',
                into, folder / archive, *before]

    def status(tree):
        return ["git", "-C", tree, "status", "--short"]

    untar, git = f"untar of {FILES} files", f"git status of {FILES} files"
    commands = {
        "true": ["true"], "true, away": [*ssirun, "true"],
        untar: unpack(folder, "tree.tar"),
        f"{untar}, away": unpack(folder, "tree.tar", *ssirun),
        "tar": unpack(folder, "one.tar"),
        "tar, away": unpack(folder, "one.tar", *ssirun),
        git: status(folder / "tree"),
        f"{git}, away": [*ssirun, *status(folder / "tree")],
        "git": IDLE_GIT, "git, away": [*ssirun, *IDLE_GIT]}
    if far:
        commands[f"{untar}, sshfs"] = unpack(far, "tree.tar")
        commands[f"{git}, sshfs"] = status(far / "tree")
    spawn(bench, "names", commands, bench.args.rounds * 3)
    compare(bench, untar, "tar", far)
    compare(bench, git, "git", far)


def imports(bench, folder, ssirun):
    """Python's library and numpy lie in the folder, as in an environment."""
    python = "/usr/bin/python3"
    found = subprocess.run(
        [python, "-c", "import numpy, os; print(numpy.__path__[0]); "
         "print(os.path.dirname(os.__file__))"],
        capture_output=True, text=True, check=False).stdout.split()
    if not found:
        bench.note("numpy is not installed: its import is not measured")
        return
    library = folder / "lib" / os.path.basename(found[1])
    shutil.copytree(found[1], library, ignore_dangling_symlinks=True)
    shutil.copytree(found[0], library / "numpy")
    env = ["env", f"PYTHONHOME={folder}"]
    commands = {}
    for name, text in (("import numpy", "import numpy"), ("python", "pass")):
        commands[name] = [*env, python, "-S", "-c", text]
        commands[f"{name}, away"] = [*env, *ssirun, python, "-S", "-c", text]
    spawn(bench, "names", commands, bench.args.rounds * 3)
    compare(bench, "import numpy", "python")
