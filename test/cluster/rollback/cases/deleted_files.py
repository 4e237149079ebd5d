"""A restart recreates the deleted files and directories that the job has open.
It must not touch what has taken their paths, and must leave nothing behind."""
from scripted_job import case, check_equal

SETUP = "mkdir -p a/b/c; echo old >a/f; echo top >top"
REPORT = """
stop 1; stop 2
stat -Lc '%h %a %F' /dev/fd/3
if [ -f /dev/fd/3 ]; then cat <&3; fi"""


@case({
    "by an empty one": "rmdir a/b/c; mkdir -m 700 a/b/c",
    "by a full one": "rmdir a/b/c; mkdir -p a/b/c/d",
    "by a file": "rmdir a/b/c; echo new >a/b/c",
    "twice": "rmdir a/b/c; mkdir a/b/c; exec 4<a/b/c; rmdir a/b/c",
    "by nothing": "exec 4<a 5<a/f; rm -r a",
})
def open_directory_is_replaced(job, change):
    job.crash(f"exec 3<a/b/c; {change}{REPORT}; cat /dev/fd/3/../../../top",
              setup=SETUP)
    job.check_exact()


@case()
def working_directory_is_deleted_with_its_parents(job):
    job.crash("cd a/b/c; rm -r ../../../a; stop 1; stop 2; cat ../../../top",
              setup=SETUP)
    job.check_exact()


@case({
    "replaced": "exec 3<a/f; rm a/f; echo new >a/f",
    "below a file": "exec 3<a/f; rm -r a; echo new >a",
    "with a long name": "name=$(printf %0255d 0); mv a/f $name; exec 3<$name; rm $name",
})
def open_file_is_deleted(job, change):
    job.crash(change + REPORT, setup=SETUP)
    job.check_exact()


@case()
def restore_is_killed(job):
    job.crash(f"exec 3<a/f 4<a/b/c 5>>top; rm -r a/f a/b{REPORT}", setup=SETUP)
    with job.blocked_restore("top"):
        check_equal(len(list((job.work / "a").iterdir())), 2)
        job.kill()
    job.check_exact()
