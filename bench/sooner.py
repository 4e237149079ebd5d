"""When a job's result arrives on a full cluster, and what it is charged."""
import json

import submissions
from harness import Bench, Row

MINUTES = 60
WAYS = {"plain": "`ssibatch`", "min": "With `--time-min`",
        "scavenge": "With `-p normal,scavenge`", "both": "With both"}


def measure(bench: Bench) -> None:
    output = submissions.run_lab(bench, "sooner.sh", MINUTES=str(MINUTES),
                                 LANES=" ".join(["chain", *WAYS]))
    if output is None:
        bench.skip("a full cluster", "root, CRIU, and Slurm with slurmdbd and MariaDB")
        return
    found = json.loads(output.partition("figures ")[2].splitlines()[0])
    chain = found["chain"]
    for lane, way in WAYS.items():
        bench.add(Row(f"{way}: time to the result", found[lane]["median"], "s", "the chain",
                      chain["median"], 1.15 if lane == "plain" else None))
    for lane, way in WAYS.items():
        bench.add(Row(f"{way}: charged time over useful time", found[lane]["charged"], "",
                      "the chain", chain["charged"]))
    for lane, way in {"chain": "The chain", **WAYS}.items():
        times = found[lane]["times"]
        bench.notes.append(
            f"{way}: {len(times)} jobs of {min(times):.0f} to {max(times):.0f} s, "
            f"in {found[lane]['runs']:.1f} allocations each; "
            f"{found[lane]['full']:.0%} of the CPUs were in use.")
    bench.notes.append(f"Runs that lack their start time in `sacct`, and so were not charged: "
                       f"{sum(each['erased'] for each in found.values())}.")
