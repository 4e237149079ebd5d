"""Checks that a job does not notice the undo log's tracer.

Usage: transparency.py CASE...
"""
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import time
import traceback
from typing import Any

import processes
from processes import error_of, eventually, read_proc, start_ssictl
from traced_guests import TRACE

PROGRAM = shlex.join(["python3", str(pathlib.Path(__file__).resolve().with_name("traced_programs.py"))])
AWAIT_END = "mkdir ready; until [ -e end ]; do sleep 0.02; done; echo PASS"
LEAKS = r"""
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
void* Idle(void* unused) { for (;;) pause(); }
int main() {
  pthread_t thread;
  for (int i = 0; i < 3; ++i) pthread_create(&thread, 0, Idle, 0);
  for (int i = 0; i < 9; ++i) *(volatile char*)malloc(100) = 1;
  FILE* log = fopen("log", "a");
  fputs("line\n", log);
  return fclose(log);
}
"""
GO = """
package main
import ("os"; "os/exec"; "time")
func main() {
  done := make(chan error)
  for i := 0; i < 40; i++ {
    go func() {
      time.Sleep(30 * time.Millisecond)
      log, _ := os.OpenFile("log", os.O_WRONLY|os.O_APPEND, 0)
      log.WriteString("line\\n")
      done <- exec.Command("true").Run()
    }()
  }
  for i := 0; i < 40; i++ { if err := <-done; err != nil { panic(err) } }
}
"""


def text_of(name):
    return pathlib.Path(name).read_text(errors="replace")


class Job:
    """A shell script that runs in the current directory, traced from its start."""

    def __init__(self, other_node):
        self.other_node = other_node
        self.saved = os.getcwd() + ".saved"
        self.front: Any = None

    def ssirun(self, *words):
        with open("out", "ab") as out, open("err", "ab") as err:
            self.front = subprocess.Popen(["ssirun", *words], stdin=subprocess.DEVNULL,
                                          stdout=out, stderr=err, preexec_fn=os.setpgrp)

    def start(self, script, node="n1"):
        self.ssirun("--checkpoint", self.saved, "--every", "0", "--on", node,
                    "sh", "-ec", f"{TRACE} || exit\n{script}")

    def await_ready(self):
        eventually(lambda: os.path.exists("ready") or self.front.poll() is not None, "the job")
        assert self.front.poll() is None

    def request(self, command, *words):
        error = error_of(start_ssictl(command, self.front.pid, *words))
        assert not error, error

    def kill(self):
        processes.kill(self.front, everything=False)  # fails if a process is left
        processes.await_unlocked(self.saved)

    def restart(self):
        self.kill()
        self.ssirun("--restart", self.saved, "--rollback")
        processes.await_registration(self.front.pid)

    def finish(self):
        pathlib.Path("end").touch()
        assert self.front.wait(processes.TIMEOUT) == 0, self.front.returncode
        assert text_of("out") == "PASS\n", text_of("out")

    def check_rollback(self, script, lines, node="n1"):
        """`script` runs again after a restart, and adds `lines` to the log in all."""
        self.start(f"{script}\n{AWAIT_END}", node)
        self.await_ready()
        self.restart()
        self.await_ready()
        self.request("checkpoint")
        self.finish()
        assert text_of("log") == "old\n" + "line\n" * lines, text_of("log")


def timer(job):
    job.start("exec beside_timer")
    job.await_ready()
    for _ in range(2):
        for node in ("n2", "n1") * 2:
            job.request("migrate", node)
            assert node == "n1" or processes.named("beside_timer", job.other_node)
            job.request("checkpoint")
        job.restart()
    job.finish()


def tracer_of(pid):
    status = read_proc(f"{pid}/status")
    assert status, "the job has ended"
    return status.split("TracerPid:")[1].split()[0]


