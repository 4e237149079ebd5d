// Changes files by random calls, as the job and as its neighbour in the
// rollback test (test/cluster/rollback).
//
//   file_changes SEED OWNER LIMIT [nfs] [-OPERATION...]
//
// LIMIT is a symbolic link to the number of steps that may be taken. There the
// program waits, or exits if a full stop follows the number. Each step is
// traced on standard error, since a rollback would undo a marker file.
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <set>
#include <thread>

#include "state.h"

namespace file_changes {
namespace {

using Options = std::set<std::string>;

std::vector<Operation> WeightedOperations(const Options& options) {
  std::vector<Operation> weighted;
  for (const auto& table : {NameOperations(), ContentOperations()}) {
    for (const Operation& operation : table) {
      if (!options.contains("-" + std::string(operation.name))) {
        weighted.insert(weighted.end(), operation.weight, operation);
      }
    }
  }
  return weighted;
}

void RunInChild(State& s, const Operation& operation) {
  const pid_t child = fork();
  if (child == 0) {
    operation.run(s);
    (void)std::fprintf(stderr, "child%s\n", s.trace.c_str());
    _exit(static_cast<int>(s.Below(256)));
  }
  int status = 0;
  s.Observe("child", waitpid(child, &status, 0) < 0 ? -1 : status);
}

void TakeStep(State& s, const Operation& operation, const Options& options) {
  s.trace = " " + std::string(operation.name);
  const unsigned actor = s.Below(25);
  // BeforeRemoval() in a child cannot close the parent's files.
  const bool may_fork =
      !s.on_nfs || (operation.name != "unlink" && operation.name != "rename");
  if (actor == 0 && may_fork && !options.contains("-child")) {
    RunInChild(s, operation);
  } else if (actor == 1 && !options.contains("-thread")) {
    s.trace += " (thread)";
    std::thread(operation.run, std::ref(s)).join();
  } else {
    operation.run(s);
  }
}

// Returns false if the program is to exit instead.
bool AwaitPermission(const State& s, const char* link, int step) {
  for (;; usleep(s.on_nfs ? 200'000 : 2000)) {
    std::error_code error;
    const std::string limit = std::filesystem::read_symlink(link, error);
    if (!error && step <= std::stoi(limit)) {
      return true;
    }
    if (limit.ends_with('.')) {
      return false;
    }
  }
}

}  // namespace
}  // namespace file_changes

int main(int argc, char** argv) {
  if (argc < 4) {
    return 2;
  }
  const file_changes::Options options(argv + 4, argv + argc);
  file_changes::State s;
  s.owner = argv[2];
  const std::string name = s.owner + argv[1];
  s.random = std::hash<std::string>()(name);
  s.on_nfs = options.contains("nfs");
  prctl(PR_SET_NAME, name.c_str());
  const auto operations = file_changes::WeightedOperations(options);
  for (int step = 1; file_changes::AwaitPermission(s, argv[3], step); ++step) {
    file_changes::TakeStep(s, operations[s.Below(operations.size())], options);
    (void)std::fprintf(stderr, "step %d%s\n", step, s.trace.c_str());
  }
}
