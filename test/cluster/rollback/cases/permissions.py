"""Whatever a rollback makes anew has its former group and ACL."""
import os
import shutil

from scripted_job import Skipped, case, check_equal

CHANGES = {
    "sed -i": "sed -i s/1/2/ d/file",
    "removed": "rm d/file",
    "with its directory": "rm -r d",
    "chmod": "chmod 777 d/file d",
    "setfacl": "setfacl -b -m o::rwx d/file d",
}
# The user root is not mapped in the namespace of another user's job.
PERMISSIONS = {
    "an ACL": "chmod 600 d/file; setfacl -m u:root:r d/file; setfacl -dm g:root:r d",
    "no ACL below a default one": "chmod 640 d/file; setfacl -dm u:root:r d .",
    "another group": "chmod 640 d/file; chgrp $GROUP d/file d; chmod g+s d",
}


def prepare(job, setup):
    groups = [1] if os.geteuid() == 0 else set(os.getgroups()) - {os.getegid()}
    if not shutil.which("setfacl") or ("GROUP" in setup and not groups):
        raise Skipped("needs setfacl and a second group")
    job.environment["GROUP"] = str(min(groups, default=0))
    return job.shell(f"mkdir d; echo 1 >d/file; {setup}; getfacl d d/file")


def check_restored(job, before):
    job.resume()
    job.check_said("rolled back")
    check_equal(job.shell("getfacl d d/file"), before)
    job.allow()
    check_equal(job.wait(), 0)


@case({f"{name}, {kind}": (change, setup) for name, change in CHANGES.items()
       for kind, setup in PERMISSIONS.items()})
def restored(job, row):
    change, setup = row
    before = prepare(job, setup)
    job.crash(f"stop 1; {change}; stop 2")
    check_restored(job, before)


@case(PERMISSIONS)
def restored_from_the_checkpoints_copy(job, setup):
    before = prepare(job, setup)
    job.crash("stop 1; stop 2", "--save", job.work)
    job.shell("rm -r d")
    check_restored(job, before)
