"""An output that is open at its end at the checkpoint is written without traps."""
import shutil

from scripted_job import Skipped, case, check_equal, python

LIMIT = ("--save-limit", "1M")
OPEN = {
    "sequential": "fd = os.open('log', os.O_WRONLY | os.O_CREAT)",
    "appending": "fd = os.open('log', os.O_WRONLY | os.O_CREAT | os.O_APPEND)",
}
# With this much, the checkpoint has no copy of the file.
FILL = "os.write(fd, bytes(range(256)) * 8000)"


@case({
    "file": "to = fd",
    "pipe in its place": """ours, to = os.pipe()
os.dup2(to, fd); to = fd""",
    "socket": "ours, theirs = socket.socketpair(); to = ours.fileno()",
    "older socket": "to = older[0].fileno()",
})
def untrapped(job, prepare):
    job.start(python(f"""import resource, socket
{OPEN["sequential"]}
{FILL}
older = socket.socketpair()
stop(1)
{prepare}
before = resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
for _ in range(100): os.write(to, b"x")
print(resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - before < 50, flush=True)
stop(2)"""), *LIMIT)
    job.run_to(2)
    job.save()  # CRIU's own recvmsg must pass
    check_equal(job.shell("cat ../out"), "True\n")


@case()
def line_of_another_program_stays(job):
    job.crash("exec >>log; echo first; stop 1; echo second; stop 2; echo last")
    job.shell("echo other >>log")
    job.finish()
    check_equal(job.shell("cat log"), "first\nsecond\nother\nlast\n")


# Each reads what it is about to destroy, so a rerun shows a missed rollback.
GOING_BACK = {
    "not at all": "pass",
    "lseek": "os.lseek(fd, 5, os.SEEK_SET); os.write(fd, changed())",
    "lseek from here": "os.lseek(fd, 5 - size(), os.SEEK_CUR); os.write(fd, changed())",
    "lseek from the end": "os.lseek(fd, 5 - size(), os.SEEK_END); os.write(fd, changed())",
    "pwrite": "os.pwrite(fd, changed(), 5)",
    "ftruncate": "print(size()); os.ftruncate(fd, 2_000_000)",
    "a duplicate": "copy = os.dup(fd); os.lseek(copy, 5, os.SEEK_SET); os.write(fd, changed())",
    "another open": "other = os.open('log', os.O_RDWR); os.lseek(other, 5, 0); "
                    "os.write(other, changed())",
    "the end of O_APPEND": "fcntl.fcntl(fd, fcntl.F_SETFL, 0); os.lseek(fd, 5, 0); "
                           "os.write(fd, changed())",
    "its time": "os.utime(fd, (1, 1))",
}
HELPERS = """import fcntl
def size(): return os.stat("log").st_size
def changed(): return bytes([open("log", "rb").read(6)[5] + 1])
"""


@case({f"{how}, {name}": (opening, change) for how, opening in OPEN.items()
       for name, change in GOING_BACK.items()})
def goes_back(job, row):
    opening, change = row
    job.crash(python(f"""{HELPERS}{opening}
{FILL}
stop(1)
os.write(fd, b"more")
{change}
stop(2)"""), *LIMIT)
    job.check_exact()


@case()
def a_child_goes_back(job):
    job.crash(python(f"""{HELPERS}{OPEN["sequential"]}
{FILL}
stop(1)
if os.fork() == 0:
    os.lseek(fd, 5, os.SEEK_SET)
    os._exit(0)
os.wait()
os.write(fd, changed())
stop(2)"""), "--save-limit", "3M")
    job.check_exact()


@case(OPEN)
def unwritten_needs_no_rollback(job, opening):
    job.crash(python(f"{opening}\n{FILL}\nstop(1)\nstop(2)\nos.write(fd, b'end')"), *LIMIT)
    job.check_exact(options="")


@case(OPEN)
def older_part_edited(job, opening):
    job.crash(python(f"{opening}\n{FILL}\nstop(1)\nos.write(fd, b'more')\nstop(2)"), *LIMIT)
    job.shell("printf x 1<>log")
    job.check_refused("work/log ")


@case(OPEN)
def through_two_checkpoints(job, opening):
    job.start(python(f"""{opening}
{FILL}
for step in (1, 2, 3):
    stop(step)
    os.write(fd, b"more")"""), *LIMIT)
    job.run_to(2)
    job.save()
    job.run_to(3)
    job.kill()
    job.check_exact_from_first()


@case()
def under_another_tracer(job):
    if not shutil.which("strace"):
        raise Skipped("needs strace")
    traced = python("""import socket
ours, theirs = socket.socketpair()
ours.send(b"x")
os.lseek(1, 0, os.SEEK_SET)
os.write(1, open("log", "rb").read(1).swapcase() + theirs.recvmsg(1)[0])""")
    job.crash(f"""exec >log; echo first; stop 1
        {python("import socket, sys; socket.socketpair(); os.execvp('strace', sys.argv[1:])")} \\
          strace -o /dev/null {traced}; stop 2""")
    job.check_exact()
