"""What ssibatch and its queue cost a login node, beside a real sbatch."""
import os
import pathlib
import subprocess

from harness import Bench, Row

DIRECT = pathlib.Path(__file__).resolve().parents[1] / "test/hosts/direct"
SKIPPED = 77


def measure(bench: Bench) -> None:
    story = os.path.relpath(pathlib.Path(__file__).with_suffix(".sh"), DIRECT / "cases")
    run = subprocess.run([DIRECT / "run-case", story, "linuxproc"], text=True, check=False,
                         env=dict(os.environ, SSI_BUILD=str(bench.build)), stdout=subprocess.PIPE)
    if run.returncode == SKIPPED:
        bench.skip("ssibatch", "root, Slurm and CRIU")
        return
    if run.returncode != 0:
        raise ValueError(run.stdout)
    found = {line.split()[1]: float(line.split()[2])
             for line in run.stdout.splitlines() if line.startswith("figure ")}
    bench.add(Row("A further submission: CPU time", found["ssibatch"], "ms",
                  "`sbatch`", found["sbatch"], 1))
    bench.add(Row("Processes at home for 1,000 waiting jobs", found["processes"], "",
                  "one job", found["processes_of_one"], 1))
    bench.add(Row("An array of 100,000: the queue's memory", found["memory"], "MB", max_value=100))
    bench.add(Row("The same: CPU time of `ssictl status`", found["status"], "ms",
                  "an array of 10", found["status_of_ten"], 2))
