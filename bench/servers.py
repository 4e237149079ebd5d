"""Servers that compute on n2, asked from home by a client outside the job that
waits for each answer: microseconds a request, against what its forwarded calls
must cost."""
import json
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import time

REQUESTS = 3000
NGINX = """daemon off; master_process off; pid pid; error_log stderr;
events { worker_connections 64; }
http { access_log off; client_body_temp_path t1; proxy_temp_path t2;
fastcgi_temp_path t3; uwsgi_temp_path t4; scgi_temp_path t5;
keepalive_requests 1000000;
server { listen unix:%s/socket; root %s; } }
"""
NODE = """require('http').createServer((request, response) =>
  response.end('hello\\n')).listen('socket');
"""
HTTP = b"GET /page HTTP/1.1\r\nHost: x\r\n\r\n"

# Command, request. The answers to it all have the same length.
SERVERS = {
    "redis": (["redis-server", "--port", "0", "--unixsocket", "socket",
               "--save", ""], b"GET page\r\n"),
    "memcached": (["memcached", "-s", "socket", "-U", "0", "-u", "root",
                   "-t", "1"], b"get page\r\n"),
    "nginx": (["nginx", "-p", ".", "-c", "conf"], HTTP),
    "node.js": (["node", "server.js"], HTTP),
}


def connect(path, process):
    end = time.monotonic() + 60
    while time.monotonic() < end and process.poll() is None:
        client = socket.socket(socket.AF_UNIX)
        try:
            client.connect(str(path))
            return client
        except OSError:
            client.close()
            time.sleep(0.02)
    sys.exit(f"bench/run: nobody listens at {path}")


def ask(client, request, count):
    """Seconds for `count` requests, each with the same answer."""
    def answer(size):
        said = b""
        while len(said) < size:
            more = client.recv(65536)
            if not more:
                sys.exit("bench/run: a server closed the connection")
            said += more
        return said

    client.sendall(request)
    time.sleep(0.2)  # all of the first
    size = len(answer(1))
    begin = time.monotonic()
    for _ in range(count):
        client.sendall(request)
        answer(size)
    return time.monotonic() - begin


def run_once(bench, name, count):
    """Seconds, and calls executed at home."""
    command, request = SERVERS[name]
    folder = pathlib.Path(bench.folder) / f"{name}-{count}"
    folder.mkdir()
    (folder / "conf").write_text(NGINX % (folder, folder))
    (folder / "server.js").write_text(NODE)
    (folder / "page").write_text("hello\n")
    stats = folder / "stats"
    process = subprocess.Popen(
        [str(w) for w in bench.ssirun("--on", "n2", "--stats", stats,
                                      *command)],
        cwd=folder, env=bench.env, stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        with connect(folder / "socket", process) as client:
            seconds = ask(client, request, count)
    finally:
        process.send_signal(signal.SIGTERM)
        process.wait(timeout=60)
    found = json.loads(stats.read_text())
    bench.check_away(found)
    shutil.rmtree(folder)
    return seconds, sum(int(call["count"]) for p in found["processes"]
                        for call in p["home_calls"])


def measure(bench):
    if "floor tls write64" not in bench.samples:
        floors = [bench.guest("floors"), "calls", bench.home_cpu,
                  bench.away_cpu, 2000]
        for _ in range(3):
            bench.take_floors(bench.json(floors))
    floor = sum(bench.median(f"floor {step} write64")
                for step in ("tls", "notification", "agent"))
    for name, (command, _) in SERVERS.items():
        if shutil.which(command[0]) is None:
            bench.note(f"{command[0]} is not installed: not measured")
            continue
        _, at_start = run_once(bench, name, 0)
        seconds, calls = run_once(bench, name, REQUESTS)
        each = (calls - at_start) / REQUESTS
        reference = each * floor
        bench.row(f"{name} away, a request", seconds / REQUESTS * 1e6,
                  reference, "us", "-", None,
                  f"{each:.1f} calls x {floor:.0f} us")
