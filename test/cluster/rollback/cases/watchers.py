"""An inotify watch outside the job's namespaces turns off DFSA. It does so for
all jobs, so this runs apart from fast_paths.py."""
import ctypes
import os

from cases import fast_paths
from scripted_job import case, check_equal

IN_CLOSE_WRITE = 8


@case()
def outside_watcher(job):
    job = fast_paths.in_shared_directory(job)
    libc = ctypes.CDLL(None)
    events = libc.inotify_init1(os.O_CLOEXEC)
    job.callback(os.close, events)
    check_equal(libc.inotify_add_watch(events, bytes(job.files), IN_CLOSE_WRITE), 1)
    fast_paths.start_away(job, 'stop(1); readlink "in" for 1 .. 1000')
    fast_paths.finish(job)
    fast_paths.check_calls_at_home(job, "readlink", range(1000, 1100))
