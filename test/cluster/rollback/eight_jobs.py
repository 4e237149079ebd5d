"""eight_jobs.py SEED: eight real jobs share a directory, and another for scratch
files. Each is saved, killed and restarted at its own times while the others
work. All files must be as after native runs."""
import concurrent.futures
import contextlib
import random
import sys
import time

import processes
import trees
from writer import Writer

ROUNDS = 24
# Speaks the protocol of test/guests/file_changes; a step is one round.
LOOP = """set -e -o pipefail; S=../scratch
for ((i = 1; i <= $2; i++)); do
  until limit=$(readlink "$1") && ((i <= ${limit%.})); do sleep 0.02; done
  eval "$3"
  echo "step $i done" >&2
done"""
# Each round builds on the files of the one before, so none may run twice.
JOBS = {
    "sort": """seq $i 7 90000 >>$S/numbers
        sort -n -S 200K -T $S -o $S/numbers $S/numbers
        md5sum <$S/numbers | tee -a sort.sums""",
    "sqlite": """sqlite3 results.db "attach '$S/work.db' as w;
        create table if not exists w.t(x); create table if not exists sums(x);
        insert into t values($i); update t set x = x * 3 % 1009;
        insert into sums select sum(x) from t; select sum(x) from sums" """,
    "make": r"""echo "int f$i() { return $i; }" >>part$((i % 3)).cc
        printf '../scratch/%%.o: %%.cc\n\tg++ -c -o $@ $<\n' >Makefile
        make -s -B $S/part$((i % 3)).o
        ar qcD parts.a $S/part$((i % 3)).o; nm parts.a | md5sum""",
    "tar": """mkdir $S/tree; ((i == 1)) || tar -C $S/tree -xzf tree.tgz
        mkdir $S/tree/$i; seq $i 999 >$S/tree/$i/data; ln -s $i $S/tree/to$i
        tar -C $S/tree --sort=name --mtime=@9 --owner=0 --group=0 \
          --numeric-owner -czf tree.tgz .
        rm -r $S/tree; tar -tf tree.tgz | wc -l""",
    "sed": """echo $i | tee -a sed.table >>$S/table
        sed -i.bak "s/$/ $i/" sed.table $S/table; cat sed.table $S/table | wc""",
    "xz": """((i == 1)) || xz -d $S/frames.xz
        seq $i 9000 >>$S/frames; xz -1 -T2 $S/frames
        cp $S/frames.xz frames.new; mv frames.new frames.xz; cksum frames.xz""",
    "python": """python3 -c 'if True:
        import json, os, pathlib
        state = pathlib.Path("../scratch/state.json")
        x = json.loads(state.read_text()) if state.exists() else 0.3
        with open("trajectory", "a") as trajectory:
            for _ in range(5000):
                x = 3.9 * x * (1 - x)
                print(x, file=trajectory)
        state.with_suffix(".new").write_text(json.dumps(x))
        os.replace(state.with_suffix(".new"), state)
        print(x)'""",
    "perl": """((i > 1)) || seq 1000 3999 >$S/grid
        perl -e 'open F, "+<", shift or die; for (0 .. 2999) {
          seek F, 5 * $_, 0; read F, $n, 4; $sum += $n;
          seek F, 5 * $_, 0; printf F "%04d", $sum % 9973 }
          print "$sum\n"' $S/grid | tee grid.$i; rm -f grid.$((i - 3))""",
}


class Job(Writer):
    def __init__(self, name, root):
        super().__init__("", name, root / f"limit-{name}", [])
        self.command = ["bash", "-c", LOOP, name, str(self.link), str(ROUNDS),
                        JOBS[name]]
        self.work = root / "files/work"
        self.saved = root / f"saved-{name}"

    def launch(self, *command):
        with open(self.work / f"{self.name}.out", "ab") as out:
            self.start(command, self.work, out)

    def run_to_random_moment(self, rng):
        self.allow(rng.randint(3, 5))
        self.wait_for(self.limit - 1)
        time.sleep(rng.uniform(0, 0.02))

    def run_natively(self):
        self.launch(*self.command)

    def run_with_restarts(self):
        rng = random.Random(sys.argv[1] + self.name)
        self.launch("ssirun", "--checkpoint", self.saved, "--every", "0",
                    *self.command)
        for _ in range(2):
            self.run_to_random_moment(rng)
            processes.await_registration(self.process.pid)
            if error := processes.error_of(
                    processes.start_ssictl("checkpoint", self.process.pid)):
                raise processes.Failure(error)
            self.run_to_random_moment(rng)
            processes.kill(self.process, everything=rng.random() < 0.5)
            processes.await_unlocked(self.saved)
            self.launch("ssirun", "--restart", self.saved, "--rollback")


def run_all(root, how):
    """Returns the resulting files, and the jobs' errors."""
    def run(name):
        with contextlib.closing(Job(name, root)) as job:
            how(job)
            job.finish(ROUNDS - job.limit)

    for name in ("work", "scratch"):
        (root / "files" / name).mkdir(parents=True)
    with concurrent.futures.ThreadPoolExecutor(len(JOBS)) as pool:
        runs = {name: pool.submit(run, name) for name in JOBS}
    return trees.snapshot(root / "files"), [
        f"{root.name} {name}: {run.exception()}" for name, run in runs.items()
        if run.exception()]


def main():
    with processes.local_cluster(processes.KEEP) as (top, _):
        expected, native_errors = run_all(top / "native", Job.run_natively)
        found, errors = run_all(top / "restarted", Job.run_with_restarts)
    if problems := [*native_errors, *errors, *trees.differences(expected, found)]:
        sys.exit("\n".join([f"FAILED in {top}", *problems[:30]]))
    print(f"{len(JOBS)} native results in {len(found)} files")


if __name__ == "__main__":
    main()
