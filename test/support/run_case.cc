// run_case COMMAND...: runs one test case, and fails it if it leaves a process
// or a file behind. ctest starts every case through this program.
//
// The case gets an empty directory as HOME and TMPDIR. This process is a child
// subreaper (PR_SET_CHILD_SUBREAPER), so every daemon that the case starts
// remains its descendant: it can be found here, and ctest kills it on a
// timeout. The directory of a case that failed is kept for inspection.
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr int kSkipped = 77;  // SKIP_RETURN_CODE in test/CMakeLists.txt

// How long the processes of a case may take to exit after the case itself.
std::chrono::seconds GracePeriod() {
  const char* given = std::getenv("SSI_TEST_GRACE");
  return given == nullptr ? 30s : std::chrono::seconds(std::stoi(given));
}

void UseAsHome(const std::string& directory) {
  // CRIU stays in the cache of the real home directory.
  if (const char* home = std::getenv("HOME")) {
    ::setenv("XDG_CACHE_HOME", (std::string(home) + "/.cache").c_str(), 0);
  }
  ::setenv("HOME", directory.c_str(), 1);
  ::setenv("TMPDIR", directory.c_str(), 1);
}

// Returns the exit status as a shell would. Reaps orphans meanwhile, as init
// does.
int Run(char** command) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::execvp(command[0], command);
  }
  if (child <= 0) {
    std::perror(command[0]);
    ::_exit(127);
  }
  int status = 0;
  while (::wait(&status) != child) {
  }
  if (WIFSIGNALED(status)) {
    std::cerr << "FAILED: killed by signal " << WTERMSIG(status) << "\n";
    return 128 + WTERMSIG(status);
  }
  return WEXITSTATUS(status);
}

// Reaps children until none is left; false if some remain after `limit`.
bool AwaitChildren(std::chrono::milliseconds limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (pid_t reaped = 0; reaped >= 0;
       reaped = ::waitpid(-1, nullptr, WNOHANG | __WALL)) {
    if (reaped == 0) {
      if (std::chrono::steady_clock::now() > deadline) {
        return false;
      }
      std::this_thread::sleep_for(1ms);
    }
  }
  return true;
}

std::vector<pid_t> Children() {
  std::ifstream list("/proc/thread-self/children");
  std::vector<pid_t> children;
  for (pid_t child = 0; list >> child;) {
    children.push_back(child);
  }
  return children;
}

std::string CommandLineOf(pid_t pid) {
  std::string line;
  std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/cmdline"),
               line);
  std::ranges::replace(line, '\0', ' ');
  return line;
}

// Each round kills one generation, whose children then become ours. The rounds
// are limited because a process in an uninterruptible sleep never exits.
void KillDescendants() {
  constexpr int kMaxRounds = 100;
  int round = 0;
  do {
    for (pid_t child : Children()) {
      ::kill(child, SIGKILL);
    }
  } while (!AwaitChildren(100ms) && ++round < kMaxRounds);
}

bool ReportLeftoverProcesses() {
  if (AwaitChildren(GracePeriod())) {
    return false;
  }
  for (pid_t child : Children()) {
    std::cerr << "FAILED: the case left a process: " << CommandLineOf(child)
              << "\n";
  }
  KillDescendants();
  return true;
}

// Every batch leaves these on purpose, for `ssictl status`. Their parents go
// only if they are empty.
void RemoveBatchRecords(const fs::path& home) {
  std::error_code error;
  fs::path path = home / ".local/state/ssi/batches";
  if (fs::remove_all(path, error) == 0) {
    return;
  }
  do {
    path = path.parent_path();
  } while (path != home && fs::remove(path, error));
}

bool ReportLeftoverFiles(const fs::path& directory) {
  RemoveBatchRecords(directory);
  bool found = false;
  for (const auto& entry : fs::directory_iterator(directory)) {
    std::cerr << "FAILED: the case left a file: " << entry.path() << "\n";
    found = true;
  }
  return found;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::cerr << "usage: run_case COMMAND...\n";
    return 2;
  }
  // The name is short because the paths of sockets below it have a limit.
  std::string directory = fs::temp_directory_path() / "cXXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    std::perror(directory.c_str());
    return 2;
  }
  UseAsHome(directory);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const int status = Run(argv + 1);
  const bool left_processes = ReportLeftoverProcesses();
  const bool failed = status != 0 && status != kSkipped;
  const bool left_files = !failed && ReportLeftoverFiles(directory);
  ::rmdir(directory.c_str());
  return !failed && (left_processes || left_files) ? 1 : status;
}
