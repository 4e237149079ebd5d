"""sooner_users.py MINUTES LANE...: the users of sooner.sh's cluster. Prints figures as JSON."""
import concurrent.futures
import datetime
import json
import pathlib
import random
import statistics
import subprocess
import sys
import threading
import time

WORK = 380  # seconds, which take three allocations, with or without time for saving
CPUS = 8
STREAMS = 4  # of measured jobs in each lane
WAITING = 16  # other people's jobs in each lane
WARM_UP = 150
OWNED = ("scavenge", "both")
# It goes on after its last step, so that a chain of plain jobs can run it too.
SCRIPT = f"""#!/bin/bash
touch $1
for ((step = $(wc -l <$1); step < {WORK}; step++)); do sleep 1; echo >>$1; done
touch $1.done
"""
has_ended = threading.Event()


def run(*words: str) -> str:
    return subprocess.run(words, check=True, text=True, stdout=subprocess.PIPE).stdout


def submit_load(partition: str, cpus: int, minutes: int, seconds: float) -> None:
    nodes = max(1, cpus // 32)
    run("sbatch", "-Jload", f"-p{partition}", f"-N{nodes}", f"-c{cpus // nodes}", f"-t{minutes}",
        "-o/dev/null", "--wrap", f"exec sleep {seconds:.0f}")


def keep_full(lanes: list[str]) -> None:
    draws = {lane: random.Random(1) for lane in lanes}
    while not has_ended.wait(4):
        waiting = run("squeue", "-h", "-nload", "-tPD", "-o%P").split()
        for lane, draw in draws.items():
            for _ in range(WAITING - waiting.count(f"normal-{lane}")):
                minutes = draw.choices([1, 2, 3], [15, 25, 60])[0]
                cpus = draw.choices([1, 4, 8, 16, 32, 64], [15, 20, 20, 20, 17, 8])[0]
                submit_load(f"normal-{lane}", cpus, minutes, 60 * minutes * draw.uniform(.15, .95))


def play_owners(lanes: list[str]) -> None:
    """They use their nodes for 60 % of the time, and preempt without notice."""
    draw = random.Random(2)
    while not has_ended.wait(draw.expovariate(1 / 100)):
        seconds = draw.uniform(40, 200)
        for lane in set(lanes) & set(OWNED):
            submit_load(f"owner-{lane}", 32, 4, seconds)


def submit(lane: str, name: str) -> None:
    partitions = f"normal-{lane}" + (f",scavenge-{lane}" if lane in OWNED else "")
    options = [f"-J{name}", f"-p{partitions}", f"-c{CPUS}", f"-o{name}.log", "--parsable"]
    if lane == "chain":
        after: list[str] = []
        for _ in range(3):
            job = run("sbatch", *options, *after, "-t3", "--wrap", f"timeout 175 bash job.sh {name}")
            after = [f"-dafterany:{job.strip()}"]
    else:
        least = ["--time-min=1"] if lane in ("min", "both") else []
        run("ssibatch", *options, *least, "-t9", "job.sh", name)


def measure_stream(lane: str, stream: int, until: float) -> list[float]:
    """Returns the time to the result of one job after another."""
    times: list[float] = []
    time.sleep(WARM_UP + 60 * stream)
    while (began := time.time()) < until:
        name = f"{lane}-{stream}-{len(times)}"
        submit(lane, name)
        while not pathlib.Path(f"{name}.done").exists():
            if time.time() - began > 7 * WORK:
                raise TimeoutError(name)
            time.sleep(1)
        times.append(time.time() - began)
        print(f"{name} took {times[-1]:.0f} s", file=sys.stderr, flush=True)
        if len(pathlib.Path(name).read_bytes()) != WORK:
            raise ValueError(f"{name} has lost or repeated a step")
    return times


def describe(lane: str, times: list[float], begin: float, end: float) -> dict[str, object]:
    charged = used = 0.0
    runs = erased = 0
    for line in run("sacct", "-DXnP", "-S2000-01-01", "-Enow",
                    "-oJobName,Partition,State,Start,ElapsedRaw,AllocCPUS").splitlines():
        name, partition, state, start, elapsed, cpus = line.split("|")
        erased += name.startswith(f"{lane}-") and (state, start) == ("REQUEUED", "None")
        if int(elapsed) == 0:
            continue
        if name.startswith(f"{lane}-"):
            charged += int(elapsed) * int(cpus)
            runs += 1
        if partition == f"normal-{lane}":
            started = datetime.datetime.fromisoformat(start).timestamp()
            used += int(cpus) * max(0.0, min(started + int(elapsed), end) - max(started, begin))
    return {"times": times, "median": statistics.median(times),
            "runs": (runs + erased) / len(times), "erased": erased,
            "charged": charged / (len(times) * WORK * CPUS), "full": used / (192 * (end - begin))}


def main() -> None:
    minutes, lanes = float(sys.argv[1]), sys.argv[2:]
    pathlib.Path("job.sh").write_text(SCRIPT)
    begin = time.time()
    until = begin + 60 * minutes - 2 * WORK  # the last jobs end at about the given time
    with concurrent.futures.ThreadPoolExecutor(STREAMS * len(lanes) + 2) as pool:
        others = [pool.submit(keep_full, lanes), pool.submit(play_owners, lanes)]
        streams = {lane: [pool.submit(measure_stream, lane, n, until) for n in range(STREAMS)]
                   for lane in lanes}
        concurrent.futures.wait(sum(streams.values(), []))
        has_ended.set()
    for other in others:
        other.result()
    time.sleep(10)  # for the last records to reach the database
    print("figures", json.dumps({
        lane: describe(lane, [each for one in streams[lane] for each in one.result()],
                       begin + WARM_UP, until) for lane in lanes}))


if __name__ == "__main__":
    main()
