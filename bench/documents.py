"""Renders the results of bench/run as Markdown, for results.md and the manual."""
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


def cells_of(line: str) -> list[str]:
    """Returns nothing unless the line is a row of a table."""
    return [cell.strip() for cell in line.split("|")[1:-1]] if line.startswith("| ") else []


def key_of(cells: list[str]) -> tuple[str, str]:
    """Names a row by its measurement and the label of its baseline."""
    return cells[0], cells[2].rpartition(": ")[0]


def quote(results: pathlib.Path, page: pathlib.Path) -> list[str]:
    """Updates the page's rows from the results, and returns those that are not there."""
    rows = {key_of(cells): cells[:4]
            for cells in map(cells_of, results.read_text("utf-8").splitlines()) if len(cells) == 5}
    lines = page.read_text("utf-8").splitlines()
    missing = []
    for number, cells in enumerate(map(cells_of, lines)):
        if len(cells) != 4:
            continue
        if row := rows.get(key_of(cells)):
            lines[number] = f"| {' | '.join(row)} |"
        else:
            missing.append(cells[0])
    page.write_text("\n".join(lines) + "\n", "utf-8")
    return missing
