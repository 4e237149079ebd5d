"""Databases, counters, claims and logs that other programs may use too."""
from scripted_job import Job, case, check_equal, python

MODES = {"journal": "delete", "WAL": "wal"}
ROWS = "sqlite3 db 'pragma integrity_check; select * from t order by 1'"
WHEN = ("between", "before the kill", "after the kill")


def create(mode):
    return f"sqlite3 db 'pragma journal_mode={mode}; create table t(x)'"


def insert(value):
    return f"sqlite3 db 'insert into t values({value})'"


CLIENTS = {
    "commands": f"{insert(1)}; stop 1; {insert(2)}; stop 2; {insert(3)}; stop 3",
    "connection": python("""import sqlite3
db = sqlite3.connect("db", isolation_level=None)
for i in 1, 2, 3:
    db.execute(f"insert into t values({i})")
    stop(i)"""),
}
DATABASES = {f"{name}, {client}": (create(mode), script)
             for name, mode in MODES.items() for client, script in CLIENTS.items()}


def crash_beside(job, neighbour, when):
    for step, moment in zip((lambda: job.run_to(2), lambda: job.run_to(3), job.kill),
                            WHEN):
        step()
        if moment == when:
            job.shell(neighbour)


@case(DATABASES)
def own_database(job, row):
    job.crash(row[1], setup=row[0])
    job.resume()
    job.run_to(3)
    job.kill()
    job.finish()
    check_equal(job.shell(ROWS).split(), ["ok", *"123"])


@case({f"{name}, {when}": (*row, when)
       for name, row in DATABASES.items() for when in WHEN})
def common_database(job, row):
    setup, script, when = row
    job.start(script, setup=setup)
    crash_beside(job, insert(4), when)
    job.is_refused("work/db")
    check_equal(job.shell(ROWS).split(), ["ok", *"1234"])


@case({f"{name}, {when}": (mode, when)
       for name, mode in MODES.items() for when in WHEN})
def database_only_read(job, row):
    job.start(f"stop 1; {ROWS}; stop 2; {ROWS}; stop 3", setup=create(row[0]))
    crash_beside(job, insert(4), row[1])
    job.finish()
    check_equal(job.shell(ROWS).split(), ["ok", "4"])


@case({f"{name}, {when}": (write, when) for when in (*WHEN, "alone") for name, write in
       {"truncated": ">n", "in place": "1<>n", "replaced": ">new; mv new n"}.items()})
def counter(job, row):
    write, when = row
    add = f"flock lock sh -c 'read n <n; echo $((n + 1)) {write}'"
    job.start(f"stop 1; {add}; stop 2; {add}; stop 3", setup="echo 0 >n")
    crash_beside(job, add, when)
    check_equal(job.is_refused("work/n "), when != "alone")
    check_equal(int(job.shell("cat n")), 2 + (when != "alone"))


@case({when: when for when in WHEN})
def counter_that_stays_open(job, when):
    job.start(python("""import fcntl
fd, lock = os.open("n", os.O_RDWR), open("lock", "a")
for i in 1, 2, 3:
    fcntl.flock(lock, fcntl.LOCK_EX)
    os.pwrite(fd, b"%d" % (int(os.pread(fd, 1, 0)) + 1), 0)
    fcntl.flock(lock, fcntl.LOCK_UN)
    stop(i)"""), setup="echo 0 >n")
    crash_beside(job, "flock lock sh -c 'read n <n; echo $((n + 1)) 1<>n'", when)
    job.check_refused("work/n ")


@case({f"{name}, {when}": (*row, when)
       for name, row in DATABASES.items() for when in WHEN})
def database_created_by_the_job(job, row):
    setup, script, when = row
    job.start(f"stop 1; {setup}; {script}")
    crash_beside(job, insert(4), when)
    job.check_refused("work/db")


@case({f"{name}, {when}": (mode, when)
       for name, mode in MODES.items() for when in WHEN})
