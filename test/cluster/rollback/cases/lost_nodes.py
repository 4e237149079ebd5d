"""Restarts after the loss of a remote process, or of the home node's disk."""
import os
import shutil
import signal

import processes
from scripted_job import case, check_equal, python


def lose_guest(job, name):
    [guest] = processes.named(name, job.remote_daemon)
    for pid in processes.descendants(job.remote_daemon):
        if guest in processes.descendants(pid):
            os.kill(pid, signal.SIGKILL)
            break


@case()
def lost_child_is_not_saved(job):
    name = f"lost{job.root.name}"
    job.start("stop 1; " + python(f"""open("/proc/self/comm", "w").write("{name}")
stop(2); print("child")""") + " || :; stop 3")
    job.run_to(2)
    [child] = processes.named(name, job.process.pid)
    check_equal(processes.error_of(processes.start_ssictl("migrate", child, "n2")), "")
    lose_guest(job, name)
    processes.eventually((job.markers / "at3").exists, "the parent")
    check_equal("has lost a process" in job.ssictl("checkpoint"), True)
    job.kill()
    job.check_exact()


@case()
def on_loss_restart(job):
    name = f"lost{job.root.name}"
    job.start(f"""exec perl -e '$0 = "{name}"; $c = $ENV{{MARKERS}};
        for $i (1 .. 3) {{
          open F, ">>../scratch/n"; print F $i; close F; mkdir $i or die;
          open F, ">$c/at$i"; close F;
          select undef, undef, undef, 0.02 until -e "$c/go$i" }}'""",
              "--on-loss", "restart")
    check_equal(job.ssictl("migrate", "n2"), "")
    job.run_to(3)
    lose_guest(job, name)
    job.check_said("rolled back")
    job.allow()
    check_equal(job.wait(), 0)
    job.check_native()


@case()
def replicas_with_the_log(job):
    job.crash("echo 1 >n; stop 1; echo 2 | tee -a n >>../scratch/n; stop 2",
              "--replicas", "1")
    job.shell("echo 3 >notes")
    job.finish()
    job.shell("rm notes")
    job.check_native()


@case({"files kept": "", "files lost": "rm -r ./*"})
def replicas_without_the_log(job, loss):
    job.crash("echo 1 >n; stop 1; echo 2 >>n; mkdir d; stop 2", "--replicas", "1")
    shutil.rmtree(job.saved / "ssi-undo")
    job.shell(loss)
    job.check_exact()
    job.check_said("no undo log")
