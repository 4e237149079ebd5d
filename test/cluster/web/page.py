"""Uses the page of `ssictl web` as a person does: page.py CASE FOLDER_OF_PROGRAMS

Runs in an empty folder, in the environment of a cluster of two nodes.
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


def check_tasks(browser: Browser) -> None:
    def await_text(selector: str, text: str) -> None:
        eventually(lambda: text in browser.text(selector))

    (FOLDER / "lines").write_text(f"true\nfalse\nexit 3\necho '{HOSTILE}' $((6 * 7)); exec sleep 70\n")
    with subprocess.Popen([PROGRAMS / "ssirun", "--direct", "-q", "lines"]) as batch:
        try:
            browser.open(ssictl("web").strip())
            await_text("#task-counts", "1 done · 2 failed · 1 running")
            assert "No jobs" not in browser.text()
            browser.click("#find-task")
            browser.press(*"img")
            await_text("#task-counts", "1 shown")
            browser.click("#tasks button")
            await_text("#task-log", f"{HOSTILE} 42")
            await_text("#task-runs", "running")
            assert browser.run("return document.images.length") == 0
            browser.run("window.confirm = () => true")
            browser.click("#task-cancel")
            assert batch.wait(20) != 0
            browser.wait_for("return document.querySelector('#task-cancel').hidden")
        finally:
            batch.terminate()
    browser.click("#task-close")
    browser.resize(320, 800)
    assert browser.run("return document.documentElement.scrollWidth") <= 320
    assert browser.errors() == []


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
         "tasks": check_tasks}[sys.argv[1]](browser)


if __name__ == "__main__":
    os.umask(0o077)
    main()
