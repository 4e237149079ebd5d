"""steps.py hdf5|mpi NUMBER PAUSE: a result that shows a lost or repeated step."""
import importlib
import sys
import tempfile
import time

kind, number, pause = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])


def record(value: int) -> None:
    with open(f"{number}.result", "a") as result:
        print(value, file=result)
    print(number, value, flush=True)


if kind == "hdf5":
    h5py = importlib.import_module("h5py")
    with h5py.File(f"{number}.h5", "w") as data, tempfile.TemporaryFile() as scratch:
        data.create_dataset("sums", (100000,), "i8")
        for step in range(20):
            data["sums"][:] += number + step
            data.flush()
            scratch.write(b"x")
            record(data["sums"][:].sum() + scratch.tell())
            time.sleep(pause)
    with h5py.File(f"{number}.h5") as data:
        record(data["sums"][:].sum())
else:
    world = importlib.import_module("mpi4py.MPI").COMM_WORLD
    total = number
    for step in range(20):
        total = world.allreduce(total + world.rank)
        if world.rank == 0:
            record(total)
        time.sleep(pause)
