#include "blocked_process.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <sstream>
#include <utility>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"

namespace ssi::test {

using namespace std::chrono_literals;

namespace {
const std::string kGuest = std::string(SSI_GUEST_DIR) + "/interrupted_calls";

// The call in which a process sleeps; -1 where it does not.
int SleepsIn(pid_t pid) {
  std::string in = ReadAllOf("/proc/" + std::to_string(pid) + "/syscall");
  int number = -1;
  (void)std::from_chars(in.data(), in.data() + in.size(), number);
  return StateOf(pid) == 'S' ? number : -1;
}

// Home's process shows the others, wherever they were made.
bool IsMadeAway(int number) {
  return number == SYS_nanosleep || number == SYS_clock_nanosleep ||
         number == SYS_futex;
}
}  // namespace

BlockedProcess::BlockedProcess(const std::string& directory,
                               const std::string& call,
                               const std::vector<std::string>& how,
                               const Cluster* cluster, const std::string& fault)
    : call_(call), directory_(directory + "/" + call) {
  REQUIRE(::mkdir(directory_.c_str(), 0700) == 0);
  REQUIRE(::mkfifo((directory_ + "/fifo").c_str(), 0600) == 0);
  Spawn spawn;
  spawn.out = directory_ + "/out";
  spawn.command = {kGuest, call};
  spawn.command.insert(spawn.command.end(), how.begin(), how.end());
  spawn.command.push_back(directory_);
  if (!fault.empty()) {
    spawn.environment["SSI_FAULT"] = fault;
  }
  if (cluster == nullptr) {
    native_ = std::make_unique<Child>(spawn);
  } else {
    auto command = std::exchange(spawn.command, {});
    job_ = std::make_unique<Job>(*cluster, std::vector<std::string>{}, command,
                                 spawn);
  }
}

void BlockedProcess::AwaitReady() {
  INFO(call_);
  pid_t pid = Pid();
  REQUIRE(Eventually(
      [&] {
        std::string in = ReadAllOf("/proc/" + std::to_string(pid) + "/syscall");
        return NameOf(pid) == "interrupted_cal" && in.starts_with("257 ");
      },
      10s));
}

void BlockedProcess::Release() {
  INFO(call_);
  UniqueFd writer;
  REQUIRE(Eventually(
      [&] {
        writer.Reset(::open((directory_ + "/fifo").c_str(),
                            O_WRONLY | O_NONBLOCK | O_CLOEXEC));
        return writer.get() >= 0;
      },
      10s));
  REQUIRE(Eventually(
      [&] { return ::access((directory_ + "/begun").c_str(), F_OK) == 0; },
      10s));
}

void BlockedProcess::AwaitWait() {
  INFO(call_);
  REQUIRE(Eventually([&] { return (waits_in_ = SleepsIn(Pid())) >= 0; }, 20s));
}

void BlockedProcess::AwaitWaitOf(const BlockedProcess& native,
                                 const std::vector<pid_t>& bodies) {
  INFO(call_);
  const int call = native.waits_in_;
  const bool away = IsMadeAway(call) && !bodies.empty();
  const auto& where = away ? bodies : std::vector{Pid()};
  REQUIRE(Eventually(
      [&] {
        return std::ranges::any_of(
            where, [call](pid_t pid) { return SleepsIn(pid) == call; });
      },
      20s));
}

BlockedProcess::Seen BlockedProcess::End() {
  INFO(call_);
  Child& child = job_ ? job_->front() : *native_;
  CHECK(Describe(child.Wait(90s)) == "exit 0");
  std::string said = ReadAllOf(directory_ + "/out");
  auto last = said.rfind(' ');
  REQUIRE(last != std::string::npos);
  return {said.substr(0, last), std::stoi(said.substr(last))};
}

std::vector<std::string> CallsFrom(std::size_t first, std::size_t step) {
  Spawn list;
  list.command = {kGuest, "--list"};
  std::istringstream lines(RunToEnd(list).out);
  std::vector<std::string> calls;
  for (std::string line; std::getline(lines, line);) {
    calls.push_back(line);
  }
  std::vector<std::string> some;
  for (std::size_t i = first; i < calls.size(); i += step) {
    some.push_back(calls[i]);
  }
  return some;
}

}  // namespace ssi::test
