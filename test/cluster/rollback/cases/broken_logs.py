"""An undo log that cannot be used, and its life across several checkpoints."""
import os
import shutil

from scripted_job import case, check_equal, python

SETUP = "seq 9999 >n; seq 99999 >big"
SCRIPT = """stop 1; sed -i s/1/11/ n; rm -f big; mkdir -p d; stop 2
    echo >>n; stop 3"""


def flip(path, share=0.5):
    """Like a failing disk, it does not change the file's time."""
    info, data = path.stat(), bytearray(path.read_bytes())
    data[int((len(data) - 1) * share)] ^= 1
    path.write_bytes(data)
    os.utime(path, ns=(info.st_atime_ns, info.st_mtime_ns))


DAMAGE = {
    "all missing": (lambda part: shutil.rmtree(part.parent), "missing"),
    "segment missing": (shutil.rmtree, "missing"),
    "empty": (lambda part: os.truncate(part / "log", 0), "incomplete"),
    "truncated": (lambda part: os.truncate(part / "log", 9000), "torn"),
    "header": (lambda part: flip(part / "log", 0), "damaged"),
    "record": (lambda part: flip(part / "log"), "damaged"),
    "index": (lambda part: flip(part.parent / "newest"), "damaged"),
    "side file": (lambda part: flip(*part.glob("kept-*")), "damaged"),
    "side file missing": (lambda part: os.unlink(*part.glob("kept-*")), "missing"),
}


def check_healed(job):
    """Continues as it is. The next checkpoint must be good again."""
    for marker in job.markers.glob("go*"):
        marker.unlink()
    job.resume("--as-is")
    job.run_to(2)
    job.save()
    job.run_to(3)
    job.kill()
    expected = job.shell("cksum n")
    job.finish()
    check_equal(job.shell("cksum n"), expected)


@case(DAMAGE)
def damaged(job, row):
    damage, cause = row
    job.crash(SCRIPT, setup=SETUP)
    damage(job.segments()[-1])
    job.check_refused("undo log", cause)
    check_healed(job)


@case()
def last_byte_damaged(job):
    job.crash("stop 1; for i in {1..99}; do echo $i >>n; done; stop 2", setup=SETUP)
    flip(job.segments()[-1] / "log", 1)
    if not job.is_refused("damaged"):
        job.check_native()


@case()
def removed_while_running(job):
    job.start(SCRIPT, setup=SETUP)
    shutil.rmtree(job.saved / "ssi-undo")
    job.run_to(2)
    job.save()
    job.run_to(3)
    job.kill()
    job.check_exact()


ENTER_RING = python("import ctypes; ctypes.CDLL(None).syscall(426, -1, 1, 0, 0, 0, 0)")


@case()
def io_uring(job):
    job.start(f"stop 1; {ENTER_RING}; {SCRIPT}", setup=SETUP)
    job.run_to(2)
    job.check_said("undo log is incomplete", "io_uring")
    job.kill()
    job.check_refused("io_uring", "--rollback --as-is")
    check_healed(job)


@case()
def known_changes_around_a_gap(job):
    job.crash(f"stop 1; echo a >>n; {ENTER_RING}; {SCRIPT}", setup=SETUP)
    job.check_exact("--rollback --as-is")
    job.check_said("only the other changes are rolled back")


@case()
def unseen_change_is_named(job):
    hidden = python("import ctypes; ctypes.CDLL(None).prctl(4, 0); open('key', 'w').write('k')")
    job.crash(f"stop 1; {hidden}; {SCRIPT}", setup=SETUP)
    job.check_refused("is not dumpable")
    job.check_exact("--rollback --as-is")
    job.check_said("is not dumpable", "stay as they are", "work/key")


@case()
def failed_checkpoint(job):
    unsavable = python("""import threading
def open_own_status():
    os.open("/proc/thread-self/status", os.O_RDONLY)
threading.Thread(target=open_own_status).start()
while len(os.listdir("/proc/self/task")) > 1:
    time.sleep(0.01)
stop(2)""")
    job.start(f"stop 1; echo a >>n; {unsavable}; sed -i s/a/aa/ n; stop 3")
    job.run_to(2)
    check_equal(bool(job.ssictl("checkpoint")), True)
    job.run_to(3)
    job.kill()
    job.check_exact()


@case()
def pruned(job):
    job.start("for i in {1..6}; do echo $i >>n; stop $i; done", "--keep", "2")
    for stop in range(2, 6):
        job.run_to(stop)
        job.save()
    job.run_to(6)
    job.kill()
    check_equal(len(job.segments()), 2)
    job.saved /= "4"
    job.check_exact()
