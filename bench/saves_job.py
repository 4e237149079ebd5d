"""A job for saves.py: KIND MEGABYTES PROCESSES DIRECTORY.

Each process fills its memory, and creates ready-N in the directory. Once `go` is there, it
creates computes-N. Once `check` is there, it creates right-N if its memory is unchanged.
"""
import importlib
import os
import pathlib
import random
import signal
import sys
import time
import zlib
from collections.abc import Callable
from typing import Any

BLOCK = 1 << 20


def doubles(megabytes: int) -> list[Any]:
    import numpy
    return [numpy.random.default_rng().random(megabytes * BLOCK // 8)]


def text(megabytes: int) -> list[Any]:
    """Lines of the standard library, in random order."""
    sources = sorted(pathlib.Path(os.__file__).parent.glob("*.py"))
    lines = [line for path in sources for line in path.read_bytes().splitlines(keepends=True)]
    sample = b"".join(random.choices(lines, k=megabytes * 64 + 100_000))
    # An odd step, so that no two pages are equal.
    return [b"".join(sample[i * 401:i * 401 + BLOCK] for i in range(megabytes))]


def zeros(megabytes: int) -> list[Any]:
    return [bytearray(megabytes * BLOCK)]


def pytorch(megabytes: int) -> list[Any]:
    """Weights, gradients and Adam's two moments, after a step."""
    torch = importlib.import_module("torch")
    torch.set_num_threads(1)
    model = torch.nn.Sequential(*(torch.nn.Linear(1024, 1024) for _ in range(megabytes // 16)))
    optimizer = torch.optim.Adam(model.parameters())
    model(torch.randn(8, 1024)).square().sum().backward()
    optimizer.step()
    tensors = [tensor for weights in model.parameters()
               for tensor in (weights, weights.grad, *optimizer.state[weights].values())]
    return [tensor.detach().numpy() for tensor in tensors]


KINDS: dict[str, Callable[[int], list[Any]]] = {
    "doubles": doubles, "text": text, "zeros": zeros, "PyTorch": pytorch}


def fork_children(count: int) -> int:
    """Returns the caller's number, which is 0 for the parent. SIGTERM to that ends all."""
    children: list[int] = []
    for number in range(1, count + 1):
        if (pid := os.fork()) == 0:
            return number
        children.append(pid)

    def end_all(*_: object) -> None:
        for child in (*children, os.getpid()):
            os.kill(child, signal.SIGKILL)

    signal.signal(signal.SIGTERM, end_all)
    return 0


def main() -> None:
    kind, megabytes, processes = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    directory = pathlib.Path(sys.argv[4])
    number = fork_children(processes - 1)
    data = KINDS[kind](megabytes // processes)
    checksums = list(map(zlib.adler32, data))
    (directory / f"ready-{number}").touch()
    while not (directory / "go").exists():
        time.sleep(0.002 * processes)
    (directory / f"computes-{number}").touch()
    while not (directory / "check").exists():
        time.sleep(0.05)
    if checksums == list(map(zlib.adler32, data)):
        (directory / f"right-{number}").touch()
    for _ in range(processes - 1 if number == 0 else 0):
        os.wait()


if __name__ == "__main__":
    main()
