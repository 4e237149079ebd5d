"""Checkpoints and whole-job migration, against running CRIU by hand."""
import os
import shutil
import subprocess
import tempfile
import time

import resident
import storage
from harness import Bench, Cluster, Row

MEGABYTES = 1024


def measure_checkpoint(bench: Bench, cluster: Cluster) -> None:
    # Without --io-uring the job has a seccomp filter, which a plain criu cannot save.
    saved = ["--checkpoint", cluster.directory / "saved", "--every", 0, "--io-uring"]
    with resident.running(cluster, saved, MEGABYTES) as job:
        def by_hand() -> float:
            with tempfile.TemporaryDirectory(dir=cluster.directory) as images:
                return job.downtime_during(lambda: job.dump(bench.criu(), images))

        # Not in turns: once ssi has saved the job, it traces it.
        dump = bench.median("criu dump", (by_hand() for _ in range(3)))
        ours = bench.median("checkpoint", (job.downtime_of("checkpoint") for _ in range(3)))
    bench.add(Row("Checkpoint of 1 GB: downtime", ours, "ms", "`criu dump`", dump, 0.25))


def move_by_hand(job: resident.Resident, criu: str) -> float:
    with (tempfile.TemporaryDirectory(dir="/dev/shm") as images,
          tempfile.TemporaryDirectory(dir="/dev/shm") as copy):
        begin = time.monotonic()
        job.dump(criu, images)
        shutil.copytree(images, copy, dirs_exist_ok=True)
        # criu's own pids must differ from the job's. The copy ends with the shell.
        subprocess.run(
            ["unshare", "-Urmpf", "--mount-proc", "sh", "-c",
             "echo 1000 >/proc/sys/kernel/ns_last_pid; "
             '"$0" restore -D "$1" --unprivileged -d -o log', criu, copy],
            check=True, stderr=subprocess.DEVNULL)
        return (time.monotonic() - begin) * 1e3


def measure_whole_job(bench: Bench, cluster: Cluster) -> None:
    with resident.running(cluster, ["--engine", "criu"], MEGABYTES) as job:
        def move() -> float:
            downtime = job.downtime_of("migrate", "n2")
            job.downtime_of("migrate", "n1")
            return downtime

        bench.compare("Migrating a whole job of 1 GB: downtime", move, "ms",
                      "dump, copy, restore", lambda: move_by_hand(job, bench.criu()),
                      rounds=3)


def measure_run_time(bench: Bench, cluster: Cluster) -> None:
    def seconds(every: str) -> float:
        with tempfile.TemporaryDirectory(dir=cluster.directory) as saved:
            return float(cluster.output(
                ["ssirun", "--checkpoint", saved, "--every", every,
                 bench.guest("rewrite"), MEGABYTES, MEGABYTES, 15]))

    bench.compare("A job that keeps rewriting 1 GB, saved every 10 s",
                  lambda: seconds("10s"), "s", "never saved", lambda: seconds("0"),
                  rounds=bench.long_rounds)


def measure(bench: Bench) -> None:
    if not bench.criu():
        bench.skip("checkpoints", "CRIU")
        return
    with bench.cluster("--no-balance") as cluster:
        if os.geteuid() == 0:
            measure_checkpoint(bench, cluster)
            measure_whole_job(bench, cluster)
        else:
            bench.skip("downtimes", "root, to run CRIU by hand")
        measure_run_time(bench, cluster)
    storage.measure(bench)
