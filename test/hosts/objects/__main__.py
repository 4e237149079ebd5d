"""Usage: python3 objects list MODULE|sample, or python3 objects job|outside ROW"""
import fcntl
import importlib
import sys

from table import ROWS, await_mark, mark

for module in "calls", "events", "files", "memory", "processes", "sockets", "unattributed":
    importlib.import_module(module)

action, name = sys.argv[1:]
if action == "list":
    for key, row in ROWS.items():
        if row["sample"] if name == "sample" else row["job"].__module__ == name:
            print(key, row["refused"], row["stays"], sep="|")
elif action == "outside":
    with open("../neighbour", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        steps = ROWS[name]["outside"]()
        next(steps, None)
        mark("prepared")
        next(steps, None)
        await_mark("over")
else:
    ROWS[name]["job"]()
    print("finished", flush=True)
    mark("done")
    await_mark("end")
