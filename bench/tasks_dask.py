"""The dask side of tasks.py.

  tasks_dask.py client ADDRESS    starts a scheduler, and runs each task file
                                  that standard input names; output goes to ~/out
  tasks_dask.py worker ADDRESS OWN-IP THREADS
"""
import asyncio
import functools
import importlib
import pathlib
import subprocess
import sys

distributed = importlib.import_module("distributed")


async def run_client(host: str, port: str) -> None:
    run = functools.partial(subprocess.check_output, shell=True,
                            executable="bash")
    async with distributed.Scheduler(
            host=host, port=int(port), dashboard=False,
            dashboard_address=f"{host}:0") as scheduler, distributed.Client(
            scheduler.address, asynchronous=True) as client:
        await client.wait_for_workers(2, timeout=60)
        while name := (await asyncio.to_thread(sys.stdin.readline)).strip():
            lines = pathlib.Path(name).read_text(encoding="utf-8").splitlines()
            outputs = await client.gather(client.map(run, lines, pure=False))
            (pathlib.Path.home() / "out").write_bytes(b"".join(outputs))
            print(0, flush=True)


async def run_worker(address: str, host: str, threads: str) -> None:
    async with distributed.Worker(address, host=host, nthreads=int(threads),
                                  dashboard_address=f"{host}:0") as worker:
        await worker.finished()


def main() -> None:
    host, port = sys.argv[2].split(":")
    # By default dask finds its own address by the route to a public one.
    distributed.utils.get_ip.__defaults__ = (host, int(port))
    asyncio.run(run_client(host, port) if sys.argv[1] == "client"
                else run_worker(*sys.argv[2:]))


if __name__ == "__main__":
    main()
