#include "cluster/balance/loops.h"

#include <algorithm>
#include <sstream>

namespace ssi::test {

std::string Loop(long rounds) {
  return "mawk 'BEGIN {for (i = 0; i < " + std::to_string(rounds) +
         "; i++) s = (s * 31 + i) % 1000003; print s}'";
}

Spawn TwoLoops(const Cluster& cluster, long rounds,
               std::vector<std::string> before) {
  Spawn spawn = cluster.Ours(std::move(before));
  spawn.command.insert(spawn.command.end(),
                       {"sh", "-c",
                        Loop(rounds) + " >a & a=$!; " + Loop(rounds + 1) +
                            " >b & trap \"kill $a $!\" TERM; wait"});
  return spawn;
}

std::vector<std::string> Ssirun(const std::string& stats) {
  std::vector<std::string> words = {std::string(SSI_BIN_DIR) + "/ssirun"};
  if (!stats.empty()) {
    words.insert(words.end(), {"--stats", stats, "--"});
  }
  return words;
}

std::vector<Line> Loops(const Cluster& cluster) {
  std::istringstream list(cluster.Ssictl({"ps"}).out);
  std::vector<Line> loops;
  for (std::string text; std::getline(list, text);) {
    std::istringstream words(text);
    Line line;
    std::string home;
    std::string state;
    words >> line.pid >> home >> line.where >> state >> line.hops;
    if (text.find("mawk BEGIN") != std::string::npos && state != "guest") {
      loops.push_back(line);
    }
  }
  return loops;
}

std::string OneAway(const Cluster& cluster) {
  auto loops = Loops(cluster);
  std::erase_if(loops, [](const Line& line) { return line.where == "n1"; });
  return loops.size() == 1 ? loops[0].pid : "";
}

int HopsTo(const Cluster& cluster, const std::string& stats,
           const std::string& node) {
  std::string text = ReadAllOf(cluster.directory() + "/" + stats);
  std::string hop = R"("to": ")" + node + '"';
  int hops = 0;
  for (auto at = text.find(hop); at != std::string::npos;
       at = text.find(hop, at + 1)) {
    ++hops;
  }
  return hops;
}

}  // namespace ssi::test
