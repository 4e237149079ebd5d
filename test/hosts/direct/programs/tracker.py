"""tracker.py PORT_FILE: remembers finished samples, as a tracking server does.

Each connection has one request. `done NAME` adds a name, and `has NAME` asks for one.
"""

import socketserver
import sys
from pathlib import Path

finished: set[str] = set()


class Request(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        verb, _, name = self.rfile.readline().decode().strip().partition(" ")
        if verb == "done":
            finished.add(name)
        self.wfile.write(b"yes\n" if name in finished else b"no\n")


socketserver.ThreadingTCPServer.request_queue_size = 200
with socketserver.ThreadingTCPServer(("", 0), Request) as server:
    Path(sys.argv[1]).write_text(f"{server.server_address[1]}\n")
    server.serve_forever()
