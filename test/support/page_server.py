"""Serves the page of `ssictl web` with a cluster that does not exist.

The page asks by relative addresses and does not know who answers. By hand, to work
at the page: page_server.py [NODES PROCESSES]
"""

import json
import random
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

_PAGE = Path(__file__).resolve().parents[2] / "src/node/web/page"
_TYPES = {".html": "text/html", ".js": "text/javascript", ".css": "text/css",
          ".svg": "image/svg+xml"}
_PROGRAMS = ["simulate", "xz", "render-frames", "python3", "gcc", "sort", "blastn", "R"]


class Cluster:
    """Nodes n1, n2, ... whose processes compute; of these `moves` a second move."""

    def __init__(self, nodes: int, processes: int, moves: int = 5, seed: int = 1) -> None:
        self._random = random.Random(seed)
        self._names = [f"n{number + 1}" for number in range(nodes)]
        self._cpus = {name: self._random.choice([4, 8, 16]) for name in self._names}
        self._started = time.time()
        self._moves_each_step = min(moves, processes)
        self._moves: list[dict[str, Any]] = []
        self._processes = [self._start(2000 + 7 * number) for number in range(processes)]

    def _start(self, pid: int) -> dict[str, Any]:
        home = self._names[0] if self._random.random() < 0.3 else self._random.choice(self._names)
        where = home if self._random.random() < 0.4 else self._random.choice(self._names)
        return {"pid": pid, "command": self._random.choice(_PROGRAMS), "home": home,
                "where": where, "state": "home" if where == home else "away",
                "memory": str(self._random.randrange(1 << 20, 1 << 31)),
                "hops": self._random.randrange(4)}

    def step(self) -> None:
        """A second passes: all use the CPU a little differently, some move."""
        for process in self._processes:
            process["cpu"] = round(min(1.0, self._random.betavariate(5, 1)), 3)
        for process in self._random.sample(self._processes, self._moves_each_step):
            self._move(process, self._random.choice(self._names))

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        """Moves are made, everything else is only said to be done."""
        if "move" in request:
            move = request["move"]
            for process in self._processes:
                if process["pid"] == move["pid"]:
                    self._move(process, move["node"] or process["home"])
                    return {"move": {"outcome": "MOVED", "node": process["where"]}}
        return {}

    def _move(self, process: dict[str, Any], to: str) -> None:
        if to == process["where"]:
            return
        hop = {"from": process["where"], "to": to, "moved": True, "time": time.time(),
               "reason": "balance: 1.00 of a CPU there, 0.48 here",
               "frozen_ms": self._random.uniform(5, 40)}
        self._moves = [*self._moves[-99:], {
            "hop": hop, "pid": process["pid"], "command": process["command"],
            "home": process["home"], "number": str(len(self._moves) + 1)}]
        process.update(where=to, state="home" if to == process["home"] else "away",
                       hops=process["hops"] + 1)

    def _node(self, name: str) -> dict[str, Any]:
        here = [process for process in self._processes if process["where"] == name]
        guests = sum(process["home"] != name for process in here)
        return {"info": {"name": name, "address": "10.0.0.1:7421", "version": "0.1.0",
                         "kernel": "6.12.0", "cpus": list(range(self._cpus[name])),
                         "memory_total": str(64 << 30)},
                "load": {"load": len(here), "memory_free": str(self._random.randrange(20, 60) << 30),
                         "guests": guests, "runnable": sum(p.get("cpu", 0) for p in here),
                         "speed": 1.2},
                "state": "up"}

    def picture(self) -> dict[str, Any]:
        now = time.time()
        return {"time": now, "node": self._names[0], "nodes": [self._node(n) for n in self._names],
                "processes": self._processes, "moves": self._moves,
                "jobs": [{"job": "1", "pid": 1990, "command": "simulate --all", "home": "n1",
                          "processes": 12, "away": 7, "started_at": self._started - 4000,
                          "checkpoints": {"folder": "/saved", "newest": 6, "taken_at": now - 130}}],
                "batches": [{"pid": 1800, "name": "frames.jobs", "home": "n1", "lines": "400",
                             "all_known": True, "running": "16", "done": "131", "failed": "1"}]}

    def past(self) -> dict[str, Any]:
        return {"every": 5, "nodes": [
            {"node": name, "load": [self._random.randrange(20, 110) for _ in range(60)]}
            for name in self._names]}


class PageServer:
    """At `url`, for as long as the `with` block lasts; any link opens it."""

    def __init__(self, cluster: Cluster) -> None:
        lock = threading.Lock()

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                path = "index.html" if self.path == "/" else self.path[1:]
                if path == "api/picture":
                    with lock:
                        cluster.step()
                        self._give("application/json", json.dumps(cluster.picture()).encode())
                elif path == "api/past":
                    self._give("application/json", json.dumps(cluster.past()).encode())
                elif (_PAGE / path).is_file() and "/" not in path:
                    self._give(_TYPES[Path(path).suffix], (_PAGE / path).read_bytes())
                else:
                    self.send_error(404)

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                answer: dict[str, Any] = {"secret": "any"}
                if self.path == "/api/request":
                    with lock:
                        answer = cluster.answer(json.loads(body))
                self._give("application/json", json.dumps(answer).encode())

            def _give(self, kind: str, body: bytes) -> None:
                self.send_response(200)
                self.send_header("Content-Type", kind)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self._server.server_port}/#link"

    def __enter__(self) -> "PageServer":
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()


if __name__ == "__main__":
    # For who works at the page: it has what the files are now.
    import sys
    with PageServer(Cluster(*map(int, sys.argv[1:] or ["8", "40"]))) as server:
        print(server.url, flush=True)
        threading.Event().wait()
