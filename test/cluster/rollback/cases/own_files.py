"""Which files a rollback undoes, wherever they are, and which it leaves alone."""
import os

import processes
from scripted_job import case, check_equal, python

SETUP = """echo 1 | tee n gone old >../scratch/n; ln -s ../scratch link
mkdir d; echo 1 >d/n"""


@case({
    "behind a link": "stop 1; echo 2 >>link/n; mkdir link/new; stop 2",
    "sed -i": "stop 1; sed -i s/1/11/ n; stop 2",
    "/dev/stdout": "echo a; stop 1; echo b >>/dev/stdout; echo c; stop 2",
    "/dev/stdout truncated": "echo a; stop 1; echo b >/dev/stdout; stop 2; echo c",
    "/dev/stdout redirected": "stop 1; (echo b | tee -a /dev/stdout) >>n; stop 2",
    "/proc/self/fd": """exec 5<n 6<d; stop 1; cat n; echo 2 >/proc/self/fd/5
        mkdir /dev/fd/6/new /proc/self/cwd/new; stop 2""",
    "mode 000": """stop 1; echo 2 >>d/n; mkdir -p e/f; echo 3 >>e/f/n
        chmod 0 d/n d e/f e; stop 2; chmod -R u+rwX d e""",
    "a rotated log": """exec 3>>n; stop 1; echo a >&3; mv n n.1; echo b >&3
        echo c >>n; gzip -n n.1; stop 2""",
    "touched and appended": "stop 1; touch n m; echo a | tee -a n >>m; stop 2",
    "through TMPDIR": """stop 1; mv d $TMPDIR; echo a >>$TMPDIR/d/n; stop 2
        mv $TMPDIR/d e""",
    "a tree replaced": "stop 1; cp -a d e; echo a >>e/n; rm -r d; mv e d; stop 2",
    "a trailing slash": "stop 1; mkdir e/; mv d/ e/; chmod g+w link/; stop 2",
    "a failed open": "chmod 444 n; stop 1; ! (: >n) 2>/dev/null; stop 2",
})
def exact(job, script):
    job.crash(script, setup=SETUP)
    job.check_exact()


@case({"open": 'open F, ">d/new"', "link": 'link "n", "d/new"'})
def killed_in_a_call_below_a_removed_directory(job, call):
    job.crash(f"""stop 1; rm -r d; perl -e '$at = $ENV{{MARKERS}};
        until (-e "$at/go2") {{ {call} and die; open M, ">$at/at2" if ++$n == 9 }}'""",
              setup=SETUP)
    job.check_exact()


@case()
def scratch_needs_no_option(job):
    job.crash("stop 1; sed -i s/1/11/ ../scratch/n; stop 2", setup=SETUP)
    job.check_exact(options="")
    job.check_said("rolled back", "scratch/n")


@case()
def changes_are_listed(job):
    job.crash("stop 1; echo 2 >>n; rm gone; mv old moved; mkdir new; stop 2",
              setup=SETUP)
    listed = ["/n was changed", "/gone is gone", "/old was renamed", "/new is new"]
    job.check_refused(*listed, options="")
    job.check_exact()
    job.check_said(*listed)


@case()
def edit_of_another_file_stays(job):
    job.crash("stop 1; sed -i s/1/11/ n; stop 2", setup=SETUP)
    job.shell("sed -i s/1/2/ old; echo 3 >notes")
    job.finish()
    check_equal(job.shell("cat n old notes"), "11\n2\n3\n")


@case({"replaced": "sed -i s/11/22/ n", "in place": "echo 22 >n"})
def edit_of_the_same_file_is_refused(job, edit):
    job.crash("stop 1; sed -i s/1/11/ n; stop 2", setup=SETUP)
    job.shell(edit)
    job.check_refused("work/n ")
    job.finish("--rollback --as-is")
    check_equal(job.shell("cat n"), "22\n")


@case({"replaces": "sed -i", "rewrites": "rewrite"})
def file_that_both_change_is_moved_away(job, edit):
    job.start(f"""rewrite() {{ text=$(sed "$1" $2); echo $text >$2; }}
        stop 1; {edit} s/$/a/ n; stop 2; {edit} s/$/b/ n; stop 3""", setup=SETUP)
    job.run_to(2)
    job.shell("sed -i s/^/x/ n" if edit == "sed -i" else "echo x1a >n")
    job.run_to(3)
    job.kill()
    job.check_refused("Move these files away")
    job.shell("mv n mine")
    job.finish()
    check_equal(job.shell("cat n mine"), "1ab\nx1ab\n")


@case()
def caches_are_rolled_back(job):
    job.crash("stop 1; echo 1 | tee -a ~/.cache/n >>__pycache__/n; stop 2",
              setup="mkdir ~/.cache __pycache__")
    job.finish(options="")
    check_equal(job.shell("cat ~/.cache/n"), "1\n")
    check_equal(job.shell("cat __pycache__/n"), "1\n1\n")


@case()
def contested_file_in_a_cache_stays(job):
    job.crash("stop 1; sed -i s/1/2/ ~/.cache/n; stop 2",
              setup="mkdir ~/.cache; echo 1 >~/.cache/n")
    job.shell("sed -i s/2/33/ ~/.cache/n")
    job.finish(options="")
    check_equal(job.shell("cat ~/.cache/n"), "33\n")


