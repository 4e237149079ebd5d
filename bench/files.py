"""What reads and writes cost a process that is away, by where its file is."""
import getpass
import json
import os
import shutil
import subprocess

import names

SIZE = 16 << 20  # transfer.cc
BLOCKS = (64, 512, 4096, 16384, 1 << 20)
READ_BUDGET = 1.35  # x native, for shared and cached files


def budget_of(seconds_each):
    """As many calls as take some tenths of a second."""
    return max(40, min(200_000, int(0.3 / seconds_each)))


def measure(bench):
    # Of the runtime folder n2 sees the same, too.
    folder = bench.folder / "run" / "shared"
    folder.mkdir()
    file = folder / "file"
    file.write_bytes(bytes(SIZE))
    far = mount_sshfs(bench, folder)
    try:
        for call in ("read", "write"):
            for block in BLOCKS:
                measure_block(bench, file, far, call, block)
        measure_null(bench)
        names.measure(bench, folder, far)
    finally:
        if far:
            subprocess.run(["fusermount3", "-u", far], check=False)


def mount_sshfs(bench, folder):
    """The same folder as a peer has it, or nothing. Its server is a child of
    the client, on home's CPU: there is no port, and nobody else's sshd."""
    if not shutil.which("sshfs") or not os.path.exists("/usr/sbin/sshd"):
        bench.note("sshfs, with an sshd, is not installed: not measured")
        return None
    own = bench.folder / "ssh"
    own.mkdir(mode=0o700)
    if os.geteuid() == 0:
        os.makedirs("/run/sshd", exist_ok=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f",
                    own / "key"], check=True)
    (own / "key.pub").rename(own / "allowed")
    (own / "server").write_text(
        f"HostKey {own}/key\nAuthorizedKeysFile {own}/allowed\n"
        "StrictModes no\nUsePAM no\nPermitRootLogin yes\n"
        "Subsystem sftp internal-sftp\n")
    (own / "client").write_text(
        f"IdentityFile {own}/key\nIdentitiesOnly yes\nBatchMode yes\n"
        "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n"
        "LogLevel ERROR\nProxyCommand taskset -c "
        f"{bench.home_cpu} /usr/sbin/sshd -i -f {own}/server\n")
    far = bench.folder / "far"
    far.mkdir()
    done = subprocess.run(
        ["taskset", "-c", str(bench.away_cpu), "sshfs", "-F", own / "client",
         f"{getpass.getuser()}@home:{folder}", far], check=False)
    if done.returncode != 0:
        bench.note("sshfs cannot mount here: not measured")
        return None
    return far


def new_name(far, file):
    """Of the same file: sshfs has kept nothing of one that it does not know."""
    name = f"file-{len(os.listdir(file.parent))}"
    os.link(file, file.parent / name)
    return far / name


def measure_null(bench):
    """It is open when the program arrives, as after `>/dev/null`."""
    transfer = [bench.guest("transfer"), "write", 512, 200_000, 3]
    stats = bench.folder / "stats"
    opened = ["sh", "-c", 'exec "$@" 3>/dev/null', "sh"]
    away = bench.ssirun("--on", "n2", "--stats", stats)
    for name, found in bench.in_turns({
            "native": lambda: bench.json([*opened, *transfer], bench.away_cpu),
            "away": lambda: bench.json([*opened, *away, *transfer])}):
        bench.sample(f"null {name}", found["ns"])
    bench.check_away(json.loads(stats.read_text()))
    bench.row("write to /dev/null, away", bench.median("null away"),
              bench.median("null native"), "ns", "-", None, "native")


def measure_block(bench, file, far, call, size):
    transfer = [bench.guest("transfer"), call, size]
    stats = bench.folder / "stats"
    fast = budget_of(1.5e-6 + size / 5e9)
    slow = budget_of(60e-6 + size / 5e8)

    def away(words, *options):
        found = bench.json(bench.ssirun("--on", "n2", "--stats", stats,
                                        *options, *words))
        bench.check_away(json.loads(stats.read_text()))
        return found

    def opened(calls, *options):
        """The file is open when the program arrives."""
        how = "<" if call == "read" else "<>"
        found = bench.json(
            ["sh", "-c", f'exec "$@" 3{how}{file}', "sh",
             *bench.ssirun("--on", "n2", "--stats", stats, *options,
                           *transfer, calls, 3)])
        bench.check_away(json.loads(stats.read_text()))
        return found

    shared = ("--dfsa", file.parent)
    ways = {
        "native": lambda: bench.json([*transfer, fast, file], bench.away_cpu),
        "open": lambda: opened(fast, *shared),
        "opened there": lambda: away([*transfer, fast, file], *shared),
        "home": lambda: opened(fast if call == "read" else slow, "--no-dfsa"),
        "by calls": lambda: opened(slow, "--no-dfsa", "--no-readahead",
                                   "--no-writebehind")}
    if size >= 512:
        ways["once"] = lambda: opened(0, "--no-dfsa")
        if far:
            ways["sshfs"] = lambda: bench.json(
                [*transfer, 0, new_name(far, file)], bench.away_cpu)
    for name, found in bench.in_turns(ways):
        bench.sample(f"{call} {size} {name}", found["ns"] / 1e3)
    of = lambda name: bench.median(f"{call} {size} {name}")
    native = of("native")
    what = f"{call} of {size} B"
    budget = ((f"<= {READ_BUDGET} x native", READ_BUDGET * native)
              if call == "read" else ("-", None))
    bench.row(f"{what}, shared file", of("open"), native, "us", *budget,
              "native")
    bench.row(f"{what}, opened away", of("opened there"), native, "us", "-",
              None, "native")
    bench.row(f"{what}, home's file", of("home"), native, "us", *budget,
              "native")
    bench.row(f"{what}, home's, by calls", of("by calls"), native, "us", "-",
              None, "native")
    if size >= 512:
        once = f"{what}, home's, 16 MB once"
        bench.row(once, of("once"), native, "us", "-", None, "native")
        if far:
            bench.row(once, of("once"), of("sshfs"), "us", "< sshfs",
                      of("sshfs"), "sshfs")
