"""The user in the story `jupyter`. `create` writes the notebook. Given its address instead, each
input line runs the cell with that number and prints its output; `close` leaves the page."""
import json
import pathlib
import sys
import tempfile

REPORT = "print(x, __import__('os').uname()[1])"
CELLS = [f"import random; x = random.random(); {REPORT}", REPORT]
IS_READY = """const kernel = window.jupyterapp?.shell.currentWidget?.sessionContext?.session?.kernel;
return kernel?.connectionStatus == 'connected' && kernel.status == 'idle'"""
RUN = """jupyterapp.commands.execute('notebook:clear-all-cell-outputs');
jupyterapp.shell.currentWidget.content.activeCellIndex = arguments[0];
jupyterapp.commands.execute('notebook:run-cell')"""
OUTPUT = "return document.querySelector('.jp-OutputArea-output')?.innerText"


def create() -> None:
    pathlib.Path("test.ipynb").write_text(json.dumps({
        "nbformat": 4, "nbformat_minor": 4,
        "metadata": {"kernelspec": {"name": "python3", "display_name": "Python 3"}},
        "cells": [{"cell_type": "code", "source": source, "metadata": {}, "outputs": [],
                   "execution_count": None} for source in CELLS]}))


def use(address: str) -> None:
    from browser import Browser  # type: ignore[import]

    with tempfile.TemporaryDirectory() as folder, Browser(pathlib.Path(folder)) as browser:
        while (line := sys.stdin.readline().strip()) not in ("quit", ""):
            browser.open("about:blank")
            if line != "close":
                # A pool may need a minute to notice that it can submit the next worker.
                browser.open(address, limit=200)
                browser.wait_for(IS_READY, limit=200)
                browser.run(RUN, int(line))
                print(browser.wait_for(OUTPUT, limit=100).strip(), flush=True)


if __name__ == "__main__":
    create() if sys.argv[1] == "create" else use(sys.argv[1])
