// Holds the directory graph of the architecture: reads every #include line
// under src/ and bin/ and fails on an edge that is not in the list below.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

namespace {

using Edges = std::map<std::string, std::set<std::string>>;

// The directories of src/, lowest first. Each includes only those of lower
// layers. libssi stands apart.
const std::vector<std::set<std::string>> kLayers = {
    {"base", "libssi"},
    {"process", "proto", "balancer"},
    {"supervisor", "migration", "slurm"},
    {"fs"},
    {"deputy", "remote", "checkpoint"},
    {"job"},
    {"node"},
    {"tasks"},
};

// What each library may include, besides itself. A library is a directory with
// a row here, and its subdirectories that have none.
const Edges kAllowed = {
    {"base", {}},
    {"libssi", {}},
    {"process", {"base"}},
    {"proto", {"base"}},
    {"balancer", {"base"}},
    {"supervisor", {"balancer", "base", "process"}},
    {"supervisor/tracer",
     {"base", "process", "supervisor", "supervisor/waits"}},
    {"supervisor/waits", {"base", "process", "supervisor"}},
    {"migration", {"base", "migration/memory", "process", "proto"}},
    {"migration/memory", {"base", "process", "proto"}},
    {"slurm", {"base"}},
    {"slurm/jobs", {"base", "slurm", "slurm/workers"}},
    {"slurm/workers", {"base", "process", "proto", "slurm"}},
    {"fs",
     {"base", "fs/shared", "migration", "process", "proto", "supervisor"}},
    {"fs/mount", {"base", "fs/shared", "process", "proto"}},
    {"fs/shared", {"base", "process"}},
    {"deputy",
     {"base", "deputy/calls", "deputy/stand_in", "fs", "fs/shared", "migration",
      "migration/memory", "process", "proto", "supervisor",
      "supervisor/waits"}},
    {"deputy/calls",
     {"base", "deputy/stand_in", "fs", "process", "proto", "supervisor",
      "supervisor/waits"}},
    {"deputy/stand_in",
     {"base", "fs", "fs/shared", "migration", "migration/memory", "process",
      "supervisor", "supervisor/waits"}},
    {"remote",
     {"base", "fs", "fs/shared", "migration", "migration/memory", "process",
      "proto", "supervisor", "supervisor/waits"}},
    {"checkpoint",
     {"base", "fs/shared", "migration/memory", "process", "supervisor/tracer",
      "supervisor/waits"}},
    {"checkpoint/restart",
     {"base", "checkpoint", "checkpoint/undo", "fs/shared", "process"}},
    {"checkpoint/undo",
     {"base", "checkpoint", "fs/shared", "process", "supervisor/tracer"}},
    {"job",
     {"balancer", "base", "checkpoint", "checkpoint/undo", "deputy",
      "deputy/calls", "deputy/stand_in", "fs", "fs/shared", "libssi",
      "migration", "process", "proto", "supervisor", "supervisor/tracer",
      "supervisor/waits"}},
    {"job/relay",
     {"base", "checkpoint", "checkpoint/restart", "checkpoint/undo", "deputy",
      "fs", "fs/shared", "job", "migration", "migration/memory", "process",
      "proto", "remote", "supervisor/tracer"}},
    {"job/wide", {"balancer", "base", "proto", "slurm/workers"}},
    {"node",
     {"balancer", "base", "checkpoint", "deputy/stand_in", "fs", "fs/shared",
      "job", "migration", "migration/memory", "node/web", "process", "proto",
      "remote", "slurm/workers", "supervisor"}},
    {"node/monitor", {"base", "proto"}},
    {"node/up",
     {"balancer", "base", "node", "process", "proto", "slurm/workers"}},
    {"node/web", {"base", "proto", "slurm/workers"}},
    {"tasks",
     {"balancer", "base", "checkpoint", "checkpoint/restart", "checkpoint/undo",
      "fs/shared", "job", "migration", "process", "proto", "slurm",
      "slurm/workers", "supervisor/tracer", "tasks/accounting", "tasks/batch"}},
    {"tasks/accounting", {"base"}},
    {"tasks/batch",
     {"balancer", "base", "process", "proto", "tasks/accounting"}},
    {"tasks/submitted",
     {"base", "checkpoint", "checkpoint/restart", "checkpoint/undo",
      "fs/shared", "node", "node/up", "process", "proto", "slurm", "slurm/jobs",
      "slurm/workers", "tasks", "tasks/accounting", "tasks/batch"}},
    {"tasks/site",
     {"base", "fs/shared", "node", "node/up", "proto", "slurm/workers",
      "tasks"}},
    {"bin",
     {"balancer",
      "base",
      "checkpoint",
      "deputy/stand_in",
      "fs/mount",
      "fs/shared",
      "job",
      "job/relay",
      "job/wide",
      "libssi",
      "node",
      "node/monitor",
      "node/up",
      "node/web",
      "process",
      "proto",
      "remote",
      "slurm",
      "slurm/workers",
      "tasks",
      "tasks/accounting",
      "tasks/batch",
      "tasks/submitted",
      "tasks/site"}},
};

// `path` is relative to src/. Returns "" if it is in no library.
std::string LibraryOf(std::filesystem::path path) {
  while (!path.empty() && !kAllowed.contains(path)) {
    path = path.parent_path();
  }
  return path;
}

// The file named in `#include "directory/file.h"`, or "".
std::string IncludedBy(const std::string& line) {
  const std::string start = "#include \"";
  return line.starts_with(start) && line.contains('/')
             ? line.substr(start.size(),
                           line.find('"', start.size()) - start.size())
             : "";
}

Edges ReadEdges(const std::filesystem::path& root) {
  Edges edges;
  for (const std::string top : {"src", "bin"}) {
    for (const auto& entry :
         std::filesystem::recursive_directory_iterator(root / top)) {
      auto extension = entry.path().extension();
      if (extension != ".cc" && extension != ".h") {
        continue;
      }
      const std::string from =
          top == "bin" ? top
                       : LibraryOf(entry.path().lexically_relative(root / top));
      auto& targets = edges[from];
      std::ifstream file(entry.path());
      for (std::string line; std::getline(file, line);) {
        const std::string to = LibraryOf(IncludedBy(line));
        if (!to.empty() && to != from) {
          targets.insert(to);
        }
      }
    }
  }
  return edges;
}

std::string TopOf(const std::string& library) {
  return library.substr(0, library.find('/'));
}

// bin/ is above all layers.
std::ptrdiff_t LayerOf(const std::string& library) {
  return std::ranges::find_if(kLayers,
                              [&](const auto& layer) {
                                return layer.contains(TopOf(library));
                              }) -
         kLayers.begin();
}

}  // namespace

TEST_CASE("the #include lines follow the directory graph", "[house]") {
  Edges edges = ReadEdges(SSI_SOURCE_DIR);
  REQUIRE(edges.size() == kAllowed.size());
  for (const auto& [from, targets] : edges) {
    REQUIRE(kAllowed.contains(from));
    for (const auto& to : targets) {
      INFO(from << " includes " << to);
      CHECK(kAllowed.at(from).contains(to));
    }
  }
}

TEST_CASE("a directory includes only those of lower layers", "[house]") {
  for (const auto& [from, targets] : kAllowed) {
    INFO(from);
    CHECK((from == "bin" || LayerOf(from) < std::ssize(kLayers)));
    for (const auto& to : targets) {
      INFO("includes " << to);
      CHECK((TopOf(from) == TopOf(to) || LayerOf(to) < LayerOf(from)));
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
