"""A rollback takes back nothing that a server, another job or Slurm has seen."""
import socketserver
import threading

import processes
from scripted_job import case, check_equal, python


def serve(job):
    """Starts a server that notes each line, and answers how often it has got it.
    In the job, `tell WORD` asks it, and so do the programs sbatch and squeue."""
    heard = []

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            word = self.rfile.readline().decode().strip()
            heard.append(word)
            self.wfile.write(b"%d\n" % heard.count(word.removeprefix("?")))

    server = job.enter_context(socketserver.TCPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    job.callback(server.shutdown)
    programs = job.root / "bin"
    programs.mkdir()
    for name in ("tell", "sbatch", "squeue"):
        (programs / name).write_text(
            f"#!/bin/bash\nexec 3<>/dev/tcp/127.0.0.1/{server.server_address[1]}\n"
            'echo "$1" >&3; read -ru 3; echo "$REPLY"\n')
        (programs / name).chmod(0o755)
    job.environment["PATH"] = f"{programs}:{job.environment['PATH']}"
    return heard


def for_samples(is_done, work, report):
    return f"""stop 1; for s in a b; do
      if {is_done}; then continue; fi; {work}; {report}
    done; stop 2; s=c; {work}"""


CHANNELS = {
    "server": ("[ $(tell ?$s) != 0 ]", "tell $s >/dev/null"),
    "list": ("grep -qx $s finished", "echo $s >>finished"),
}
RESULTS = {
    "new": ("echo $s >result.$s", "cat result.?"),
    "renamed": ("echo $s >part; mv part result.$s", "cat result.?"),
    "rewritten": ("echo $s >old.$s", "cat old.?"),
    "replaced": ("sed -i s/0/$s/ old.$s", "cat old.?"),
    "in a directory": ("mkdir -p d/$s; echo $s >d/$s/result", "cat d/?/result"),
}
SETUP = "touch finished; echo 0 | tee old.a old.b >old.c"


def crash_after_reports(job, channel, work):
    serve(job)
    job.crash(for_samples(CHANNELS[channel][0], work, CHANNELS[channel][1]), setup=SETUP)
    job.shell("echo other >>finished")
    job.allow()
    job.resume()


@case({f"{kind}, {channel}": (channel, *row)
       for channel in CHANNELS for kind, row in RESULTS.items()})
def skipped_files_are_put_back(job, row):
    channel, work, show = row
    crash_after_reports(job, channel, work)
    check_equal(job.wait(), 125)
    job.check_said("results may be incomplete", "has been put back")
    check_equal(job.shell(show), "a\nb\nc\n")


@case({f"{name}, {channel}": (channel, name)
       for channel in CHANNELS for name in ("rows", "old.a")})
def skipped_rows_are_named(job, row):
    channel, name = row
    crash_after_reports(job, channel, f"echo $s >scratch; cat scratch >>{name}")
    check_equal(job.wait(), 125)
    job.check_said(f'work/{name} did not get the line "a" again')
    check_equal(job.shell(f"cat {job.saved}.rolled-back/1/$PWD/{name}"), "a\nb\n")


@case()
def skipped_output_is_named(job):
    crash_after_reports(job, "list", "echo $s")
    check_equal(job.wait(), 125)
    job.check_said('work/finished did not get the line "a" again')


@case()
def repeated_work_is_no_failure(job):
    heard = serve(job)
    job.crash(for_samples("false", """echo $s >model.$s; rm -f model.a
        echo "$(date '+%a %b %e %T.%N') $HOSTNAME $s" >>log""", "tell $s >/dev/null"))
    job.finish()
    check_equal(job.shell("cat model.?; awk '{ print $NF }' log"), "b\nc\na\nb\nc\n")
    check_equal(heard, ["a", "b", "a", "b"])


@case()
def a_second_crash_forgets_nothing(job):
    serve(job)
    is_done, report = CHANNELS["server"]
    job.crash(for_samples(is_done, "echo $s >result.$s", report) + "; stop 3")
    job.resume()
    job.run_to(2)
    processes.await_registration(job.process.pid)
    job.save()
    job.run_to(3)
    job.kill()
    job.allow()
    job.resume()
    check_equal(job.wait(), 125)
    check_equal(job.shell("cat result.?"), "a\nb\nc\n")


OWN_SERVER = python("""import socket
server = socket.create_server(("127.0.0.1", 0))
socket.create_connection(server.getsockname())""")


@case({"a query": "squeue a >/dev/null", "its own server": OWN_SERVER})
def no_effect(job, command):
    serve(job)
    job.crash(f"stop 1; echo 1 >$(mktemp -u -p .); {command}; stop 2")
    job.finish()
    check_equal(job.shell("cat tmp.*"), "1\n")


SUBMITS = "stop 1; [ -s submitted ] || sbatch step >submitted; stop 2"


@case()
def submission_is_not_repeated(job):
    heard = serve(job)
    job.crash(SUBMITS)
    job.check_refused("would submit them again", "sbatch step")
    check_equal(heard, ["step"])
    job.finish("--rollback --as-is")
    check_equal(heard, ["step", "step"])


@case({
    "submission": SUBMITS,
    "report": "stop 1; echo 1 >result; tell step >/dev/null; stop 2",
    "shared list": "stop 1; echo step >>finished; stop 2",
})
def saved_after_an_effect(job, script):
    heard = serve(job)
    job.start(script, setup=SETUP, every="1h")
    job.run_to(2)
    job.shell("echo other >>finished")
    processes.eventually((job.saved / "2").exists, "a second checkpoint")
    job.kill()
    job.finish()
    check_equal(heard + job.shell("grep step finished || true").split(), ["step"])
