"""A job appends by name to the file that is also its standard output."""
import processes
from scripted_job import Job, case, check_equal

SCRIPT = """for i in 1 2 3 4; do
  stop $i; echo printed$i; echo named$i >>../out; echo same | tee -a ../out
done
exec 3>>../out; echo last >&3
grep -x "pos:.$(wc -c <../out)" /proc/self/fdinfo/3 >/dev/null || echo wrong-offset"""


def crash_and_resume(job, engine="home", script=SCRIPT):
    job.crash(script, "--engine", engine)
    job.shell("echo other >>../out")
    job.resume(f"--rollback --engine {engine}")


def expected_lines():
    lines = [line for i in "1234"
             for line in (f"printed{i}", f"named{i}", "same", "same")]
    return [*lines[:4], "other", *lines[4:], "last"]


@case({"old checkpoint": False, "new checkpoint": True})
def common_log_at_home(job, saves_again):
    crash_and_resume(job)
    job.run_to(3)
    if saves_again:
        processes.await_registration(job.process.pid)
        job.save()
    job.run_to(4)
    job.kill()
    job.finish()
    check_equal(job.shell("cat ../out").split(), expected_lines())


def resume_on_n2(private, engine, script=SCRIPT):
    job = private.enter_context(Job(
        private.root.parent.with_name("shared") / private.root.name,
        private.kills_all, private.remote_daemon))
    crash_and_resume(job, engine, script)
    processes.await_registration(job.process.pid)
    check_equal(job.ssictl("migrate", "n2"), "")
    processes.eventually(lambda: processes.named("bash", job.remote_daemon),
                         "the job to appear on n2")
    return job


@case({"guest": "home", "whole job": "criu"})
def common_log_away(private, engine):
    job = resume_on_n2(private, engine)
    job.allow()
    check_equal(job.wait(), 0)
    check_equal(job.shell("cat ../out").split(), expected_lines())


@case({"whole job": "criu"})
def killed_again_away(private, engine):
    job = resume_on_n2(private, engine)
    job.run_to(4)
    job.kill()
    job.finish()
    check_equal(job.shell("cat ../out").split(), expected_lines())


REOPENS = {"before the checkpoint": "exec >>../out; stop 1",
           "after the checkpoint": "stop 1; exec >>../out"}


@case(REOPENS)
def reopened_at_home(job, reopen):
    job.start(f"{reopen}; echo a; stop 2; echo b; stop 3; echo c")
    job.run_to(3)
    job.kill()
    job.shell("echo other >>../out")
    job.resume()
    job.run_to(2)
    processes.await_registration(job.process.pid)
    job.save()
    job.kill()
    job.finish()
    check_equal(job.shell("cat ../out").split(), ["a", "b", "other", "c"])


@case({f"{name} {when}": (engine, reopen) for when, reopen in REOPENS.items()
       for name, engine in (("guest", "home"), ("whole job", "criu"))})
def reopened_away(private, row):
    engine, reopen = row
    job = resume_on_n2(private, engine, f"{reopen}; echo a; stop 2; echo b")
    job.allow()
    check_equal(job.wait(), 0)
    check_equal(job.shell("cat ../out").split(), ["a", "other", "b"])


def indexer(log):
    """A script that notes the file offset after each of its two records."""
    return f"""for i in 1 2; do
      stop $i; {{ echo record$i >&3; head -1 /proc/self/fdinfo/3 >>index; }} 3>>{log}
    done"""


def check_index(job, log):
    check_equal(job.shell(f"cat {log}"), "record1\nother\nrecord2\n")
    check_equal(job.shell("cut -f2 index").split(), ["8", "22"])


@case({"output": "../out", "other log": "log"})
def offsets_at_home(job, log):
    job.crash(indexer(log), setup=f"touch {log}")
    job.shell(f"echo other >>{log}")
    job.finish()
    check_index(job, log)


@case({"guest": "home", "whole job": "criu"})
def offsets_away(private, engine):
    job = resume_on_n2(private, engine, indexer("../out"))
    job.allow()
    check_equal(job.wait(), 0)
    check_index(job, "../out")
