"""File systems with coarse times, or without free space."""
from cases.broken_logs import SCRIPT, SETUP, check_healed
from scripted_job import case

ADD = "read n <n; echo $((n + 1)) 1<>n"


@case()
def whole_seconds(job):
    job.mount(job.work)
    job.crash(f"echo 1 >n; stop 1; {ADD}; {ADD}; stop 2")
    job.check_exact()


@case()
def neighbour_in_the_same_second(job):
    job.mount(job.work)
    job.crash(f"echo 1 >n; stop 1; {ADD}; stop 2")
    job.shell(f"time=$(stat -c %Y n); {ADD}; touch -d @$time n")
    job.check_refused("work/n ")


@case({"disk": ("full", "No space left"), "quota": ("quota", "quota exceeded")})
def full(job, row):
    kind, cause = row
    fault = job.mount(job.root / "mount")
    job.saved = job.root / "mount/saved"
    job.start(SCRIPT, setup=SETUP)
    fault.write_text(kind)
    job.run_to(2)
    job.check_said("undo log is incomplete", cause)
    job.kill()
    fault.unlink()
    job.check_refused("incomplete", cause)
    check_healed(job)
