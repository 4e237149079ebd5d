"""Counts on real NFS and Linux 6.1, in two machines of scripts/vms."""
import json
import os
import pathlib
import re
import shutil
import subprocess

from harness import Bench, Row
from setting import calls_at_home

ROOT = pathlib.Path(__file__).resolve().parent.parent
PREPARE = """
cluster_up b
mkdir /tmp/shared
head -c 15000000 /dev/zero | base64 -w 999 >in
"""
READ = """
lines=$(ssirun --on b --stats /tmp/stats %s mawk 'END { print NR }' in </dev/null)
same "$lines" "$(wc -l <in)"
cat /tmp/stats
"""
MEBIBYTES = 256
MIGRATE = f"""
start job ssirun python3 -c '
import os, time
memory = bytearray(b"x") * ({MEBIBYTES} << 20)
print(os.getpid(), flush=True)
while True:
    memory[::409600] = os.urandom(len(memory[::409600]))
    time.sleep(0.02)'
await '[[ -s job.out ]]'
ssictl migrate "$(<job.out)" b
ssictl why "$(<job.out)"
"""


def measure(bench: Bench) -> None:
    if os.geteuid() != 0 or not shutil.which("qemu-system-x86_64") or not bench.criu():
        bench.skip("real NFS and Linux 6.1", "root, QEMU and CRIU")
        return
    env = dict(os.environ, VMS_NAME=str(os.getpid()), SSI_BUILD=str(bench.build))

    def vms(*words: str, script: str = "") -> str:
        return subprocess.check_output([str(ROOT / "scripts/vms"), *words], env=env,
                                       input=script, text=True, timeout=1200)

    def at_home(script: str) -> str:
        return vms("on", "a", 'bash -c "$(cat)"',
                   script=(ROOT / "test/vms/in-machine").read_text() + script)

    try:
        vms("up", "a,kernel=6.1,append=transparent_hugepage=always", "b,kernel=6.1")
        vms("nfs", "b")
        at_home(PREPARE)
        cached, plain = (calls_at_home(json.loads(at_home(READ % options))) for options in
                         ("--dfsa /tmp/shared --checkpoint saved", "--no-readahead"))
        bench.add(Row("mawk reads 20 MB from NFS: calls at home", cached, "",
                      "all forwarded", plain, max_value=100))
        [frozen] = re.findall(r"([0-9.]+) MiB of it while frozen", at_home(MIGRATE))
        bench.add(Row("1 % of the pages keep changing: sent while frozen", float(frozen),
                      "MiB", "all memory", MEBIBYTES, 0.1))
    finally:
        vms("down")
