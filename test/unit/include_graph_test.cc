// Holds the directory graph of the architecture: reads every #include line
// under src/ and bin/ and fails on an edge that is not in the list below.
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>

#include <catch2/catch.hpp>

namespace {

using Edges = std::map<std::string, std::set<std::string>>;

// What each directory may include, besides itself.
const Edges kAllowed = {
    {"base", {}},
    {"process", {"base"}},
    {"proto", {"base"}},
    {"fs", {"base", "process", "proto"}},
    {"supervisor", {"base", "process", "balancer"}},
    {"waits", {"base", "process", "supervisor"}},
    {"memory", {"base", "process", "proto"}},
    {"migration", {"base", "process", "memory", "proto"}},
    {"stand_in",
     {"base", "process", "memory", "waits", "fs", "supervisor", "migration"}},
    {"home_calls",
     {"base", "process", "waits", "proto", "supervisor", "stand_in"}},
    {"files",
     {"base", "process", "proto", "fs", "supervisor", "migration", "stand_in"}},
    {"deputy",
     {"base", "process", "memory", "proto", "fs", "supervisor", "migration",
      "stand_in", "home_calls", "files", "waits"}},
    {"job",
     {"base", "process", "memory", "proto", "fs", "supervisor", "migration",
      "balancer", "checkpoint", "stand_in", "home_calls", "deputy", "libssi",
      "files", "waits", "call_tracer", "undo"}},
    {"call_tracer", {"base", "process", "supervisor", "waits", "stand_in"}},
    {"undo", {"base", "process", "fs", "checkpoint", "call_tracer"}},
    {"remote",
     {"base", "process", "memory", "waits", "proto", "fs", "supervisor",
      "migration", "files"}},
    {"balancer", {"base"}},
    {"libssi", {}},
    {"accounting", {"base"}},
    {"batch", {"base", "process", "proto", "balancer", "accounting"}},
    {"queue",
     {"base", "process", "accounting", "batch", "checkpoint", "fs", "node",
      "proto", "relay", "tasks", "up", "workers"}},
    {"compat", {"base"}},
    {"workers", {"base", "process", "proto"}},
    {"monitor", {"base", "proto"}},
    {"checkpoint", {"base", "process", "memory", "waits", "fs"}},
    {"web", {"base", "proto", "workers"}},
    {"restart", {"base", "process", "fs", "job", "checkpoint", "undo"}},
    {"relay",
     {"base", "process", "memory", "proto", "fs", "migration", "deputy", "job",
      "remote", "checkpoint", "undo", "call_tracer", "files", "stand_in",
      "restart"}},
    {"tasks",
     {"base", "process", "proto", "fs", "migration", "balancer", "batch", "job",
      "checkpoint", "undo", "relay", "workers", "call_tracer", "restart",
      "accounting"}},
    {"node",
     {"base", "process", "memory", "proto", "fs", "supervisor", "migration",
      "job", "remote", "balancer", "checkpoint", "web", "stand_in", "files",
      "workers"}},
    {"wide", {"base", "proto", "balancer", "batch", "tasks"}},
    {"up", {"base", "process", "balancer", "proto", "node", "workers"}},
    {"site", {"base", "fs", "proto", "node", "tasks", "up", "workers"}},
    {"mfs", {"base", "proto", "node"}},
    {"bin", {"base",      "process", "proto",      "fs",       "supervisor",
             "migration", "job",     "remote",     "balancer", "batch",
             "compat",    "monitor", "checkpoint", "web",      "node",
             "relay",     "up",      "mfs",        "libssi",   "stand_in",
             "tasks",     "workers", "wide",       "site",     "accounting",
             "queue"}},
};

// The directory named in `#include "directory/file.h"`, or "".
std::string DirectoryOf(const std::string& line) {
  const std::string start = "#include \"";
  auto at = line.find(start);
  if (at != 0) {
    return "";
  }
  auto slash = line.find('/', start.size());
  return slash == std::string::npos
             ? ""
             : line.substr(start.size(), slash - start.size());
}

Edges ReadEdges(const std::filesystem::path& root) {
  Edges edges;
  for (const char* top : {"src", "bin"}) {
    for (const auto& entry :
         std::filesystem::recursive_directory_iterator(root / top)) {
      auto extension = entry.path().extension();
      if (extension != ".cc" && extension != ".h") {
        continue;
      }
      auto relative = std::filesystem::relative(entry.path(), root);
      std::string from = top == std::string("bin")
                             ? "bin"
                             : std::next(relative.begin())->string();
      std::ifstream file(entry.path());
      for (std::string line; std::getline(file, line);) {
        std::string to = DirectoryOf(line);
        if (!to.empty() && to != from) {
          edges[from].insert(to);
        }
      }
    }
  }
  return edges;
}

}  // namespace

TEST_CASE("the #include lines follow the directory graph", "[house]") {
  Edges edges = ReadEdges(SSI_SOURCE_DIR);
  REQUIRE(edges.size() > 1);  // it read something
  for (const auto& [from, targets] : edges) {
    REQUIRE(kAllowed.contains(from));
    for (const auto& to : targets) {
      INFO(from << " includes " << to);
      CHECK(kAllowed.at(from).contains(to));
    }
  }
}

TEST_CASE("the directory graph has no cycle", "[house]") {
  // Peels off directories whose targets are all gone; a cycle stays.
  Edges left = kAllowed;
  for (bool changed = true; changed;) {
    changed = false;
    for (auto it = left.begin(); it != left.end();) {
      bool free = true;
      for (const auto& to : it->second) {
        free = free && !left.contains(to);
      }
      changed = changed || free;
      it = free ? left.erase(it) : std::next(it);
    }
  }
  CHECK(left.empty());
}

TEST_CASE("only process/procfs builds the /proc path of a process", "[house]") {
  const std::filesystem::path src = std::string(SSI_SOURCE_DIR) + "/src";
  std::set<std::string> directories;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(src)) {
    std::ifstream file(entry.is_regular_file() ? entry.path() : "");
    for (std::string line; std::getline(file, line);) {
      if (line.contains("\"/proc/{")) {
        directories.insert(entry.path().parent_path().lexically_relative(src));
      }
    }
  }
  CHECK(directories == std::set<std::string>{"process/procfs"});
}
