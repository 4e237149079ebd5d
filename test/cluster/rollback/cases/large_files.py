"""Files beyond --save-limit."""
import processes
from scripted_job import case, check_equal, python

LIMIT = ("--save-limit", "1M")
FRAMES = "seq 1000000"  # 6.9 MB
GROWING = {
    "appended": f"exec 3>>big; {FRAMES} >&3; stop 1; seq 9999 >&3; stop 2",
    "sequential": f"exec 3>big; {FRAMES} >&3; stop 1; seq 9999 >&3; stop 2",
    "reopened": f"{FRAMES} >big; stop 1; seq 9 >>big; seq 9999 >>big; stop 2",
    "with a header": f"""exec 3>big; {FRAMES} >&3; stop 1; seq 9999 >&3
        read n <big; echo $((n + 1)) 1<>big; stop 2""",
}
DESTROYED = {
    "truncated": ": >big",
    "mapped": python("import mmap; mmap.mmap(os.open('big', os.O_RDWR), 0)[0] += 1"),
    "removed while open": "touch big; rm big <big",
}


def check_no_copy(job):
    stored = sum(path.stat().st_size for top in ("ssi-undo", "*/files")
                 for path in job.saved.glob(f"{top}/**/*"))
    check_equal(stored // 200_000, 0)


@case(GROWING)
def cut_back(job, script):
    job.crash(script, *LIMIT)
    check_no_copy(job)
    job.check_exact()


@case(GROWING)
def older_part_edited(job, script):
    job.crash(script, *LIMIT)
    job.shell("printf x | dd of=big bs=1 seek=3000000 conv=notrunc status=none")
    job.check_refused("work/big ")


@case()
def older_part_edited_between_appends(job):
    job.start(GROWING["appended"] + "; echo >&3; stop 3", *LIMIT)
    job.run_to(2)
    job.shell("printf x 1<>big")
    job.run_to(3)
    job.kill()
    job.check_refused("work/big ")


@case(DESTROYED)
def destroyed(job, change):
    job.start(f"{FRAMES} >big; stop 1; {change}; stop 2", *LIMIT)
    job.run_to(2)
    job.check_said("undo log is incomplete", "work/big", "--save-limit")
    job.kill()
    job.check_refused("work/big ", "--save-limit")
    job.finish("--as-is")


@case()
def early_checkpoint(job):
    job.start(f"{FRAMES} >big; stop 1; : >big; stop 2; echo >>big; stop 3", *LIMIT,
              every="1h")
    job.run_to(2)
    processes.eventually((job.saved / "2").exists, "an early checkpoint")
    job.run_to(3)
    job.kill()
    job.check_exact()


@case()
def removed(job):
    job.crash(f"{FRAMES} >big; stop 1; cksum big; rm big; stop 2", *LIMIT)
    job.check_exact()


@case()
def sparse(job):
    job.crash("""echo a >big; truncate -s 50M big; echo b >>big; stop 1
        cksum big; test $(stat -c %b big) -lt 1000; seq 9999 >big; stop 2""", *LIMIT)
    check_no_copy(job)
    job.check_exact()
