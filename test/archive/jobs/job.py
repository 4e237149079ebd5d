"""Hashes the lines of a file with multiprocessing. See ../real-jobs."""
import hashlib
import itertools
import multiprocessing
import os
import time


def digest(line):
    return hashlib.sha256(line.encode()).hexdigest() + "\n"


if __name__ == "__main__":
    own, other = multiprocessing.Pipe()
    child = multiprocessing.Process(target=other.send, args=(42,))
    child.start()
    other.close()
    child.join()
    with (multiprocessing.get_context("forkserver").Pool(2) as pool,
          multiprocessing.Manager() as manager,
          open("../input") as lines, open("result", "w") as result):
        steps = manager.list()
        for step in range(1, 5):
            result.writelines(pool.map(digest, itertools.islice(lines, 10000)))
            steps.append(step)
            print(steps, flush=True)
            os.makedirs(f"../at{step}", exist_ok=True)
            while not os.path.exists(f"../go{step}"):
                time.sleep(.02)
    print(own.recv())
