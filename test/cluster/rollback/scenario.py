"""One seed of the rollback test: a job, its neighbour, and what befalls them."""
import collections
import contextlib
import dataclasses
import os
import random
import signal
import struct
import subprocess
import time

import processes
import trees
from processes import Failure
from writer import Writer

# Each seed omits some of these, so that no operation always masks another.
OPTIONAL = """rmdir mknod unlink rename renameat2 link symlink dirfd chmod times
    xattr tmpdir hold held dup setfl truncate tmpfile map mapping child
    thread""".split()
# Refusals after which the job runs on, and the request is repeated: it writes a
# file that it has made read-only, or holds one under a removed name.
OBSTACLES = ("n2 does not let this user open ",
             "whose other hard link was not found")
# Both writers print this line. If ssi is killed between a write and its record,
# nothing shows whose it is, and ssi must say so; see cases/equal_lines.py.
EQUAL_LINE = "converged\n"


class RightlyRefused(Exception):
    pass


@dataclasses.dataclass
class Scenario:
    seed: int
    place: str
    stdout: str
    common: list[str]  # the operations on files that the neighbour writes too
    common_directory: str
    options: list[str]

    @classmethod
    def draw(cls, seed):
        rng = random.Random(f"scenario {seed}")
        stdout = rng.choice([">", ">", ">>", "common >>", "common >"])
        common = [name for name in ("log", "database") if rng.random() < 0.25]
        return cls(seed, ("whole", "home", "away", "home")[seed % 4], stdout,
                   common + ["print"] * stdout.startswith("common"),
                   rng.choice(["work", "elsewhere"]),
                   [f"-{name}" for name in OPTIONAL if rng.random() < 0.3])


class Setting:
    """The directories and the two writers of a run, native or not."""

    def __init__(self, scenario, root, control=None):
        self.scenario, self.root = scenario, root
        self.control = control or root
        self.files = root / "files"
        self.work = self.files / "work"
        self.out = self.files / scenario.common_directory / "out"
        self.inherited = None
        self.job = self.writer(scenario.seed, "j", ["log", "database", "print"])
        self.neighbour = self.writer(scenario.seed, "n", scenario.common)

    def writer(self, seed, owner, common):
        return Writer(seed, owner, self.control / f"limit-{owner}{seed}",
                      self.scenario.options + [
                          f"-{name}" for name in ("log", "database", "print")
                          if name not in common])

    def populate(self):
        for name in ("work", "elsewhere", "linked"):
            (self.files / name).mkdir(parents=True)
        (self.root / "tmp").mkdir()
        (self.work / "link").symlink_to("../linked")
        if self.scenario.common_directory != "work":
            for name in ("log", "database"):
                (self.work / name).symlink_to(f"../elsewhere/{name}")
        (self.work / "database").write_bytes(bytes(16))
        earlier = self.writer(-self.scenario.seed, "j", [])
        earlier.command += ["-tmpdir", "-child", "-read", "-stat"]
        with contextlib.closing(earlier):
            earlier.start(earlier.command, self.work, subprocess.DEVNULL)
            earlier.finish(120)
        if self.scenario.stdout == "common >":
            self.inherited = self.out.open("wb")

    def start(self, writer, command=None, **environment):
        environment["TMPDIR"] = str(self.root / "tmp")
        truncates = (self.scenario.stdout == ">" and writer is self.job
                     and "--restart" not in (command or ()))
        prints = writer is self.job or "print" in self.scenario.common
        with open(self.out if prints else os.devnull,
                  "wb" if truncates else "ab") as out:
            writer.start(command or writer.command, self.work,
                         self.inherited or out, **environment)

    def snapshot(self):
        return trees.snapshot(self.files, [
            name for operation, name in (("log", "log"), ("print", "out"))
            if operation in self.scenario.common])

    def close(self):
        self.job.close()
        self.neighbour.close()
        if self.inherited:
            self.inherited.close()


