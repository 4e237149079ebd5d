"""What ssibatch costs, beside a real sbatch."""
import os
import pathlib
import subprocess

from harness import Bench, Row

DIRECT = pathlib.Path(__file__).resolve().parents[1] / "test/hosts/direct"
SKIPPED = 77


def run_lab(bench: Bench, script: str, **variables: str) -> str | None:
    """Returns the output of a script in this directory, or None if it was skipped."""
    story = os.path.relpath(pathlib.Path(__file__).with_name(script), DIRECT / "cases")
    run = subprocess.run([DIRECT / "run-case", story, "linuxproc"], text=True, check=False,
                         env=dict(os.environ, SSI_BUILD=str(bench.build), **variables),
                         stdout=subprocess.PIPE)
    if run.returncode not in (0, SKIPPED):
        raise ValueError(run.stdout)
    return None if run.returncode == SKIPPED else run.stdout


def measure(bench: Bench) -> None:
    output = run_lab(bench, "submissions.sh")
    if output is None:
        bench.skip("ssibatch", "root, Slurm and CRIU")
        return
    found = {line.split()[1]: float(line.split()[2])
             for line in output.splitlines() if line.startswith("figure ")}
    bench.add(Row("100 elements of one minute, on idle nodes", found["array_ssibatch"], "s",
                  "`sbatch`", found["array_sbatch"], 1.1))
    bench.add(Row("The same: CPU time for each element", found["cpu_ssibatch"], "s",
                  "`sbatch`", found["cpu_sbatch"], max_value=0.25))
    bench.add(Row("A job that fits one allocation: time over that of `sbatch`",
                  found["one_ssibatch"] - found["one_sbatch"], "s", max_value=2))
    bench.add(Row("After a power cut: from the next allocation's start until the job computes",
                  found["resume"], "s", max_value=10))
    bench.add(Row("A further submission: CPU time", found["submit_ssibatch"], "ms",
                  "`sbatch`", found["submit_sbatch"]))
    bench.add(Row("A chain of 1,000 jobs: CPU time for each", found["chain_1000"], "ms",
                  "a chain of 100", found["chain_100"], 2))
    bench.add(Row("Processes on the login node for 1,200 waiting jobs", found["processes"], "",
                  max_value=0))
    bench.add(Row("An array of a million: memory to list or cancel it",
                  max(found[f"memory_{name}"] for name in ("tasks", "json", "cancel")), "MB",
                  max_value=200))
