"""Computes, and after each step commits the result to SQLite in WAL mode.

usage: sqlite_job.py DATABASE [STEPS [ROUNDS]]

A step of a million rounds takes roughly 0.05 s. The output is the same in every
run that starts without the table `results`.
"""
import sqlite3
import sys


def compute(value: int, rounds: int) -> int:
    for i in range(rounds):
        value = (value * 31 + i) % 1000003
    return value


def main(path: str, steps: str = "40", rounds: str = "1000000") -> None:
    database = sqlite3.connect(path, timeout=60)
    print(*database.execute("pragma journal_mode=wal").fetchone())
    database.execute("create table results(step integer primary key, value)")
    for step in range(int(steps)):
        value = compute(step, int(rounds))
        with database:
            database.execute("insert into results values(?, ?)", (step, value))
    print(*database.execute("select count(*), sum(value) from results").fetchone())
    print(*database.execute("pragma integrity_check").fetchone())
    database.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
