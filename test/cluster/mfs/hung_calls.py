"""hung_calls.py HUNG OTHER: prints the file OTHER while many calls on the path HUNG get no answer."""
import os
import sys
import threading

hung, other = sys.argv[1:]
STAT_CALLS = ("4", "262", "332")


def is_in_stat(thread):
    with open(f"/proc/self/task/{thread.native_id}/syscall") as file:
        return file.read().split()[0] in STAT_CALLS


threads = [threading.Thread(target=os.path.exists, args=(hung,)) for _ in range(30)]
for waiting in threads:
    waiting.start()
    while not is_in_stat(waiting):
        os.sched_yield()
with open(other) as text:
    print(text.read(), all(map(is_in_stat, threads)), flush=True)
