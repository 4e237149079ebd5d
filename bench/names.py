"""What names cost a process that is away, in a folder that both nodes see."""
import subprocess
import sys

from starts import spawn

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


def prepare(folder):
    """An archive of small files, and a repository of them."""
    tree = folder / "tree"
    tree.mkdir()
    for i in range(FILES):
        (tree / f"file-{i}").write_text(f"{i}\n" * 300)
    subprocess.run(["tar", "cf", folder / "archive", "-C", folder, "tree"],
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
            "by calls": lambda: bench.away("--no-dfsa", *look, folder)}
    if far:
        ways["sshfs"] = lambda: bench.json([*look, far], bench.away_cpu)
    for name, found in bench.in_turns(ways):
        bench.sample(f"stat {name}", found["ns"] / 1e3)
    native = bench.median("stat native")
    for name in list(ways)[1:]:
        limit = 2 * native if name == "ours" else None
        bench.row(f"stat, {name}", bench.median(f"stat {name}"), native, "us",
                  "<= 2 x native" if limit else "-", limit, "native")


def programs(bench, folder, far, ssirun):
    """Without what it takes to begin there."""
    def unpack(into, *before):
        return ["sh", "-c",
                'new=$(mktemp -d "$0/XXXXXX"); archive=$1; shift; '
                'exec "$@" tar xf "$archive" -C "$new"',
                into, folder / "archive", *before]

    status = ["git", "-C", folder / "tree", "status", "--short"]
    commands = {
        "true": ["true"], "true, away": [*ssirun, "true"],
        "untar": unpack(folder), "untar, away": unpack(folder, *ssirun),
        "git status": status, "git status, away": [*ssirun, *status]}
    if far:
        commands["untar, sshfs"] = unpack(far)
        commands["git status, sshfs"] = ["git", "-C", far / "tree", "status",
                                         "--short"]
    spawn(bench, "names", commands, bench.args.rounds)
    of = lambda what: bench.median(f"names {what}")
    for what in ("untar", "git status"):
        native = of(what) - of("true")
        bench.row(f"{what} of {FILES} files, away",
                  of(f"{what}, away") - of("true, away"), native, "ms",
                  "<= 2 x native", 2 * native, "native")
        if far:
            bench.row(f"{what} of {FILES} files, sshfs",
                      of(f"{what}, sshfs") - of("true"), native, "ms", "-",
                      None, "native")