def continued_throughout_dump(job):
    job.start("exec beside_timer")
    job.await_ready()
    [pid] = processes.named("beside_timer", job.front.pid)
    others = {"0", tracer_of(pid)}
    signals = 0
    for number in range(30):
        request = start_ssictl("checkpoint", job.front.pid)
        delay = 10 * number  # in polls
        while request.poll() is None:
            if tracer_of(pid) not in others and (delay := delay - 1) < 0:
                os.kill(pid, signal.SIGCONT)
                signals += 1
        error = error_of(request)
        assert "cannot be stopped" not in error, error
        assert "task interruption" not in error and "si_code" not in error, error  # CRIU's
    assert signals > 0
    job.request("checkpoint")
    job.restart()
    job.finish()


def continued_during_dump(job):
    job.start("exec beside_timer")
    job.await_ready()
    [pid] = processes.named("beside_timer", job.front.pid)
    tracers = {"0": "none", tracer_of(pid): "ssi"}
    hits = 0
    for _ in range(200):
        request = start_ssictl("checkpoint", job.front.pid)
        # In turn before CRIU attaches, while it is attached, and afterwards.
        awaited = [["none"], ["criu"], ["criu", "none"]][hits % 3]
        while awaited and request.poll() is None:
            if tracers.get(tracer_of(pid), "criu") == awaited[0]:
                awaited.pop(0)
        if not awaited:
            os.kill(pid, signal.SIGCONT)
            hits += 1
        error = error_of(request)  # the checkpoint may fail, but not the job
        assert "cannot be stopped" not in error, error
        assert job.front.poll() is None
        if hits == 9:
            break
    assert hits == 9, hits
    job.request("checkpoint")
    job.restart()
    job.finish()


def front_end_signals(job):
    job.start("exec beside_timer")
    job.await_ready()
    for _ in range(3):
        request = start_ssictl("checkpoint", job.front.pid)
        eventually(lambda: job.front.send_signal(signal.SIGSTOP) or
                   job.front.send_signal(signal.SIGCONT) or request.poll() is not None,
                   "the checkpoint")
        error_of(request)
    job.request("checkpoint")
    job.restart()
    job.finish()


def pipe_write(job):
    job.start(f"{PROGRAM} pipe_write")
    job.finish()


def blocked_writer(job):
    job.ssirun("--checkpoint", job.saved, "--every", "0", "sh", "-c", f"{PROGRAM} blocked_writer")
    job.await_ready()
    job.request("checkpoint")
    job.request("checkpoint")
    job.restart()
    job.finish()


def signalled_writer(job):
    job.start(f"{PROGRAM} blocked_writer")
    job.finish()


def exiting_children(job):
    job.start(f"{PROGRAM} exiting_children")
    # A timeout for each part tells a hang from a busy machine.
    for name in (f"tenth{number}" for number in range(1, 11)):
        eventually(lambda: os.path.exists(name) or job.front.poll() is not None, name)
    job.finish()


def deadlines_across_migration(job):
    job.start(f"exec {PROGRAM} only_epoll")
    job.await_ready()
    job.request("migrate", "n2")
    assert processes.named("python3", job.other_node)
    job.request("migrate", "n1")
    job.finish()


def deadlines(job):
    job.start(f"{PROGRAM} late_signals")
    job.finish()


def deadlines_across_checkpoints(job):
    job.start(f"mkdir quiet; (cd quiet; {PROGRAM} no_signals >out) &\n"
              f"{PROGRAM} early_signals; wait $!")
    job.await_ready()
    job.request("checkpoint")
    job.request("checkpoint")
    job.finish()


def leaks_at_home(job, node="n1"):
    subprocess.run("gcc -fsanitize=address -pthread -o leaks -xc -".split(), input=LEAKS,
                   text=True, check=True)
    job.check_rollback("! ASAN_OPTIONS=log_path=report ./leaks; ! ./leaks 2>>errors", 2, node)
    [report] = pathlib.Path().glob("report.*")
    native = subprocess.run("./leaks", capture_output=True, text=True, check=False).stderr
    assert "leaked in" in native
    for name in (report, "errors"):
        assert text_of(name).count(native.splitlines()[-1]) == 1, text_of(name)


def leaks_away(job):
    leaks_at_home(job, "n2")


