"""Jobs of many short programs on two nodes of one CPU each, against the same on
one of them: children begin where there is room."""
import os
import subprocess
import time

# Each program's CPU time in seconds, and how many there are.
PROGRAMS = ((0.5, 200), (0.1, 200), (0.07, 200))
SOURCES = 24
# Some seconds of g++ each.
SOURCE = """
#include <algorithm>
#include <functional>
#include <iostream>
#include <map>
#include <regex>
#include <string>
#include <unordered_map>
#include <vector>
int Find{0}(const std::string& text) {{
  std::map<std::string, std::vector<int>> found;
  std::regex word("[a-z]+{0}");
  for (std::sregex_iterator at(text.begin(), text.end(), word), end; at != end;
       ++at)
    found[at->str()].push_back(static_cast<int>(at->position()));
  std::unordered_map<int, std::function<int(int)>> calls;
  calls[{0}] = [&found](int i) {{ return i + int(found.size()); }};
  return calls[{0}]({0});
}}
"""
MAKEFILE = """
objects := $(patsubst %.cc,%.o,$(wildcard *.cc))
all: $(objects)
%.o: %.cc
\t$(CXX) -O1 -std=c++17 -c -o $@ $<
"""


def write_project(folder):
    folder.mkdir()
    (folder / "Makefile").write_text(MAKEFILE)
    for number in range(SOURCES):
        (folder / f"source{number}.cc").write_text(SOURCE.format(number))


def seconds(words, env, cpus, folder=None):
    begin = time.monotonic()
    subprocess.run([str(word) for word in words], env=env, check=True,
                   cwd=folder, stdin=subprocess.DEVNULL,
                   stdout=subprocess.DEVNULL,
                   preexec_fn=lambda: os.sched_setaffinity(0, cpus))
    return time.monotonic() - begin


def measure(bench):
    env = dict(bench.env, SSI_RUNTIME_DIR=str(bench.folder / "short"))
    env.pop("MAKEFLAGS", None)
    (bench.folder / "short").mkdir(mode=0o700)
    project = bench.folder / "short" / "project"  # n2 sees that, too
    write_project(project)
    spin = bench.guest("spin")
    piece = bench.json([spin, 1000], bench.home_cpu)["piece_us"] / 1e6
    # Of rounds. A job of seconds meets one of the machine's moods, not all.
    few, fewest = min(3, bench.args.rounds), max(1, bench.args.rounds // 5)
    jobs = {}
    for each, count in PROGRAMS:
        script = f"yes {round(each / piece)} | head -n {count} | " \
                 f"xargs -P4 -n1 {spin}"
        jobs[f"xargs -P4, {count} of {each:g} s"] = (
            ["sh", "-c", script], [], few if each < 0.5 else fewest)
    jobs[f"make -j4, {SOURCES} files"] = (
        ["make", "-B", "-j4"], [], fewest)
    jobs[f"make -j4, {SOURCES} shared files"] = (
        ["make", "-B", "-j4"], ["--dfsa", project], fewest)
    ssictl = str(bench.bin / "ssictl")
    subprocess.run([ssictl, "local", "up", "-n", "2", *bench.separate],
                   env=env, check=True, stdout=subprocess.DEVNULL)
    try:
        for what, (job, options, rounds) in jobs.items():
            for way, found in bench.in_turns({
                    "one": lambda: seconds(job, env, {bench.home_cpu},
                                           project),
                    "nodes": lambda: seconds(
                        bench.ssirun(*options, *job), env,
                        {bench.home_cpu, bench.away_cpu}, project)},
                    rounds):
                bench.sample(f"{what}: {way}", found)
            one = bench.median(f"{what}: one")
            bench.row(f"{what}, two nodes", bench.median(f"{what}: nodes"),
                      one, "s", "-", None, "one node")
    finally:
        subprocess.run([ssictl, "local", "down"], env=env,
                       stdout=subprocess.DEVNULL)
