"""Usage: gates.py KIND NAME; see the file `story`."""
import importlib
import multiprocessing
import os
import subprocess
import sys
import time
import zlib
from pathlib import Path


def torch():
    library = importlib.import_module("torch")
    library.distributed.init_process_group("gloo")
    total = library.ones(1)
    for _ in range(4):
        library.distributed.all_reduce(total, group=library.distributed.new_group())
        yield int(total)
    library.distributed.destroy_process_group()


def requests():
    with importlib.import_module("requests").Session() as session:
        for _ in range(4):
            yield zlib.crc32(session.get("http://d:8000/gates.py").content)


def pool():
    with multiprocessing.Pool(2) as workers:
        for module in "json", "decimal", "csv", "sqlite3":
            yield sum(workers.map(len, dir(importlib.import_module(module)))), os.environ["FROM_IMAGE"]


def gromacs():
    """The simulation runs during the gates, until it is told to stop."""
    subprocess.run(["sh", "water", "-1"], check=True)
    command = "gmx mdrun -nt 1 -reprod".split()
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as run:
        trajectory = Path("traj.trr")
        for frames in 1, 2, 3, 300:
            while not trajectory.exists() or trajectory.stat().st_size < frames * 20000:
                assert run.poll() is None
                time.sleep(0.1)
            yield zlib.crc32(trajectory.read_bytes()[:frames * 20000])
        run.kill()


name, gates = Path(sys.argv[2]), Path(os.environ["GATES"])
for gate, result in enumerate(globals()[sys.argv[1]](), 1):
    if os.environ.get("RANK", "0") == "0":
        print(result, flush=True)
        with open(f"{name}.rows", "a", encoding="ascii") as rows:
            print(result, file=rows)
        (gates / f"{name.name}.{gate}").write_text(os.uname().nodename + "\n")
    while gate < 4 and not (gates / f"{gate}.go").exists():
        time.sleep(0.1)