def idle_connection(job, row):
    job.start(python("""import sqlite3
db = sqlite3.connect("db", isolation_level=None)
db.execute("insert into t values(1)")
stop(1), stop(2), stop(3)
db.execute("insert into t values(2)")"""), setup=create(row[0]))
    crash_beside(job, insert(4), row[1])
    rows = "14" if job.is_refused("work/db") else "124"
    check_equal(job.shell(ROWS).split(), ["ok", *rows])


@case({name: mode for name, mode in MODES.items()})
def common_database_as_is(job, mode):
    job.start(CLIENTS["connection"], setup=create(mode))
    crash_beside(job, insert(4), "between")
    job.check_refused("work/db")
    job.finish("--rollback --as-is")
    check_equal(job.shell(ROWS).split(), ["ok", *"122334"])


@case({when: when for when in WHEN})
def log_that_the_job_has_begun(job, when):
    job.start("stop 1; [ -e log ] || echo head >log; echo job >>log; stop 2; stop 3")
    crash_beside(job, "echo other >>log", when)
    job.is_refused("work/log ")
    check_equal(job.shell("cat log").split(), ["head", "job", "other"])


@case({"mkdir": "mkdir claimed/$i", "mv": "mv todo/$i claimed/$i"})
def claims(job, claim):
    script = f"""stop 1; for i in {{1..40}}; do
        if {claim} 2>/dev/null; then echo $i; fi; [ $i != 30 ] || stop 2; done"""
    rival = job.enter_context(Job(job.root / "rival", job.kills_all))
    rival.work = job.work
    job.start(script, setup="mkdir todo claimed; touch todo/{1..40}")
    rival.start(script)
    rival.allow(2)
    for one in job, rival:
        one.run_to(2)
        one.kill()
    job.finish()
    rival.finish()
    done = job.shell(f"cat ../out {rival.files}/out").split()
    check_equal(sorted(map(int, done)), list(range(1, 41)))


@case({
    "echo": "for i in 1 2 3 4; do stop $i; echo job$i >>log; done",
    "cat": "for i in 1 2 3 4; do stop $i; echo job$i >part; cat part >>log; done",
    "tee": "for i in 1 2 3 4; do stop $i; echo job$i | tee -a log; done",
    "touch": "for i in 1 2 3 4; do stop $i; touch log; echo job$i >>log; done",
    "a line during touch": python("""stop(1)
fd = os.open("log", os.O_WRONLY | os.O_CREAT)
stop(2)
os.close(fd)""") + "; for i in 1 2 3 4; do stop $i; echo job$i >>log; done",
    "logging": python("""import logging
logging.basicConfig(filename="log", format="%(message)s")
for i in 1, 2, 3, 4:
    stop(i)
    logging.error(f"job{i}")"""),
})
def common_log(job, script):
    job.start(script)
    crash_beside(job, "echo other1 >>log", "between")
    job.shell("echo other2 >>log")
    job.resume()
    job.run_to(4)
    job.shell("touch log; echo other3 >>log")
    job.kill()
    job.finish()
    check_equal(job.shell("sort log").split(),
                "job1 job2 job3 job4 other1 other2 other3".split())


@case()
def prints_during_a_neighbours_write(job):
    """As in `(job & neighbour) >out`, where both share the file offset."""
    size = 64 << 20
    job.shared_stdout = job.enter_context(open(job.files / "out", "wb"))
    job.start(python("""stop(1)
open(os.environ["MARKERS"] + "/at2", "w").close()
while os.path.getsize("../out") == 0:
    pass
os.write(1, b"job\\n")
stop(3)"""))
    job.run_to(2)
    job.shared_stdout.write(b"\n" * size)
    job.run_to(3)
    job.kill()
    job.finish()
    printed = (job.files / "out").read_bytes()
    check_equal((printed.find(b"job\n"), len(printed)), (size, size + 4))
