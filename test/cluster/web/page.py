"""Uses the page of `ssictl web` as a person does: page.py CASE FOLDER_OF_PROGRAMS

Runs in an empty folder, in the environment of a cluster of two nodes, or for
the case "submitted" in that of a Slurm.
"""

import contextlib
import http.server
import os
import shutil
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from browser import Browser, eventually

PROGRAMS = Path(sys.argv[2])
FOLDER = Path.cwd()
HOSTILE = "<img src=x>"  # what a program may be called


def ssictl(*words: str) -> str:
    return subprocess.run([PROGRAMS / "ssictl", *words], check=True, text=True,
                          stdout=subprocess.PIPE).stdout


# ---- /proc, as the witness ------------------------------------------------------


def stat_fields(pid: int) -> list[str]:
    """From the state on; empty where it is gone."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return []


def ticks(pids: list[int]) -> int:
    return sum(int(fields[11]) for pid in pids if (fields := stat_fields(pid)))


def below(ancestor: int) -> list[int]:
    parents = {int(entry.name): int(fields[1]) for entry in Path("/proc").iterdir()
               if entry.name.isdigit() and (fields := stat_fields(int(entry.name)))}
    found = [ancestor]
    for pid in found:
        found += [child for child, parent in parents.items() if parent == pid]
    return found[1:]


def wait_until_computes(pids_of: object) -> None:
    """A fifth of a second of CPU time, from now on."""
    begin = ticks(pids_of())
    eventually(lambda: ticks(pids_of()) > begin + 20)


# ---- the cases --------------------------------------------------------------------


@contextlib.contextmanager
def computing(name: str) -> Iterator[int]:
    """A program that is called so, under ssirun; its process id."""
    program = FOLDER / name
    shutil.copy(shutil.which("mawk") or "mawk", program)
    job = subprocess.Popen([PROGRAMS / "ssirun", "--", program, "BEGIN { while (1) i++ }"])
    try:
        yield eventually(lambda: next(
            (pid for pid in below(job.pid) if Path(f"/proc/{pid}/comm").read_text().strip() == name),
            None))
    finally:
        job.terminate()
        job.wait()


def check_steering(browser: Browser) -> None:
    daemon = int(ssictl("local", "status").splitlines()[1].split()[3])
    browser.open(ssictl("web").strip())
    browser.wait_for("return document.querySelectorAll('.card').length === 2")
    with computing(HOSTILE) as pid:
        chip = f"[data-process='n1/{pid}']"
        there = "return document.querySelector(arguments[0])?.closest('.card').dataset.node === arguments[1]"
        browser.wait_for(there, chip, "n1")
        assert HOSTILE in browser.text(f"{chip} .what"), browser.text(chip)
        assert browser.run("return document.images.length") == 0

        # By keyboard alone: to the process, into its menu, to the first node there.
        for _ in range(30):
            browser.press("Tab")
            if browser.run("return document.activeElement.matches(arguments[0])", chip):
                break
        browser.press("Enter")
        browser.wait_for("return document.activeElement.dataset.to === 'n2'")
        browser.press("Enter")
        browser.wait_for(there, chip, "n2")
        wait_until_computes(lambda: below(daemon))
        assert browser.run("return document.activeElement.matches(arguments[0])", chip), \
            "the focus is lost"
        browser.wait_for("return document.querySelector('#said').textContent.includes('from n1 to n2')")
        assert "n1 → n2" in browser.text("#moves")

        browser.drag(chip, "[data-node=n1] .chart")
        browser.wait_for(there, chip, "n1")
        wait_until_computes(lambda: [pid])

        browser.click(f"{chip}")
        browser.wait_for("return document.querySelector('dialog').open")
        assert "stays where it is" in browser.text("dialog")
        browser.press("Escape")
    browser.wait_for("return !document.querySelector(arguments[0])", chip)

    # One that ssirun did not start.
    with subprocess.Popen(["mawk", "BEGIN { while (1) i++ }"]) as plain:
        try:
            ssictl("unlock", str(plain.pid))
            chip = f"[data-process='n1/{plain.pid}']"
            browser.wait_for(there, chip, "n1")
            browser.drag(chip, "[data-node=n2] .chart")
            browser.wait_for(there, chip, "n2")
            wait_until_computes(lambda: below(daemon))
        finally:
            plain.terminate()
    assert browser.errors() == []


def await_text(browser: Browser, selector: str, text: str) -> None:
    try:
        eventually(lambda: text in browser.text(selector))
    except TimeoutError:
        raise AssertionError(f"{selector} lacks {text!r}: {browser.text(selector)!r}") from None


def open_page(browser: Browser) -> None:
    browser.open(ssictl("web").strip())
    browser.run("window.confirm = () => true")


def row(number: int) -> str:
    return f"#tasks tr:nth-child({number})"


@contextlib.contextmanager
def task_dialog(browser: Browser, number: int) -> Iterator[None]:
    browser.click(f"{row(number)} button")
    yield
    browser.click("#task-close")


def cancel_task(browser: Browser) -> None:
    browser.click("#task-cancel")
    await_text(browser, "#task-facts", "· cancelled")
    assert browser.text("#task-outcome") == ""
    assert browser.run("return document.querySelector('#task-cancel').hidden")


def is_in_view(browser: Browser, selector: str) -> bool:
    return browser.run("""
        const box = document.querySelector(arguments[0]).getBoundingClientRect();
        return box.width > 0 && box.top >= 0 && box.bottom <= innerHeight &&
          box.left >= 0 && box.right <= innerWidth""", selector)


@contextlib.contextmanager
def batch_of(lines: list[str], *options: str) -> Iterator[subprocess.Popen[bytes]]:
    (FOLDER / "lines").write_text("\n".join(lines) + "\n")
    with subprocess.Popen([PROGRAMS / "ssirun", *options, "-S", "1", "lines"]) as batch:
        try:
            yield batch
        finally:
            batch.terminate()


def check_tasks(browser: Browser) -> None:
    lines = ["echo $((5 * 5))", "false", "exit 3", f"echo '{HOSTILE}' $((6 * 7)); exec sleep 70",
             "touch begun"]
    with batch_of(lines, "--direct", "--retries", "1") as batch:
        open_page(browser)
        await_text(browser, row(4), "running")
        assert "No jobs" not in browser.text()
        with task_dialog(browser, 1):
            await_text(browser, "#task-log", "25")
        with task_dialog(browser, 5):
            await_text(browser, "#task-log", "has not started")
            cancel_task(browser)
        browser.click("#find-task")
        browser.press(*"img")
        await_text(browser, "#task-counts", "1 shown")
        with task_dialog(browser, 1):
            await_text(browser, "#task-log", f"{HOSTILE} 42")
            await_text(browser, "#task-runs", "running")
            assert browser.run("return document.images.length") == 0
            cancel_task(browser)
        assert batch.wait(20) == 4
    assert not (FOLDER / "begun").exists()
    await_text(browser, "#task-counts", "1 done · 2 failed · 2 cancelled")
    browser.resize(320, 800)
    assert browser.run("return document.documentElement.scrollWidth") <= 320
    assert browser.errors() == []


def check_plain_tasks(browser: Browser) -> None:
    long = "true " + "x" * 200
    lines = [f"{long}; exit 3", "# a comment", "trap '' TERM; echo $((6 * 7)); exec mawk 'BEGIN { while (1) i++ }'",
             f"{long}; exec sleep 70", f"{long}; exec sleep 71"]
    with batch_of(lines) as batch:
        open_page(browser)
        await_text(browser, f"{row(2)} .node", "n1")
        assert [browser.text(f"{row(number)} .line") for number in (3, 4)] == ["lines:4", "lines:5"]
        ssictl("migrate", eventually(lambda: next(
            (str(pid) for pid in below(batch.pid) if Path(f"/proc/{pid}/comm").read_text() == "mawk\n"),
            None)), "n2")
        await_text(browser, f"{row(2)} .node", "n2")
        with task_dialog(browser, 2):
            await_text(browser, "#task-log", "42")
            cancel_task(browser)
        await_text(browser, row(3), "running")
        batch.kill()
    await_text(browser, "#task-counts", "1 failed · 1 cancelled · 2 stopped")
    assert browser.text(f"{row(4)} .state") == "stopped"

    browser.resize(375, 800)
    assert browser.text(f"{row(1)} .cause") == "exit 3"
    assert is_in_view(browser, f"{row(1)} .state") and is_in_view(browser, f"{row(1)} .cause")
    assert browser.run("return document.documentElement.scrollWidth") <= 375
    assert browser.errors() == []


def check_job(browser: Browser) -> None:
    open_page(browser)
    with computing("counter") as pid:
        await_text(browser, "#jobs p", "on n1 ·")
        ssictl("migrate", str(pid), "n2")
        await_text(browser, "#jobs p", "on n2 ·")

        chip = f"[data-process='n1/{pid}']"
        browser.click(chip)
        await_text(browser, "#menu", "Let the balancer move it")
        ssictl("unlock", str(pid))
        await_text(browser, "#menu", "Keep it where it is")
        browser.click("#menu .actions button:nth-child(2)")
        await_text(browser, "#outcome", "stays where it is")
        browser.wait_for("return document.querySelector(arguments[0])", f"{chip}.locked")

        browser.click("#jobs button")
        await_text(browser, "#outcome", "is cancelled")
        assert stat_fields(pid)[:1] in ([], ["Z"])
    assert browser.errors() == []

    ssictl("local", "down")
    await_text(browser, "#trouble", "new link")
    assert browser.text("#summary") == "Not connected"
    for width in (375, 1280):
        browser.resize(width, 300)
        assert browser.run("scrollTo(0, 1e4); return scrollY") > 0
        assert is_in_view(browser, "#trouble")


def check_submitted(browser: Browser) -> None:
    def submit(*words: str) -> str:
        return subprocess.run([PROGRAMS / "ssibatch", "--parsable", *words], check=True, text=True,
                              stdout=subprocess.PIPE).stdout.strip().removeprefix("job:")

    def slurm_state(job: str) -> str:
        return subprocess.check_output(["squeue", "-h", "-t", "all", "-o", "%T", "-j", job], text=True).strip()

    running = submit("--wrap", "trap 'echo term' TERM; echo $((6 * 7)); while :; do sleep 0.1; done")
    waiting = submit("--array", "1-2", "--dependency", f"afterany:{running}",
                     "--wrap", "touch begun-$SLURM_ARRAY_TASK_ID")
    try:
        open_page(browser)
        await_text(browser, "#task-counts", "1 running · 2 waiting")
        eventually(lambda: "42" in ssictl("logs", running))
        ssictl("checkpoint", running)
        with task_dialog(browser, 1):
            await_text(browser, "#task-facts", f"{waiting}_1 · waiting")
            cancel_task(browser)
        with task_dialog(browser, 3):
            await_text(browser, "#task-log", "42")
            await_text(browser, "#task-runs", "checkpoint")
            cancel_task(browser)
        await_text(browser, "#task-counts", "1 done · 2 cancelled")
        eventually(lambda: slurm_state(running) == "CANCELLED")
        assert "term" in ssictl("logs", running).split()
        assert [path.name for path in FOLDER.glob("begun-*")] == ["begun-2"]
        assert browser.errors() == []
    finally:
        ssictl("leave")


# A page of another site, which even knows the secret of the session.
FOREIGN = """
const [url, secret, done] = arguments;
const ask = (headers, mode) => fetch(url + 'api/request', {
  method: 'POST', mode, headers, body: '{"switches": {"on": 1}}',
}).then((answer) => answer.type + answer.status, () => 'failed');
Promise.all([ask({Authorization: 'Bearer ' + secret}, 'cors'), ask({}, 'no-cors')]).then(done);
"""


def check_foreign_page(browser: Browser, url: str, secret: str) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        browser.open(f"http://localhost:{server.server_port}/")
        assert browser.run_later(FOREIGN, url, secret) == ["failed", "failed"]
        server.shutdown()
    assert "block" not in ssictl("nodes")


def check_guards(browser: Browser) -> None:
    link = ssictl("web").strip()
    url = link.partition("#")[0]
    cards = "return document.querySelectorAll('.card').length === 2"
    browser.open(link)
    browser.wait_for(cards)
    assert browser.run("return location.hash") == ""
    browser.reload()
    browser.wait_for(cards)

    # Both colours, and no screen so narrow that it has to be scrolled sideways.
    colours = set()
    for scheme in ("light", "dark"):
        browser.show_as(scheme)
        colours.add(browser.run("return getComputedStyle(document.documentElement).backgroundColor"))
    assert len(colours) == 2
    for width in (320, 700, 1600):
        browser.resize(width, 800)
        for view in ("#as-list", "#as-nodes"):
            browser.click(view)
            assert browser.run("return document.documentElement.scrollWidth") <= width

    assert browser.errors() == []
    secret = browser.run("return sessionStorage.getItem('ssi-session')")
    check_foreign_page(browser, url, secret)

    browser.open(url)
    browser.run("sessionStorage.clear()")
    browser.open("about:blank")
    browser.open(link)
    browser.wait_for("return document.body.innerText.includes('This link has been used')")
    assert browser.run("return document.querySelectorAll('.card').length") == 0


def main() -> None:
    with Browser(FOLDER) as browser:
        {"steering": check_steering, "guards": check_guards,
         "tasks": check_tasks, "plain-tasks": check_plain_tasks, "job": check_job,
         "submitted": check_submitted}[sys.argv[1]](browser)


if __name__ == "__main__":
    os.umask(0o077)
    main()
