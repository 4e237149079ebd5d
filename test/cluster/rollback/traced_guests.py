"""Runs the programs of test/guests/guests.list under the undo log's tracer.

Usage: traced_guests.py NODE [NAME or GROUP]...
Each must end, and print, as it does natively. n1 is home.
"""
import concurrent.futures
import pathlib
import subprocess
import sys

import processes

LIST = pathlib.Path(__file__).parents[2] / "guests/guests.list"
TRACE = "ssictl checkpoint self >/dev/null && grep -q '^TracerPid:.[1-9]' /proc/$$/status"
# These notice the job's user or pid namespace, and are compared with an untraced job.
SEE_NAMESPACES = {"attributes", "identity", "limits", "lonely", "metadata"}
SKIPPED = {"memory_views": "it expects TracerPid to be 0",
           "process_controls": "it expects PR_GET_SECCOMP to return 0",
           "cpu_time": "it expects that its process has had no children"}


def selected(names):
    for words in map(str.split, LIST.read_text().splitlines()):
        if words[:1] != ["run"] or names and not names & set(words[1:3]):
            continue
        if words[1] in SKIPPED:
            print(f"skipped {words[1]}: {SKIPPED[words[1]]}")
        # These need the harness of test/cluster/guests.
        elif words[2] != "hostile" and not {"root", "lines"} & set(words[3].split(",")):
            yield words[1], ["0.1" if word == "@" else word for word in words[5:]]


def run(command, directory):
    try:
        result = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL,
                                capture_output=True, timeout=4 * processes.TIMEOUT,
                                start_new_session=True, check=False)
    except subprocess.TimeoutExpired as late:
        return "timed out", late.stdout, late.stderr
    return result.returncode, result.stdout, result.stderr


def check(top, node, name, command):
    directory = top / "private" / name
    directory.mkdir()
    job = ["ssirun", "--on", node, "--every", "0", "--checkpoint"]
    native = run(["sh", "-c", 'exec "$@"', "sh", *command], directory)
    traced = run([*job, f"{directory}.1", "sh", "-c", TRACE + ' && exec "$@"', "sh", *command],
                 directory)
    if name in SEE_NAMESPACES:
        native = run([*job, f"{directory}.2", *command], directory)
    if native[:2] != traced[:2]:
        print(f"{name}: natively {native}\n  traced {traced}", flush=True)
    return native[:2] == traced[:2]


def main(node, *names):
    with processes.local_cluster() as (top, _):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            passed = list(pool.map(lambda guest: check(top, node, *guest),
                                   selected(set(names))))
    print(f"{sum(passed)} of {len(passed)} guests passed on {node}")
    return 0 if passed and all(passed) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
