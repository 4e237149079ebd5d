"""Saves, kills and restarts a job that changes files at random beside a
neighbour. Each result of a call, and finally each file, must be as in a native
run. ssirun, ssictl and the guest file_changes must be in PATH."""
import argparse
import collections
import concurrent.futures
import contextlib
import functools
import os
import sys

import processes
from scenario import Scenario, Trial


def run_seed(args, top, remote_daemon, seed):
    scenario = Scenario.draw(seed)
    scenario.options += [f"-{name}" for name in args.without]
    scenario.place = args.place or scenario.place
    shared = scenario.place == "whole" or seed % 8 < 4
    root = top / ("shared" if shared else "private") / str(seed)
    with contextlib.closing(Trial(scenario, root, remote_daemon)) as trial:
        passed = trial.attempt(lambda: trial.run(kills=not args.no_kill))
    if passed:
        processes.remove_tree(root)
    return passed, trial.counts


def parse_seeds(text):
    return [seed for part in text.split(",") for seed in
            range(int(part.split("-")[0]), int(part.split("-")[-1]) + 1)]


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", type=parse_seeds, help="such as 1-500 or 7,19")
    parser.add_argument("--jobs", type=int, default=12, help="seeds at a time")
    parser.add_argument("--keep", action="store_true",
                        default=processes.KEEP,
                        help="keep the files and the trace of failed seeds")
    parser.add_argument("--no-kill", action="store_true",
                        help="only migrate and take checkpoints")
    parser.add_argument("--place", choices=["home", "away", "whole"])
    parser.add_argument("--without", type=lambda text: text.split(","),
                        default=[], help="operations to omit, such as link,child")
    parser.add_argument("--fast-paths", action="store_true",
                        help="keep the job away, with libc patched at once")
    return parser.parse_args()


def main():
    args = parse_arguments()
    if args.fast_paths:
        os.environ["SSI_LOCAL_PROBE"] = "-gate_patience"
        args.place = "away"
        args.without += ["map", "mapping"]  # which bring it home
    with (processes.local_cluster(args.keep) as (top, remote_daemon),
          concurrent.futures.ProcessPoolExecutor(args.jobs) as pool):
        results = list(pool.map(
            functools.partial(run_seed, args, top, remote_daemon), args.seeds))
    counts = sum((counts for _, counts in results), collections.Counter[str]())
    print(", ".join(f"{event}: {n}" for event, n in sorted(counts.items())))
    failed = [str(seed) for seed, (passed, _) in zip(args.seeds, results)
              if not passed]
    print(f"{len(failed)} of {len(results)} seeds failed", ",".join(failed))
    if counts["fault armed"] >= 5 and not counts["fault hit"]:
        sys.exit("the fault point rollback_step never interrupted a rollback")
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
