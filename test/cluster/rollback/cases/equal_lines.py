"""ssi is killed between a change to a log and its record. Then another program
appends lines, which may equal the job's."""
import itertools
import subprocess

import processes
from scripted_job import Failure, Job, case, check_equal

DOUBT = "the record of the job's own is incomplete"


def kill_rollback(job, step):
    """Returns False if the rollback has fewer steps. The fault kills sh too."""
    job.allow()
    restart = subprocess.run(
        ["sh", "-c", 'ssirun --restart "$0" --rollback >>../out; exit', job.saved],
        env=job.environment | {"SSI_FAULT": f"rollback_step#{step}=kill"},
        cwd=job.work, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE,
        timeout=processes.TIMEOUT)
    processes.await_unlocked(job.saved)
    return restart.returncode != 0


@case({f"{age} log, {line} line": (age, line)
       for age in ("old", "new") for line in ("equal", "other")})
def killed_rollback(first, row):
    age, line = row
    for step in itertools.count(1):
        with Job(first.root / str(step), first.kills_all) as job:
            job.crash("stop 1; echo equal >>log; stop 2",
                      setup="echo old >log" * (age == "old"))
            if not kill_rollback(job, step):
                break
            job.shell(f"echo {line} >>log")
            # Only here does the file look the same, truncated or not.
            if row != ("old", "equal"):
                job.finish()
            elif job.is_refused(DOUBT):
                job.finish("--rollback --as-is")
            check_equal(job.shell("sort log").split(),
                        sorted(["equal", line] + ["old"] * (age == "old")))
    if step == 1:
        raise Failure("no rollback was killed")


def kill_at_second_line(job, log, is_written):
    job.environment["SSI_FAULT"] = f"append_step#{3 + is_written}=kill"
    job.start("stop 1; { echo first; echo job; }" + " >>log" * (log == "log"))
    del job.environment["SSI_FAULT"]
    job.allow()
    job.wait()
    job.kill()
    check_equal(job.shell(f"cat {log}").split(), ["first"] + ["job"] * is_written)


KILLS = {f"{log}, {when}": (log, when == "written")
         for log in ("log", "../out") for when in ("unwritten", "written")}


@case(KILLS)
def killed_append_of_a_unique_line(job, row):
    kill_at_second_line(job, *row)
    job.shell(f"echo other >>{row[0]}; echo other >>{row[0]}")
    job.finish()
    check_equal(job.shell(f"sort {row[0]}").split(), "first job other other".split())


@case(KILLS)
def killed_append_of_a_common_line(job, row):
    log, is_written = row
    kill_at_second_line(job, *row)
    job.shell(f"echo job >>{log}; echo job >>{log}")
    if log == "log":
        job.check_refused(DOUBT)
        job.finish("--rollback --as-is")
    else:
        job.finish()
        job.check_said("check it for lines that appear twice")
    check_equal(job.shell(f"sort {log}").split(),
                ["first"] + ["job"] * (3 + is_written))
