"""wal_database.py HERE THERE: opens a database in WAL mode on each side, and has others add rows.

Both name one directory, and HERE is in the mount. For each side it prints whether a process on that side
and one on the other could add a row, and the number of rows.
"""
import concurrent.futures
import sqlite3
import subprocess
import sys

here, there = sys.argv[1:]
INSERT = "import sqlite3, sys; sqlite3.connect(sys.argv[1], 0, isolation_level=None).execute('insert into t values (1)')"


def can_insert(path):
    return subprocess.run([sys.executable, "-c", INSERT, path], capture_output=True, check=False).returncode == 0


def share(name, own, other):
    connection = sqlite3.connect(own + name, isolation_level=None)
    connection.execute("pragma journal_mode=wal")
    connection.execute("create table t(n)")
    inserted = can_insert(own + name), can_insert(other + name)
    return *inserted, connection.execute("select count(*) from t").fetchone()[0]


# SQLite tries for ten seconds before it gives up.
with concurrent.futures.ThreadPoolExecutor() as pool:
    for result in pool.map(share, ("/one", "/two"), (here, there), (there, here)):
        print(*result)
