"""Relaxes a field of 200 MB, a step a second until the file `hurry` exists."""
import hashlib
import importlib
import os
import time

field = importlib.import_module("numpy").random.default_rng(1).random((1000, 25000))
for step in range(1, 1000):
    field[step] = (field[step] + field[step - 1]) / 2
    with open("sums", "a") as sums:
        print(step, field[step].sum(), file=sums)
    time.sleep(0 if os.path.exists("hurry") else 1)
print(hashlib.sha256(field).hexdigest())
