"""run_cases.py GROUP[,GROUP...] [PATTERN] runs the cases of those files in cases/.
Each runs twice: killing only ssirun, which lets the undo log be completed, and
killing all its processes. Exits with 77 if a case was skipped."""
import concurrent.futures
import importlib
import os
import re
import subprocess
import sys
import traceback

import processes
from scripted_job import CASES, Job, Skipped


def attempt(root, remote_daemon, row, kills_all):
    group, name, function, arguments = row
    title = f"{group}: {name} (killing {'all' if kills_all else 'ssirun'})"
    with Job(root, kills_all, remote_daemon) as job:
        try:
            function(job, *arguments)
        except Skipped as reason:
            print(f"SKIPPED {title}: {reason}", flush=True)
            return "skipped"
        except Exception:
            print(f"FAILED {title}\n{traceback.format_exc(2)}{job.said()}",
                  flush=True)
            return "failed"
    processes.remove_tree(root)
    return "passed"


def main(groups, pattern=""):
    # Each job gets a home directory of its own, which has no criu.
    os.environ["SSI_CRIU"] = subprocess.check_output(
        ["ssictl", "get-criu", "--where"], text=True).splitlines()[0]
    for group in groups.split(","):
        importlib.import_module(f"cases.{group}")
    runs = [(row, kills_all) for row in CASES
            if row[0] in groups.split(",") and re.search(pattern, row[1])
            for kills_all in (False, True)]
    with (processes.local_cluster(processes.KEEP) as (top, remote_daemon),
          concurrent.futures.ThreadPoolExecutor(8) as pool):
        results = list(pool.map(
            lambda i: attempt(top / "private" / str(i), remote_daemon, *runs[i]),
            range(len(runs))))
    print(f"{results.count('passed')} of {len(runs)} runs passed")
    if "failed" in results or not runs:
        return 1
    return 77 if "skipped" in results else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
