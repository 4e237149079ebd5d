"""A sweep of Optuna on SQLite. Its trials are slow until there is a file `end`."""
import os
import time

import optuna  # type: ignore


def objective(trial):
    x = trial.suggest_float("x", -10, 10)
    if not os.path.exists("end"):
        time.sleep(2)
    return (x - 2) ** 2


study = optuna.create_study(storage="sqlite:///study.db", sampler=optuna.samplers.TPESampler(seed=1))
with open("begun", "a") as begun:
    print(file=begun)
study.optimize(objective, n_trials=100)
with open("result", "w") as result:
    for trial in study.trials:
        print(trial.number, trial.state.name, trial.params, file=result)
