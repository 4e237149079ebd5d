"""A real browser, driven through WebDriver: Chromium and its chromedriver.

Everything that it keeps is in one folder, and it ends with the `with` block.
"""

import base64
import json
import os
import re
import signal
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

_ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
_ARGUMENTS = [
    "--headless=new", "--disable-gpu", "--no-first-run",
    "--disable-background-networking", "--disable-quic",
    "--disable-component-update", "--disable-sync", "--no-proxy-server",
    "--disable-dev-shm-usage",
]
KEYS = {"Enter": "\ue007", "Tab": "\ue004", "Escape": "\ue00c", "Right": "\ue014"}


class Browser:
    """One window. `size`: width and height of the page."""

    def __init__(self, folder: Path, size: tuple[int, int] = (1280, 900),
                 dark: bool = False) -> None:
        environment = {**os.environ, "HOME": str(folder), "TMPDIR": str(folder)}
        for name in ("XDG_CONFIG_HOME", "XDG_CACHE_HOME", "XDG_DATA_HOME"):
            environment[name] = str(folder / name.lower())
        self._log = (folder / "chromedriver.log").open("w+b")
        self._driver = subprocess.Popen(
            ["chromedriver", "--port=0"], stdout=self._log, stderr=self._log,
            env=environment, start_new_session=True)
        self._base = f"http://127.0.0.1:{self._wait_for_port()}/session"
        arguments = _ARGUMENTS + [f"--window-size={size[0]},{size[1]}"]
        if os.geteuid() == 0:
            arguments.append("--no-sandbox")  # else it refuses to start
        session = self._ask("POST", "", {"capabilities": {"alwaysMatch": {
            "browserName": "chrome",
            "goog:chromeOptions": {"args": arguments},
            "goog:loggingPrefs": {"browser": "ALL"},
        }}})
        self._base += "/" + session["sessionId"]
        self.resize(*size)
        self.show_as("dark" if dark else "light")

    def __enter__(self) -> "Browser":
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self._ask("DELETE", "")
        except (OSError, RuntimeError):
            pass
        # It and all that it started.
        os.killpg(self._driver.pid, signal.SIGKILL)
        self._driver.wait()
        self._log.close()

    def _wait_for_port(self) -> int:
        def port() -> int | None:
            if self._driver.poll() is not None:
                raise RuntimeError("chromedriver has ended: " + self._told())
            found = re.search(r"started successfully on port (\d+)", self._told())
            return int(found[1]) if found else None
        return eventually(port)

    def _told(self) -> str:
        return Path(self._log.name).read_text(errors="replace")

    def _ask(self, method: str, path: str, body: Any = None, limit: float = 60) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(
            self._base + path, data, {"Content-Type": "application/json"}, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=limit) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise RuntimeError(json.load(error)["value"]["message"]) from None

    def cdp(self, command: str, **parameters: Any) -> Any:
        """A command of Chromium's own protocol."""
        return self._ask("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def resize(self, width: int, height: int) -> None:
        self.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height,
                 deviceScaleFactor=1, mobile=False)

    def show_as(self, scheme: str) -> None:
        """As a user sees it who prefers "light" or "dark", and that nothing flies
        about: WebDriver does not click what moves."""
        self.cdp("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": scheme},
            {"name": "prefers-reduced-motion", "value": "reduce"}])

    def open(self, url: str, limit: float = 60) -> None:
        self._ask("POST", "/url", {"url": url}, limit)

    def reload(self) -> None:
        self._ask("POST", "/refresh", {})

    def run(self, script: str, *arguments: Any) -> Any:
        """The value of `return ...` in the page."""
        return self._ask("POST", "/execute/sync", {"script": script, "args": arguments})

    def run_later(self, script: str, *arguments: Any) -> Any:
        """What the script gives to its last argument, a function."""
        return self._ask("POST", "/execute/async", {"script": script, "args": arguments})

    def text(self, selector: str = "body") -> str:
        """What a person reads there; "" where there is none."""
        return self.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def wait_for(self, script: str, *arguments: Any, limit: float = 20) -> Any:
        """Until the script returns something that is true."""
        return eventually(lambda: self.run(script, *arguments), limit)

    def find(self, selector: str) -> str:
        return self._ask("POST", "/element", {"using": "css selector", "value": selector})[_ELEMENT]

    def click(self, selector: str) -> None:
        self._ask("POST", f"/element/{self.find(selector)}/click", {})

    def press(self, *keys: str) -> None:
        """Keys by name, or text, to what has the focus."""
        actions = []
        for key in keys:
            for letter in [KEYS[key]] if key in KEYS else key:
                actions += [{"type": "keyDown", "value": letter}, {"type": "keyUp", "value": letter}]
        self._ask("POST", "/actions", {"actions": [{"type": "key", "id": "keys", "actions": actions}]})

    def drag(self, selector: str, to: str) -> None:
        """By the mouse, in a few steps."""
        def at(where: str, duration: int) -> dict[str, Any]:
            return {"type": "pointerMove", "duration": duration, "x": 0, "y": 0,
                    "origin": {_ELEMENT: self.find(where)}}
        self._ask("POST", "/actions", {"actions": [{
            "type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"},
            "actions": [at(selector, 0), {"type": "pointerDown", "button": 0}, at(to, 200),
                        {"type": "pointerUp", "button": 0}]}]})

    def errors(self) -> list[str]:
        """What the page has complained of since the last call."""
        return [entry["message"] for entry in self._ask("POST", "/se/log", {"type": "browser"})
                if entry["level"] == "SEVERE"]

    def picture(self, path: Path) -> None:
        path.write_bytes(base64.b64decode(self._ask("GET", "/screenshot")))


def eventually(look: Callable[[], Any], limit: float = 20) -> Any:
    """What `look` gives once that is true; fails when `limit` seconds have passed."""
    end = time.monotonic() + limit
    while not (found := look()):
        if time.monotonic() > end:
            raise TimeoutError("waited in vain for " + str(look))
        time.sleep(0.05)
    return found