@case()
def scratch_that_holds_caches_too(job):
    job.environment["XDG_CACHE_HOME"] = str(job.files / "scratch")
    job.crash("stop 1; sed -i s/1/2/ link/n; stop 2", setup=SETUP)
    job.shell("sed -i s/2/33/ link/n")
    job.check_refused("scratch/n ")


@case({"unlinked": "os.unlink(path)", "in TMPDIR": "os.close(file); file = path"})
def attributes_of_temporary_files(job, prepare):
    job.crash(python(f"""
path = os.environ["TMPDIR"] + "/file"
file = os.open(path, os.O_RDWR | os.O_CREAT)
os.setxattr(file, "user.a", b"1")
os.chmod(file, 0o400)
{prepare}
stop(1)
print(os.listxattr(file), os.getxattr(file, "user.a"), os.stat(file).st_mode)
os.chmod(file, 0o600)
os.setxattr(file, "user.a", b"2")
os.setxattr(file, "user.b", b"3")
stop(2)"""))
    job.check_exact()


@case({"overwritten": os.O_RDWR, "appended": os.O_WRONLY | os.O_APPEND})
def passed_fd(job, flags, early=False):
    job.crash(python(f"""import socket
if not {early}: stop(1)
ours, theirs = socket.socketpair()
if os.fork() == 0:
    fd = socket.recv_fds(theirs, 1, 1)[1][0]
    os.write(fd, b"+" + open("n", "rb").read())
    os._exit(0)
stop(1)
fd = os.open("n", {flags})
socket.send_fds(ours, [b"x"], [fd])
os.close(fd)
os.wait()
stop(2)"""), setup=SETUP)
    job.check_exact()


@case()
def passed_fd_on_an_older_socket(job):
    passed_fd(job, os.O_WRONLY | os.O_APPEND, early=True)


@case({"mapped before": "", "mapped after": "stop(1)"})
def mprotect(job, first):
    job.crash(python(f"""import ctypes, mmap
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.POINTER(ctypes.c_byte)
{first}
fd = os.open("link/n", os.O_RDWR)
page = libc.mmap(None, 2, mmap.PROT_READ, mmap.MAP_SHARED, fd, None)
os.close(fd)
stop(1)
libc.mprotect(page, 2, mmap.PROT_READ | mmap.PROT_WRITE)
page[0] += 1
libc.munmap(page, 2)
stop(2)"""), setup=SETUP)
    if not first:
        job.check_exact()
    elif not job.is_refused("scratch/n "):
        job.check_native()


@case()
def unnamed_file_is_linked(job):
    job.crash(python("""fd = os.open(".", os.O_TMPFILE | os.O_WRONLY, 0o640)
os.write(fd, b"before")
stop(1)
os.write(fd, b" and after")
os.link(str(fd), "result", src_dir_fd=os.open("/proc/self/fd", os.O_RDONLY))
stop(2)"""))
    job.check_exact()


@case()
def open_file_was_read_only(job):
    job.crash(python("""fd = os.open("file", os.O_RDWR | os.O_CREAT, 0o400)
os.write(fd, b"old")
stop(1)
print(os.listxattr(fd), os.stat(fd).st_mode)
os.chmod(fd, 0o600)
os.setxattr(fd, "user.a", b"1")
os.pwrite(fd, b"new", 0)
stop(2)"""))
    job.check_exact()


@case({"written": "os.pwrite(fd, b'2', 0)", "allocated": "os.posix_fallocate(fd, 0, 1)"})
def only_the_time_has_changed(job, change):
    job.start(python(f"""stop(1)
fd = os.open("n", os.O_WRONLY)
os.write(fd, b"2" * 9000)
stop(2)
{change}
stop(3)"""), "--keep", "2", setup=SETUP)
    job.run_to(2)
    job.save()
    saved_at = (job.work / "n").stat().st_mtime_ns
    job.run_to(3)
    job.kill()
    job.resume()
    processes.eventually(lambda: (job.work / "n").stat().st_mtime_ns == saved_at,
                         "the time of the checkpoint")
    job.run_to(3)
    job.kill()
    job.check_exact_from_first()


@case()
def directory_takes_the_place_of_one_with_an_open_file(job):
    job.crash("exec 3>>a/f; stop 1; mv a old; mv b a; cat a/f; : >a/f; stop 2",
              setup="mkdir a b; echo open >a/f; echo closed >b/f")
    job.check_exact()


@case()
def rollback_is_killed_after_it_has_restored_a_time(job):
    job.crash(python("stop(1); f = open('big', 'a'); os.utime('big', (9, 8.123)); stop(2)"),
              setup="seq 9999 >big")
    job.shell(f"""SSI_FAULT=rollback_step#1=kill sh -c \
        'ssirun --restart {job.saved} --rollback; exit' >>../out 2>/dev/null || :""")
    processes.await_unlocked(job.saved)
    check_equal((job.work / "big").stat().st_mtime > 9, True)
    job.check_exact()
