"""Renders the results of bench/run as Markdown, for docs/reference/benchmarks.md."""
import datetime
import os
import pathlib
import platform

from harness import Bench

END = "<!-- end -->"


def machine(rounds: int) -> str:
    lines = pathlib.Path("/proc/cpuinfo").read_text().splitlines()
    model = next(line.partition(": ")[2] for line in lines
                 if line.startswith("model name"))
    return (f"`bench/run --rounds {rounds}` on {datetime.date.today()}: {model}, "
            f"{os.cpu_count()} cores, Linux {platform.release().partition('-')[0]}, "
            f"as {'root' if os.geteuid() == 0 else 'an ordinary user'}.\n")


def table(bench: Bench) -> str:
    return "\n".join([
        "| measurement | with ssi | baseline | ratio | budget |", "|---|---|---|---|---|",
        *(f"| {' | '.join(row.cells())} |" for row in bench.rows), "", *bench.notes, ""])


def write(path: pathlib.Path, sections: dict[str, str]) -> None:
    """Replaces the text between each section's marker and END."""
    text = path.read_text("utf-8")
    for name, section in sections.items():
        begin = f"<!-- bench/run: {name} -->\n"
        head, rest = text.split(begin)
        text = head + begin + section + END + rest.partition(END)[2]
    path.write_text(text, "utf-8")
