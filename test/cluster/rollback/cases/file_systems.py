"""File systems with coarse times, slow syncs, or no free space."""
from cases.broken_logs import SCRIPT, SETUP, check_healed
from scripted_job import case, check_equal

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


@case()
def output_syncs_slowly(job):
    fault = job.mount(job.root / "mount")
    job.shared_stdout = job.enter_context(open(job.root / "mount/out", "ab"))
    job.start("echo before; stop 1; echo after", "--on-loss", "restart")  # relays stdout
    # Otherwise the start of ssictl, which closes its copy, would take the delay.
    job.shared_stdout.close()
    fault.write_text("slow")
    job.save()
    check_equal(fault.exists(), False)
    job.allow()
    check_equal(job.wait(), 0)
    check_equal((job.root / "mount/out").read_text(), "before\nafter\n")