class Trial(Setting):
    """The run under ssirun."""

    def __init__(self, scenario, root, remote_daemon=None, control=None):
        super().__init__(scenario, root, control)
        self.remote_daemon = remote_daemon
        self.rng = random.Random(f"events {scenario.seed}")
        self.saved = root / "saved"
        self.checkpoints = []  # (number, transactions before it)
        self.history = []
        self.counts = collections.Counter[str]()

    def note(self, event, detail=""):
        self.counts[event] += 1
        self.history.append(f"{event} {detail}".strip())
        self.job.lines.append(f"-- {self.history[-1]}")

    def transactions(self):
        data = (self.work / "database").read_bytes()
        return struct.unpack("qq", data)

    def remote(self):
        if self.scenario.place == "home":
            return []
        return processes.named(self.job.name, self.remote_daemon)

    def release(self):
        """Lets both writers go on, without waiting for them."""
        self.neighbour.allow(self.rng.choice([0, 10, 50]))
        self.job.allow(self.rng.randint(5, self.rng.choice([20, 120])))

    def advance(self):
        self.release()
        self.job.wait_for()

    def begin(self):
        self.populate()
        self.start(self.neighbour)
        engine = "criu" if self.scenario.place == "whole" else "home"
        self.start(self.job, ["ssirun", "--engine", engine, "--checkpoint",
                              self.saved, "--every", "0", "--keep", "9",
                              *self.job.command])
        self.advance()

    def request(self, command, *words, meanwhile=lambda: None):
        for _ in range(30):
            request = processes.start_ssictl(command, self.job.process.pid,
                                             *words)
            meanwhile()
            error = processes.error_of(request)
            if not error:
                return
            if any(obstacle in error for obstacle in OBSTACLES):
                self.note("postponed")
                self.advance()
            elif "does not belong to " in error:
                processes.await_registration(self.job.process.pid)
            else:
                break
        raise Failure(error)

    def send_away(self):
        if self.scenario.place == "home":
            return
        if not self.remote():
            self.request("migrate", "n2")
        processes.eventually(self.remote, "the job to appear on n2")
        self.note(f"seen {self.scenario.place}")

    def checkpoint(self):
        def release_soon():
            time.sleep(self.rng.uniform(0, 0.015))  # a random moment
            self.release()

        self.neighbour.wait_for()
        before, first = self.transactions(), self.job.limit
        self.request("checkpoint",
                     meanwhile=self.rng.choice([release_soon, lambda: None]))
        number = max(int(x) for x in os.listdir(self.saved) if x.isdigit())
        self.checkpoints.append((number, before))
        self.note("checkpoint", f"{number} at {first}..{self.job.limit}")
        self.job.wait_for()

    def work_and_save(self, checkpoints):
        self.send_away()
        for _ in range(checkpoints):
            self.checkpoint()
            self.send_away()
            self.advance()

    def kill(self, everything):
        remote = self.remote() if everything else ()
        processes.kill(self.job.process, everything, remote)
        self.job.drain()
        processes.await_unlocked(self.saved)
        self.note("killed all" if everything else "killed ssirun",
                  f"at {self.job.step}..{self.job.limit}")

    def crash(self):
        first = self.job.limit + 1
        self.release()
        self.job.wait_for(self.rng.choice(
            [first, self.rng.randint(first, self.job.limit), self.job.limit]))
        self.kill(everything=self.rng.random() < 0.5)
        self.neighbour.allow(self.rng.choice([0, 40]))

    def restart(self, source, fault=None):
        """Returns once the job runs, or `fault` has killed the rollback."""
        before, both_wrote = None, False
        if "database" in self.scenario.common:
            self.neighbour.wait_for()
            processes.eventually(lambda: not self.remote(), "n2 to end the job")
            before = trees.snapshot(self.files)
            both_wrote = all(now != then for now, then in zip(
                self.transactions(), self.checkpoints[-1][1]))
        self.start_restart(source, fault)
        if self.job.reaches(self.job.limit):
            return
        status = self.job.process.returncode
        if fault and status in (-signal.SIGKILL, 128 + signal.SIGKILL):
            self.note("fault hit")
            return
        if (status == 125 and "log" in self.scenario.common
                and "/log has lines of other programs" in self.job.messages
                and self.counts["killed all"]
                and EQUAL_LINE in (self.work / "log").read_text()):
            self.note("refused for an equal line")
            raise RightlyRefused
        if not (status == 125 and both_wrote and "database" in self.job.messages):
            raise self.job.failure()
        if changes := list(trees.differences(before, trees.snapshot(self.files))):
            raise Failure("\n".join(["the refusal changed files", *changes]))
        self.note("rightly refused")
        raise RightlyRefused

    def start_restart(self, source, fault=None):
        self.note("restart", os.path.relpath(source, self.root))
        self.job.allow(1)
        command = ["ssirun", "--restart", source, "--rollback"]
        if fault:
            self.note("fault armed", fault)
            # The fault kills the parent process too.
            self.start(self.job, ["sh", "-c", '"$@"; exit', "sh", *command],
                       SSI_FAULT=f"rollback_step#{fault}=kill")
        else:
            self.start(self.job, command)

    def recover(self):
        source = self.saved
        if len(self.checkpoints) > 1 and self.rng.random() < 0.5:
            del self.checkpoints[self.rng.randrange(1, len(self.checkpoints)):]
            source /= str(self.checkpoints[-1][0])
        for _ in range(self.rng.choice([0, 0, 0, 1, 1, 2])):
            if self.rng.random() < 0.7:
                self.restart(source, self.rng.randint(1, self.rng.choice([4, 30])))
            else:
                self.start_restart(source)
                time.sleep(self.rng.uniform(0, 0.06))  # a random moment
            self.kill(everything=True)
        self.restart(source)

    def run(self, kills):
        self.begin()
        self.work_and_save(self.rng.choice([1, 1, 2, 3]))
        for remaining in reversed(range(self.rng.choice([1, 1, 2]) * kills)):
            self.crash()
            self.recover()
            if remaining:
                self.work_and_save(self.rng.choice([0, 1]))
        self.job.finish(30)
        self.neighbour.finish(10)
        self.compare()

    def expect_announced_duplicates(self, native):
        if "print" in self.scenario.common and any(
                "lines that appear twice" in line for line in self.job.lines):
            self.note("warned of an equal line")
            surplus = (self.out.read_text().count(EQUAL_LINE)
                       - native.out.read_text().count(EQUAL_LINE))
            with native.out.open("a") as out:
                out.write(EQUAL_LINE * min(surplus, self.counts["killed all"]))

    def compare(self):
        native = Setting(self.scenario, self.root / "native")
        with contextlib.closing(native):
            native.populate()
            found = []
            for ours, theirs in ((self.job, native.job),
                                 (self.neighbour, native.neighbour)):
                theirs.allow(ours.limit, then_exit=True)
                native.start(theirs)
                theirs.finish(0)
                found += ours.divergence(theirs)
        self.expect_announced_duplicates(native)
        # After a divergence most files differ.
        found = found or list(trees.differences(native.snapshot(), self.snapshot()))
        if found:
            raise Failure("\n".join(found[:8]))

    def attempt(self, action):
        """Runs `action`, and reports a failure. Returns whether it passed."""
        try:
            with contextlib.suppress(RightlyRefused):
                action()
            return True
        except (Failure, OSError, struct.error, subprocess.SubprocessError) as error:
            (self.root / "trace").write_text("\n".join(self.job.lines) + "\n")
            text = "\n".join([f"FAILED seed {self.scenario.seed} in {self.root}",
                              str(self.scenario), ", ".join(self.history),
                              str(error).strip()])
            print(text.replace("\n", "\n    "), flush=True)
            return False
