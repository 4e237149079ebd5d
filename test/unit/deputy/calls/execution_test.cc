// Tests both halves of a forwarded execve: reading its arguments remotely, and
// laying them out in the agent's window.
#include <sys/syscall.h>
#include <sys/user.h>

#include <cstring>
#include <new>
#include <string>
#include <string_view>
#include <vector>

#include <catch2/catch.hpp>

#include "deputy/calls/lifecycle_jobs.h"
#include "process/tracing/agent_window.h"
#include "remote/guest/exec_arguments.h"
#include "unit/supervisor/fake_memory.h"

namespace ssi {
namespace {

constexpr std::uint64_t kPage = 4096;
constexpr std::uint64_t kLists = 0x10000;
constexpr std::uint64_t kStrings = 0x20000;
constexpr std::uint64_t kNothing = 0x666000;  // not mapped

class Program {
 public:
  Program() {
    memory_.Map(kLists, 2 * kPage);
    memory_.Map(kStrings, 400 * kPage);
  }
  std::uint64_t Text(std::string_view text) {
    const std::uint64_t at = kStrings + used_;
    memory_.Put(at, text);
    used_ += text.size() + 1;
    return at;
  }
  // Where it lies; a null ends it.
  std::uint64_t List(const std::vector<std::uint64_t>& pointers) {
    const std::uint64_t at = kLists + listed_;
    for (std::uint64_t pointer : pointers) {
      memory_.PutValue(kLists + listed_, pointer);
      listed_ += sizeof pointer;
    }
    listed_ += sizeof at;
    return at;
  }
  // Across the end of a page, and on into nothing.
  std::uint64_t ListAtEnd(std::uint64_t pointer) {
    const std::uint64_t at = kLists + 2 * kPage - sizeof pointer;
    memory_.PutValue(at, pointer);
    return at;
  }

  std::optional<wire::Execute> Execve(std::uint64_t path, std::uint64_t args,
                                      std::uint64_t environment) {
    user_regs_struct raw{};
    raw.orig_rax = SYS_execve;
    raw.rdi = path;
    raw.rsi = args;
    raw.rdx = environment;
    return ReadExecArguments(memory_, Registers(raw));
  }
  std::optional<wire::Execute> Execveat(int directory, std::uint64_t path,
                                        std::uint64_t args, int flags) {
    user_regs_struct raw{};
    raw.orig_rax = SYS_execveat;
    raw.rdi = static_cast<unsigned long long>(directory);
    raw.rsi = path;
    raw.rdx = args;
    raw.r8 = static_cast<unsigned long long>(flags);
    return ReadExecArguments(memory_, Registers(raw));
  }

 private:
  supervisor::FakeMemory memory_;
  std::uint64_t used_ = 0;
  std::uint64_t listed_ = 0;
};

// The call as the agent would make it.
class Made {
 public:
  explicit Made(const wire::Execute& call) {
    auto job = ExecuteJob(call, {state_, 0x42},
                          [this](std::int64_t result) { failed = result; });
    REQUIRE(job);
    CHECK((*job)->Prepare(window_) == 3);
    made = window_.calls()[1];
    window_.calls()[1].result = -ENOENT;
    (*job)->Finished(window_);
  }
  static std::vector<std::string> Strings(std::uint64_t list) {
    std::vector<std::string> strings;
    for (auto* at = reinterpret_cast<char**>(list); *at != nullptr; ++at) {
      strings.emplace_back(*at);
    }
    return strings;
  }
  static std::string Text(std::uint64_t at) {
    return reinterpret_cast<const char*>(at);
  }
  AgentCall made;
  std::int64_t failed = 0;

