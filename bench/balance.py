"""Jobs of many processes that the balancer spreads over two nodes."""
import sys

from harness import Bench, Cluster, Command

TASKS = ((48, 0.5), (120, 0.1))  # how many, and their CPU seconds
POOL = """
import multiprocessing
def work(count): return sum(range(count))
with multiprocessing.Pool(4) as pool:
    pool.map(work, [5_000_000] * 120, 1)
"""
SOURCES = 8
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


def jobs(bench: Bench, cluster: Cluster) -> dict[str, Command]:
    (cluster.work / "Makefile").write_text(MAKEFILE)
    for number in range(SOURCES):
        (cluster.work / f"source{number}.cc").write_text(SOURCE.format(number))
    spin = bench.guest("spin")
    piece = cluster.json([spin, 1000], bench.home_cpu)["piece_us"] / 1e6
    found: dict[str, Command] = {
        f"`xargs -P4`, {count} tasks of {each:g} s":
        ["sh", "-c", f"yes {round(each / piece)} | head -n {count} | xargs -P4 -n1 {spin}"]
        for count, each in TASKS}
    found[f"`make -j4`, {SOURCES} C++ files"] = ["make", "-B", "-j4"]
    found["Python's `Pool(4)`, 120 sums"] = [sys.executable, "-c", POOL]
    return found


def measure(bench: Bench) -> None:
    with bench.cluster(*bench.one_cpu_each) as cluster:
        for what, job in jobs(bench, cluster).items():
            bench.compare(what, lambda: cluster.seconds(["ssirun", *job]), "s",
                          "one node", lambda: cluster.seconds(job, bench.home_cpu),
                          rounds=bench.long_rounds)
