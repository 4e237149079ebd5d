"""The tables of a run: all rows for bench/README.md, some for docs/benchmarks.md."""

# What users are shown, in this order.
FOR_USERS = (
    "computing, home", "computing, away", "getppid at home",
    "gettid away (a local call)", "getppid away (forwarded)",
    "pread64 away (forwarded)", "getppid under strace -f",
    "node.js away, a request",
    "read of 4096 B, shared file", "read of 4096 B, opened away",
    "read of 4096 B, home's file", "read of 4096 B, home's, by calls",
    "read of 4096 B, home's, 16 MB once", "write of 4096 B, shared file",
    "write of 4096 B, home's file", "write of 4096 B, home's, 16 MB once",
    "write to /dev/null, away", "stat, ours", "untar of 500 files, away",
    "git status of 500 files, away", "import numpy, away",
    "small process, whole move", "64 threads, whole move",
    "64 MB there, stands still", "1024 MB there, stands still",
    "1024 MB there, whole move", "1024 MB back, whole move",
    "4096 MB there, stands still",
    "ssirun true", "ssirun --on n2 true", "a line of ssirun -q",
    "fork, exit and wait, away", "a program from away",
    "two loops of 4 s, two nodes", "two awk loops, two nodes",
    "xargs -P4, 200 of 0.5 s, two nodes",
    "xargs -P4, 200 of 0.1 s, two nodes", "make -j4, 24 files, two nodes",
    "a touch of shared memory", "Pool(4), tasks of 0.1 s, two nodes",
    "two that start children, 5 ms", "two with 500 MB, 5 ms",
    "64 MB saved, stands still", "1024 MB saved, stands still",
    "saved every 10 s, 1 GB, 1024 MB change",
    "64 MB moved whole, stands still", "1024 MB moved whole, stands still")
BEGIN, END = "<!-- bench/run --docs -->\n", "<!-- end -->"


def figures(row):
    ratio = "" if row["ratio"] is None else f"{row['ratio']:.2f}"
    return (f"| {row['what']} | {row['ours']:.4g} {row['unit']} | "
            f"{row['against']}: {row['reference']:.4g} | {ratio} |")


def page(machine, table, notes):
    head = (f"{machine['cpu']}, {machine['cores']} cores, Linux "
            f"{machine['kernel']}, {machine['user']}, {machine['time']}, "
            f"load {min(machine['load']):.1f}-{max(machine['load']):.1f}.")
    return "\n".join([head, "", *table, "",
                      *(f"- {text}" for text in notes)]) + "\n"


def with_budgets(machine, rows, notes):
    return page(machine, [
        "| what | ours | against | ratio | budget | |",
        "|---|---|---|---|---|---|",
        *(f"{figures(row)} {row['budget']} | {row['verdict']} |"
          for row in rows)], notes)


def for_users(machine, rows, notes):
    # Of a row with several references the first.
    by_name = {row["what"]: row for row in reversed(rows)}
    return page(machine, [
        "| what | ours | against | ratio |", "|---|---|---|---|",
        *(figures(by_name[name]) if name in by_name
          else f"| {name} | not measured | | |" for name in FOR_USERS)], notes)


def write(root, machine, rows, notes):
    for name, table in (("bench/README.md", with_budgets),
                        ("docs/benchmarks.md", for_users)):
        head, rest = (root / name).read_text().split(BEGIN)
        (root / name).write_text(head + BEGIN + table(machine, rows, notes) +
                                 END + rest.split(END)[1])
