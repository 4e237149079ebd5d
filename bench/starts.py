"""What it costs to begin a job, and one line of many."""
import shutil

LINES = 100


def measure(bench):
    starts(bench)
    lines(bench)


def spawn(bench, name, commands, rounds):
    """Each from fork to exit, in turns, on the home node's CPU."""
    words = [bench.guest("floors"), "spawn", rounds]
    for command in commands.values():
        words += ["--", *command]
    for what, ms in zip(commands, bench.json(words, bench.home_cpu)):
        bench.sample(f"{name} {what}", ms)


def starts(bench):
    true = shutil.which("true")
    ssirun = bench.bin / "ssirun"
    commands = {"true": [true],
                "timeout 9 true": ["timeout", "9", true],
                "ssirun --home true": [ssirun, "--home", true],
                "ssirun true": [ssirun, true],
                "ssirun --on n2 true": [ssirun, "--on", "n2", true]}
    if bench.ssh_works():
        commands["ssh localhost true"] = ["ssh", "-oBatchMode=yes",
                                          "localhost", "true"]
    else:
        bench.note("no ssh to localhost: not measured")
    spawn(bench, "start", commands, bench.args.rounds * 5)
    reference = bench.median("start timeout 9 true")
    for name, part in (("ssirun --home true", 1.5), ("ssirun true", 2.5)):
        bench.row(name, bench.median(f"start {name}"), reference, "ms",
                  f"<= {part} x timeout", part * reference, "timeout 9 true")
    native = bench.median("start true")
    for name in list(commands)[4:]:
        bench.row(name, bench.median(f"start {name}"), native, "ms", "-", None,
                  "true")


def lines(bench):
    """The same lines of sh by both, two at once on one CPU."""
    file = bench.folder / "lines"
    file.write_text(f"{shutil.which('true')}\n" * LINES)
    spawn(bench, "lines", {
        "ssirun": [bench.bin / "ssirun", "-q", "-S2", file],
        "xargs": ["xargs", "-a", file, "-P2", "-d", "\\n", "-I{}",
                  "/bin/sh", "-c", "{}"]}, bench.args.rounds)
    ours, reference = (bench.median(f"lines {name}") / LINES
                       for name in ("ssirun", "xargs"))
    bench.row("a line of ssirun -q", ours, reference, "ms", "-", None,
              "xargs sh -c")