def debuggers(job):
    job.check_rollback("""
        strace -f -o calls sh -c '/bin/echo line >>log'; grep -q O_APPEND calls
        gdb -nx -batch -ex 'catch syscall write' -ex run -ex delete -ex continue \
            --args sh -c 'echo line >>log' >session 2>&1
        grep -q 'call to syscall write' session""", 2)


def attach_twice(job):
    job.start("""
        for round in 1 2; do
          strace -o calls$round -p $$ &
          until [ -s calls$round ]; do sleep 0.02; done
          echo line >>log; kill $!; wait
          ssictl checkpoint self >/dev/null
        done
        gdb -nx -batch -ex run /bin/true | grep 'exited normally' >&2
        echo line >>log
        """ + AWAIT_END)
    job.await_ready()
    job.restart()
    job.finish()
    assert text_of("log") == "old\n" + "line\n" * 3


def go_program(job):
    pathlib.Path("lines.go").write_text(GO, encoding="ascii")
    subprocess.run(["go", "build", "lines.go"], check=True,
                   env={**os.environ, "HOME": os.getcwd(), "GOCACHE": os.getcwd() + "/cache"})
    job.check_rollback("./lines", 40)


def own_filter(job):
    job.start(f"{PROGRAM} own_filter; ssictl checkpoint self >/dev/null")
    job.await_ready()
    assert "has a seccomp filter" in error_of(start_ssictl("checkpoint", job.front.pid))
    job.finish()


def not_dumpable(job):
    job.start(f"{PROGRAM} not_dumpable; {AWAIT_END}")
    job.await_ready()
    job.kill()
    job.ssirun("--restart", job.saved)
    assert job.front.wait(processes.TIMEOUT) != 0
    assert text_of("err").count("is not dumpable") == 2  # the warning and the refusal
    assert text_of("log") == "old\nline\n"


def nested_ssirun(job):
    job.check_rollback("""ssirun sh -c 'echo line >>log'
        ssirun --on n2 sh -c 'echo line >>log; ssictl where self >where'""", 2)
    assert text_of("where") == "n2\n"


def suspend(job):
    job.start("exec beside_timer")
    job.await_ready()
    for _ in range(2):
        for node in ("n2", "n1"):
            job.request("migrate", node)
            os.killpg(job.front.pid, signal.SIGTSTP)
            eventually(lambda: "State:\tT" in read_proc(f"{job.front.pid}/status"), "the stop")
            changed = os.stat(".").st_mtime_ns
            os.killpg(job.front.pid, signal.SIGCONT)
            eventually(lambda: os.stat(".").st_mtime_ns != changed, "the job to continue")
        job.request("checkpoint")
        job.restart()
    job.finish()


def stopped_child(job):
    job.start(f"{PROGRAM} stopped_child")
    job.await_ready()
    for _ in range(2):
        job.request("checkpoint")
        job.request("checkpoint")
        job.restart()
    job.finish()


def killed_children(job):
    job.start(f"{PROGRAM} killed_children")
    job.finish()
    assert text_of("err") == ""


def idle_threads(job):
    job.start(f"{PROGRAM} idle_threads")
    job.finish()
    print(text_of("err"), end="")


def passes(name, directory, other_node):
    directory.mkdir()
    os.chdir(directory)
    pathlib.Path("log").write_text("old\n", encoding="ascii")
    pathlib.Path("err").touch()
    job = Job(other_node)
    start = time.monotonic()
    try:
        globals()[name](job)
        print(f"{name} passed in {time.monotonic() - start:.1f} s", flush=True)
        return True
    except (AssertionError, processes.Failure, subprocess.SubprocessError):
        print(f"{name} FAILED: {traceback.format_exc()}{text_of('err')}{job.front}", flush=True)
        return False
    finally:
        os.chdir("/")
        if job.front:
            processes.kill(job.front, everything=True)


def main(names):
    with processes.local_cluster(processes.KEEP) as (top, other_node):
        passed = [passes(name, top / f"private/{number}", other_node)
                  for number, name in enumerate(names)]
    return 0 if passed and all(passed) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