 private:
  SignalState state_;
  std::vector<std::byte> memory_ =
      std::vector<std::byte>(kWindowSize, std::byte{0xee});
  std::atomic<std::uint32_t> alarm_{};
  AgentWindow window_{
      memory_.data(),
      RemoteAddr{reinterpret_cast<std::uint64_t>(memory_.data())}, alarm_,
      RemoteAddr{0}};
};

TEST_CASE("a program's arguments and environment reach home's execve",
          "[home_calls]") {
  Program program;
  // One of them is longer than a page.
  const std::string long_one(2 * kPage + 17, 'x');
  const std::vector<std::string> words = {"ls", "", long_one, "-l"};
  std::vector<std::uint64_t> pointers;
  pointers.reserve(words.size());
  for (const auto& word : words) {
    pointers.push_back(program.Text(word));
  }
  const auto args = program.List(pointers);
  const auto environment = program.List({program.Text("A=b")});
  auto call = program.Execve(program.Text("/bin/ls"), args, environment);
  REQUIRE(call);
  Made home(*call);
  CHECK(home.made.number == SYS_execve);
  CHECK(Made::Text(home.made.args[0]) == "/bin/ls");
  CHECK(Made::Strings(home.made.args[1]) == words);
  CHECK(Made::Strings(home.made.args[2]) == std::vector<std::string>{"A=b"});
  CHECK(home.failed == -ENOENT);
}

TEST_CASE("execveat keeps its directory and its flags", "[home_calls]") {
  Program program;
  const auto args = program.List({program.Text("x")});
  auto call = program.Execveat(-100, program.Text(""), args, 0x1000);
  REQUIRE(call);
  Made home(*call);
  CHECK(home.made.number == SYS_execveat);
  CHECK(static_cast<int>(home.made.args[0]) == -100);
  CHECK(Made::Text(home.made.args[1]).empty());
  CHECK(Made::Strings(home.made.args[2]) == std::vector<std::string>{"x"});
  CHECK(Made::Strings(home.made.args[3]).empty());  // a null is an empty list
  CHECK(static_cast<int>(home.made.args[4]) == 0x1000);
}

TEST_CASE("home's kernel rejects unreadable execve arguments", "[home_calls]") {
  Program program;
  const auto path = program.Text("/bin/ls");
  const auto good = program.List({program.Text("ls")});
  struct Case {
    std::uint64_t path, args, environment;
    std::size_t bad;  // which one faults
  };
  const Case cases[] = {
      {kNothing, good, good, 0},
      {0, good, good, 0},
      {path, kNothing, good, 1},
      {path, program.List({program.Text("ls"), kNothing}), good, 1},
      {path, good, program.ListAtEnd(path), 2},
  };
  for (const auto& [at, args, environment, bad] : cases) {
    CAPTURE(at, args, environment);
    auto call = program.Execve(at, args, environment);
    REQUIRE(call);
    Made home(*call);
    for (std::size_t i = 0; i < 3; ++i) {
      CHECK((home.made.args.at(i) < kPage) == (i == bad));
    }
  }
}

TEST_CASE("a process with very many arguments has to come home",
          "[home_calls]") {
  Program program;
  const auto big = program.Text(std::string(300'000, 'x'));
  const auto path = program.Text("/bin/ls");
  CHECK(program.Execve(path, program.List({big, big, big}), 0));
  CHECK_FALSE(program.Execve(path, program.List({big, big, big, big}), 0));
}

TEST_CASE("an inconsistent execve request is refused", "[home_calls]") {
  SignalState state;
  auto refused = [&](const char* path, std::string_view strings,
                     std::uint32_t arguments, std::uint32_t environment) {
    wire::Execute call;
    call.set_path(path);
    call.set_strings(std::string(strings));
    call.set_arguments(arguments);
    call.set_environment(environment);
    auto job = ExecuteJob(call, {state, 0}, [](std::int64_t) {});
    return !job && job.error().code == ErrorCode::kProtocol;
  };
  using std::string_view_literals::operator""sv;
  CHECK_FALSE(refused("/bin/ls", "ls\0A=b\0"sv, 1, 1));
  CHECK(refused("/bin/ls", "ls\0A=b\0"sv, 1, 2));
  CHECK(refused("/bin/ls", "ls\0A=b"sv, 1, 0));
  CHECK(refused("/bin/ls", "ls\0"sv, 0xffff'ffff, 2));  // a sum that overflows
  CHECK(refused("/bin/ls", std::string(kWindowSize, '\0'), kWindowSize, 0));
}

}  // namespace
}  // namespace ssi
