"""Usage: trainer.py SIGNAL [requeue]. Saves its epoch at SIGNAL, with a helper that must live."""
import os
import signal
import subprocess
import sys
import time
from pathlib import Path


def save(*_):
    assert helper.communicate(b"alive")[0] == b"alive"
    state.write_text(str(epoch + 1), encoding="ascii")
    print("saved", flush=True)
    if sys.argv[2:]:
        subprocess.run(["scontrol", "requeue", os.environ["SLURM_JOB_ID"]], check=True)
    else:
        sys.exit(0)


state = Path("epoch")
epoch = int(state.read_text(encoding="ascii")) if state.exists() else 0
helper = subprocess.Popen("cat", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
signal.signal(signal.Signals["SIG" + sys.argv[1]], save)
print(f"{epoch}/{os.environ['SSI_RESTART_COUNT']}", flush=True)
with open("trainer.runs", "a", encoding="ascii") as runs:
    print(os.uname().nodename, file=runs)
while not os.path.exists("go") and os.path.exists("trainer.runs"):
    time.sleep(0.05)
