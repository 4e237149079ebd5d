"""Renders the results of bench/run as Markdown tables.

bench/README.md gets every row with its budget; docs/benchmarks.md gets a
selection with plain labels.
"""
import pathlib
from typing import TypedDict


class Machine(TypedDict):
    cpu: str
    cores: int
    kernel: str
    user: str
    time: str
    load: list[float]


class Row(TypedDict):
    what: str
    ours: float
    unit: str
    against: str
    reference: float
    ratio: float | None
    budget: str
    verdict: str


# The rows of docs/benchmarks.md, in order: key -> (label, baseline).
FOR_USERS: dict[str, tuple[str, str]] = {
    "xargs -P4, 200 of 0.5 s, two nodes":
        ("200 tasks of 0.5 s (`xargs -P4`) on two nodes", "one node"),
    "make -j4, 24 files, two nodes":
        ("24 C++ files (`make -j4`) on two nodes", "one node"),
    "getppid at home":
        ("System call on the home node", "native"),
    "computing, away":
        ("Guest: computation", "native"),
    "read of 4096 B, shared file":
        ("Guest: 4 KB read in a shared directory", "native"),
    "read of 4096 B, home's file":
        ("Guest: 4 KB read from the home node, cached", "native"),
    "read of 4096 B, home's, by calls":
        ("Guest: 4 KB read from the home node, forwarded", "native"),
    "write of 4096 B, home's file":
        ("Guest: 4 KB write to the home node", "native"),
    "import numpy, away":
        ("Guest: `import numpy`", "native"),
    "git status of 500 files, away":
        ("Guest: `git status` of 500 files", "native"),
    "untar of 500 files, away":
        ("Guest: untar of 500 files", "native"),
    "ssirun --on n2 true":
        ("Running `true` on another node", "native"),
    "1024 MB there, stands still":
        ("Migrating a 1 GB process: downtime", "copying 1 GB over TLS"),
    "1024 MB there, whole move":
        ("Migrating a 1 GB process: total time", "copying 1 GB over TLS"),
    "1024 MB moved whole, stands still":
        ("Migrating a whole 1 GB job: downtime", "CRIU dump, copy, restore"),
    "1024 MB saved, stands still":
        ("Checkpoint of a 1 GB job: downtime", "CRIU dump"),
    "undo log, simulation":
        ("Undo log: CPU time of a simulation", "no log"),
    "undo log, make of 6 files":
        ("Undo log: CPU time of `make`", "no log"),
    "undo log, untar of 1000 files":
        ("Undo log: CPU time of untar", "no log"),
}
BEGIN, END = "<!-- bench/run --docs -->\n", "<!-- end -->"


def table_line(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def ratio(row: Row) -> str:
    return "" if row["ratio"] is None else f"{row['ratio']:.2f}"


def duration(value: float, unit: str) -> str:
    number = f"{value:.0f}" if value >= 100 else f"{value:.3g}"
    return f"{number} {'µs' if unit == 'us' else unit}"


def page(machine: Machine, lines: list[str]) -> str:
    head = (f"{machine['cpu']}, {machine['cores']} cores, Linux "
            f"{machine['kernel']}, {machine['user']}, {machine['time']}, "
            f"load {min(machine['load']):.1f}-{max(machine['load']):.1f}.")
    return "\n".join([head, "", *lines]) + "\n"


def with_budgets(machine: Machine, rows: list[Row], notes: list[str]) -> str:
    return page(machine, [
        "| what | ours | against | ratio | budget | |",
        "|---|---|---|---|---|---|",
        *(table_line(row["what"], f"{row['ours']:.4g} {row['unit']}",
                     f"{row['against']}: {row['reference']:.4g}", ratio(row),
                     row["budget"], row["verdict"]) for row in rows),
        "", *(f"- {text}" for text in notes)])


def user_line(label: str, baseline: str, row: Row | None) -> str:
    if row is None:
        return table_line(label, "not measured", "", "")
    return table_line(label, duration(row["ours"], row["unit"]),
                      f"{baseline}: {duration(row['reference'], row['unit'])}",
                      ratio(row))


def for_users(machine: Machine, rows: list[Row]) -> str:
    # If a key has several baselines, the first one wins.
    by_key = {row["what"]: row for row in reversed(rows)}
    return page(machine, [
        "| measurement | with ssi | baseline | ratio |", "|---|---|---|---|",
        *(user_line(label, baseline, by_key.get(key))
          for key, (label, baseline) in FOR_USERS.items()), ""])


def write(root: pathlib.Path, machine: Machine, rows: list[Row],
          notes: list[str]) -> None:
    """Replaces the text between BEGIN and END in both documents."""
    for name, table in (("bench/README.md", with_budgets(machine, rows, notes)),
                        ("docs/benchmarks.md", for_users(machine, rows))):
        path = root / name
        head, rest = path.read_text(encoding="utf-8").split(BEGIN)
        path.write_text(head + BEGIN + table + END + rest.split(END)[1],
                        encoding="utf-8")
