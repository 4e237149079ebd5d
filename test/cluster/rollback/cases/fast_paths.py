"""A guest of a job with checkpoints uses DFSA, the read cache and write-behind,
and its changes are rolled back all the same."""
import json
import os
import resource
import shlex
import shutil
import signal
import subprocess

import processes
from processes import Failure
from scripted_job import Job, Skipped, case, check_equal

PERL_PRELUDE = """
sub mark { open my $f, ">", "$ENV{MARKERS}/at$_[0]" }
sub may_pass { -e "$ENV{MARKERS}/go$_[0]" }
sub stop { mark(@_); select undef, undef, undef, 0.02 until may_pass(@_) }
sub copy { open my $in, "<in" or die; syswrite $_[0], $b while sysread $in, $b, 700 }
"""
# copy() makes 3,000 reads and as many writes.
INPUT = "seq 100000 399999 >in; tac in >old"
FEW = 600


def in_shared_directory(job):
    shared = job.enter_context(Job(job.root.parents[1] / "shared" / job.root.name,
                                   job.kills_all, job.remote_daemon))
    job.said = shared.said
    return shared


def perl(job, program):
    return "exec perl -e " + shlex.quote(
        f'$0 = "fast{job.root.name}";{PERL_PRELUDE}{program}')


def await_guest(job):
    processes.eventually(
        lambda: processes.named(f"fast{job.root.name}", job.remote_daemon),
        "the guest")


def start_away(job, program, *options, setup=INPUT):
    job.start(perl(job, program), "--on", "n2", "--stats", job.root / "stats",
              *options, setup=setup)
    await_guest(job)


def restart_away(job):
    for marker in job.markers.glob("go*"):
        marker.unlink()
    job.resume(f"--rollback --stats {job.root}/stats")
    processes.await_registration(job.process.pid)
    check_equal(job.ssictl("migrate", "n2"), "")
    await_guest(job)


def finish(job):
    job.allow()
    check_equal(job.wait(), 0)


def check_calls_at_home(job, name, allowed=range(FEW)):
    process = json.loads((job.root / "stats").read_text())["processes"][0]
    count = sum(int(call["count"]) for call in process["home_calls"]
                if call["name"] == name)
    if count not in allowed:
        raise Failure(f"{count} {name} calls at home, expected {allowed}")


OUTPUTS = {
    "stdout": ["copy(STDOUT); stop(1); copy(STDOUT)"],
    "relayed stdout": ["copy(STDOUT); stop(1); copy(STDOUT)", "--on-loss", "restart"],
    "held": ['open F, ">new"; copy(F); stop(1); copy(F)'],
    "created": ['stop(1); open F, ">new"; copy(F)'],
    "truncated": ['stop(1); open F, ">old"; copy(F)'],
    "appended": ['stop(1); open F, ">>old"; copy(F)'],
    "overwritten": ['stop(1); open F, "+<old"; sysread F, $a, 7; print $a; copy(F)'],
}


@case(OUTPUTS)
def few_calls(job, row):
    if not os.access("/dev/fuse", os.W_OK):
        raise Skipped("needs /dev/fuse")
    for begin in (lambda: start_away(job, *row), lambda: restart_away(job)):
        begin()
        finish(job)
        check_calls_at_home(job, "read")
        check_calls_at_home(job, "write")
    job.check_native()


@case(OUTPUTS)
def few_calls_in_shared_directory(job, row):
    few_calls(in_shared_directory(job), row)


@case()
def busy_relay_does_not_slow_stdout(job):
    start_away(job, """stop(1); stop(2); syswrite STDOUT, "x"; stop(3);
                       syswrite STDOUT, "x" for 1 .. 3000""", "--on-loss", "restart")
    job.run_to(2)
    relay = processes.named("ssi-relay", job.process.pid)[0]
    os.kill(relay, signal.SIGSTOP)
    job.run_to(3)
    os.kill(relay, signal.SIGCONT)
    finish(job)
    check_calls_at_home(job, "write")


@case()
def new_file_is_written_directly(job):
    job = in_shared_directory(job)
    start_away(job, *OUTPUTS["created"], "--no-writebehind")
    finish(job)
    check_calls_at_home(job, "write")
    job.shell("echo edited >>new")
    job.check_refused("new")


@case()
def new_file_stays_open_across_migrations(job):
    job = in_shared_directory(job)
    start_away(job, """stop(1); open F, ">new"; open G, ">&F"; close F; stop(2);
                       copy(G); stop(3)""")
    job.run_to(2)
    check_equal(job.ssictl("migrate", "n1"), "")
    job.run_to(3)
    job.kill()
    job.check_exact()


@case()
def new_file_stays_open_in_a_child(job):
    job = in_shared_directory(job)
    start_away(job, """stop(1); open F, ">new"; open G, ">&F"; close F; pipe R, W;
        if (fork) { close G; close W; wait } else { close W; <R>; copy(G); stop(2) }""")
    job.run_to(2)
    job.kill()
    job.check_exact()


