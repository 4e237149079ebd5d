"""The rollback test across a power cut, for test/vms/cases/nfs-rollback.

  power_cut.py start SEEDS     saves the jobs, and leaves them running
  power_cut.py restart SEEDS   on another NFS client, in the same directory
"""
import contextlib
import json
import os
import pathlib
import sys

import processes
from scenario import Scenario, Trial
from seeds import parse_seeds

# On each client's own disk, because NFS caches symbolic links.
CONTROL = pathlib.Path("/tmp")
LAST_STEPS = 150  # during which the power is cut


def make_trial(seed):
    scenario = Scenario.draw(seed)
    scenario.place = "home"
    scenario.options.append("nfs")
    # A shared file offset does not outlive its machine.
    if scenario.stdout == "common >":
        scenario.stdout = "common >>"
    return Trial(scenario, pathlib.Path(str(seed)).absolute(), control=CONTROL)


def save(trial):
    trial.begin()
    trial.work_and_save(trial.rng.choice([1, 1, 2]))
    trial.neighbour.finish(20)
    # NFS writes back at close(), which precedes the neighbour's stores to its mapping.
    for path in trial.files.glob("*/nmapped"):
        with path.open("rb") as mapped:
            os.fsync(mapped)
    (trial.root / "state").write_text(json.dumps(
        [trial.job.limit + LAST_STEPS, trial.neighbour.limit, trial.checkpoints,
         trial.history]))


def start(trials):
    for trial in trials:
        if not trial.attempt(lambda: save(trial)):
            sys.exit(1)
    for trial in trials:
        trial.job.allow(LAST_STEPS)
    for trial in trials:
        trial.job.wait_for(trial.job.step + 1)
    # The jobs' standard error needs a reader until the power is cut.
    if os.fork() == 0:
        os.closerange(0, 3)
        trials[0].job.drain()


def restart(trial):
    (trial.job.limit, trial.neighbour.limit, trial.checkpoints,
     trial.history) = json.loads((trial.root / "state").read_text())
    trial.neighbour.step = trial.neighbour.limit
    trial.note("power cut")
    processes.await_unlocked(trial.saved)
    trial.recover()
    trial.job.finish(20)
    trial.compare()


def main():
    trials = [make_trial(seed) for seed in parse_seeds(sys.argv[2])]
    if sys.argv[1] == "start":
        start(trials)
        return
    passed = 0
    for trial in trials:
        with contextlib.closing(trial):
            if trial.attempt(lambda: restart(trial)):
                passed += 1
                print(f"seed {trial.scenario.seed}:", ", ".join(trial.history))
    sys.exit(passed != len(trials))


if __name__ == "__main__":
    main()