@case()
def lookups_are_direct_and_changes_recorded(job):
    job = in_shared_directory(job)
    start_away(job, """stop(1); readlink "link" or die for 1 .. 3000;
        open F, "<in"; print((stat F)[2]); chmod 0600, *F;
        mkdir $_ or die for 1 .. 50; rename "old", "1/old" or die; unlink "link" """,
               setup=INPUT + "; ln -s in link")
    finish(job)
    check_calls_at_home(job, "readlink")
    restart_away(job)
    finish(job)
    check_calls_at_home(job, "readlink")
    job.check_native()


@case()
def own_writes_are_visible(job):
    job = in_shared_directory(job)
    start_away(job, """open W, ">>log"; open R, "<log"; stop(1);
        for (1 .. 300) { syswrite W, "x"; sysread R, $b, 9 or die }
        close R; close W; open W, ">>log";
        for (301 .. 600) { syswrite W, "x"; $_ == -s "log" or die }""")
    finish(job)


@case({"new file": ">new", "old file": "+<old"})
def killed_while_writing(job, name):
    job = in_shared_directory(job)
    start_away(job, f"""stop(1); print -e "new", `head -1 old`; open F, "{name}";
        do {{ sysseek F, 0, 0; syswrite F, "x" for 1 .. 9; mark(2) if ++$n == 99 }}
        until may_pass(2)""")
    job.run_to(2)
    job.kill()
    job.check_exact()


@case()
def common_log(job):
    start_away(job, """open F, ">>log"; stop(1);
                       syswrite F, "$_\\n" for 1 .. 3000; stop(2); syswrite F, "end\\n" """)
    job.run_to(2)
    job.shell("echo neighbour >>log")
    job.kill()
    restart_away(job)
    finish(job)
    check_calls_at_home(job, "write")
    job.shell("(seq 3000; echo neighbour; echo end) | cmp - log")


@case()
def restart_keeps_the_options(job):
    job = in_shared_directory(job)
    start_away(job, *OUTPUTS["created"], "--no-dfsa", "--no-readahead",
               "--no-writebehind")
    job.kill()
    restart_away(job)
    finish(job)
    check_calls_at_home(job, "read", range(3000, 4000))
    check_calls_at_home(job, "write", range(3000, 4000))


@case()
def nothing_is_changed_directly_without_a_log(job):
    job = in_shared_directory(job)
    start_away(job, 'stop(1); open F, "+<old"; copy(F); mkdir $_ for 1 .. 50',
               "--no-writebehind", "--replicas", "1")
    job.kill()
    shutil.rmtree(job.saved / "ssi-undo")
    restart_away(job)
    finish(job)
    check_calls_at_home(job, "write", range(3000, 4000))
    check_calls_at_home(job, "mkdir", [50])


@case({"stdout": ["ssi-home"], "relayed stdout": ["ssi-relay", "--on-loss", "restart"]})
def failed_write_is_reported(job, row):
    start_away(job, 'stop(1); syswrite STDOUT, "x" x 1000 for 1 .. 101', *row[1:])
    for pid in processes.named(row[0], job.process.pid):
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (100_000, 100_000))
    job.allow()
    check_equal(job.wait(), 125)
    job.check_said("is lost")


@case({"stdout": ["ssi-home"], "relayed stdout": ["ssi-relay", "--on-loss", "restart"]})
def failed_write_is_not_saved(job, row):
    start_away(job, 'stop(1); syswrite STDOUT, "x" x 1000 for 1 .. 101; stop(2)',
               *row[1:])

    def limit_file_size(size):
        for pid in processes.named(row[0], job.process.pid):
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    limit_file_size(100_000)
    job.run_to(2)
    if row[0] == "ssi-relay":
        job.check_said("is lost")
    limit_file_size(resource.RLIM_INFINITY)
    check_equal("data that the job wrote is lost" in job.ssictl("checkpoint"), True)
    job.kill()
    job.check_exact()


def reader_of_stdin(job):
    job.shell(INPUT)
    return ["ssirun", "--on", "n2", "--checkpoint", str(job.saved), "--no-readahead",
            "--stats", f"{job.root}/stats", "perl", "-e",
            f"""$0 = "fast{job.root.name}"; {PERL_PRELUDE}
                sysread STDIN, $b, 7 for 1 .. 3000; stop(1)"""]


@case()
def stdin_of_a_waiting_shell_is_read_directly(job):
    job = in_shared_directory(job)
    job.allow()
    check_equal(job.shell(f"exec <in; {shlex.join(reader_of_stdin(job))}; head -1"),
                "103000\n")
    check_calls_at_home(job, "read")


@case()
def restart_does_not_slow_another_job(job):
    """CRIU keeps fds queued in a socket."""
    other = job.enter_context(Job(job.root / "other", job.kills_all))
    other.crash("exec 3>>held; stop 1; stop 2")
    with other.blocked_restore("held"):
        stdin_of_a_waiting_shell_is_read_directly(job)


@case()
def offset_is_shared_with_an_outside_process(job):
    job = in_shared_directory(job)
    command = reader_of_stdin(job)
    with open(job.work / "in", "rb", buffering=0) as stdin:
        job.process = subprocess.Popen(command, stdin=stdin, env=job.environment,
                                       stdout=subprocess.DEVNULL)
        job.callback(processes.kill, job.process, True)
        job.run_to(1)
        await_guest(job)
        check_equal(stdin.read(7), b"103000\n")
