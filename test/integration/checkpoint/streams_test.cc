// Tests that a checkpoint records the state of the standard streams without
// taking data from the job.
#include "checkpoint/streams/streams.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "checkpoint/space/setup_report.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

TEST_CASE("settled streams survive serialisation", "[streams]") {
  for (bool ended : {false, true}) {
    SettledStreams streams{
        {{0, "/in put", 5, 7, O_RDONLY}, {1, "/a\nb", 0, 0, O_APPEND, true}},
        ended,
        {"file[1d:7b]", "pipe:[12]", ""}};
    auto told = ParseSettledStreams(ToText(streams));
    REQUIRE(told);
    CHECK(*told == streams);
    CHECK(*ParseSettledStreams(ToText({{}, ended})) ==
          SettledStreams{{}, ended});
  }
  CHECK_FALSE(ParseSettledStreams("open 1"));
  CHECK_FALSE(ParseSettledStreams("open    x 5 5 0 0 /a"));
  CHECK_FALSE(ParseSettledStreams("open    1 5 /a"));
}

// A relay with a job: a shell script whose standard input is `input`, and whose
// output goes to the file `out`. It stops itself once; then `when_stopped`
// looks at its streams. `files`: those that it may have itself. To be run in a
// process of its own: takes 0, 1 and 2.
std::string Relay(const std::string& script, UniqueFd input,
                  const std::string& out, const Streams::FdFlags& files,
                  const std::function<std::string(Streams&)>& when_stopped) {
  UniqueFd output(::open(out.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  ::dup2(input.get(), STDIN_FILENO);
  ::dup2(output.get(), STDOUT_FILENO);
  ::dup2(output.get(), STDERR_FILENO);
  input.Reset();
  output.Reset();
  auto streams = Streams::Make(files);
  if (!streams) {
    return streams.error().message;
  }
  pid_t job = ::fork();
  if (job == 0) {
    streams->Enter();
    ::execl("/bin/sh", "sh", "-c", script.c_str(), nullptr);
    ::_exit(127);
  }
  streams->LetGo();
  std::string bad;
  for (int status = 0; ::waitpid(job, &status, WNOHANG | WUNTRACED) != job ||
                       WIFSTOPPED(status);) {
    streams->Run();
    test::PauseBriefly();
    if (WIFSTOPPED(status)) {
      for (auto due = streams->OutputTotals(); !streams->Reached(due);) {
        streams->Run();
      }
      bad = when_stopped(*streams);
      ::kill(job, SIGCONT);
      status = 0;
    }
  }
  for (auto due = streams->OutputTotals(); !streams->Reached(due);) {
    streams->Run();
  }
  return bad;
}

// In a child; "" if all is well.
std::string InChild(const std::function<std::string()>& body) {
  int fds[2];
  REQUIRE(::pipe2(fds, O_CLOEXEC) == 0);
  pid_t child = ::fork();
  if (child == 0) {
    std::string bad = body();
    (void)!::write(fds[1], bad.data(), bad.size());
    ::_exit(0);
  }
  ::close(fds[1]);
  std::string text(4096, '\0');
  ssize_t size = ::read(fds[0], text.data(), text.size());
  text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  ::close(fds[0]);
  int status = 0;
  ::waitpid(child, &status, 0);
  CHECK(test::Describe(status) == "exit 0");
  return text;
}

constexpr const char* kScript = "read a; echo $a; kill -STOP $$; cat";

// Both outputs are one file, of which four bytes are written.
std::vector<StreamFile> Outputs(const std::string& out,
                                const Streams::FdFlags& files) {
  std::vector<StreamFile> outputs = {{1, out, 4, 4, O_WRONLY}};
  if (files[1]) {
    outputs.push_back({2, out, 4, 4, O_WRONLY});
  }
  return outputs;
}

TEST_CASE("a pump skips replayed output as long as it matches", "[streams]") {
  const std::vector<std::vector<std::string>> cases = {
      // before, again, what is written
      {"one two ", "one two three", "three"},
      {"one two ", "one", ""},
      {"one two ", "one three", "hree"},
      {"one", "other", "ther"},
      {"", "one", "one"},
  };
  for (const auto& each : cases) {
    INFO(each[0] << "|" << each[1]);
    auto from = MakePipe();
    auto to = MakePipe();
    REQUIRE((from && to));
    checkpoint::Pump pump(std::move(from->out), std::move(to->in));
    pump.SuppressReplay(each[0]);
    // In pieces, as they come.
    for (char c : each[1]) {
      REQUIRE(::write(from->in.get(), &c, 1) == 1);
      pump.Run();
    }
    CHECK(pump.written() == each[1].size());
    const bool differs =
        !each[0].starts_with(each[1]) && !each[1].starts_with(each[0]);
    CHECK(pump.TakeDifference() == differs);
    from->in.Reset();
    pump.Run();
    CHECK(pump.ended());
    std::string written(each[2].size() + 1, '\0');
    CHECK(::read(to->out.get(), written.data(), written.size()) ==
          static_cast<ssize_t>(each[2].size()));
    written.pop_back();
    CHECK(written == each[2]);
  }
}

TEST_CASE("unread pipe data is recorded and still delivered", "[streams]") {
  test::TemporaryDirectory directory;
  const std::string out = directory.path() + "/out";
  const auto files = GENERATE(Streams::FdFlags{}, Streams::kAll);
  CHECK(InChild([&]() -> std::string {
          int fds[2];
          if (::pipe2(fds, O_CLOEXEC) != 0 ||
              ::write(fds[1], "one\ntwo\nthree\n", 14) != 14) {
            return "no pipe";
          }
          ::close(fds[1]);
          return Relay(
              kScript, UniqueFd(fds[0]), out, files, [&](Streams& streams) {
                std::string unread = streams.UnreadInput().value_or("nothing");
                auto settled = streams.Settled();
                return unread == "two\nthree\n" && settled.input_ended &&
                               settled.files == Outputs(out, files)
                           ? ""
                           : "told: " + unread + ToText(settled);
              });
        }) == "");
  CHECK(test::ReadAllOf(out) == "one\ntwo\nthree\n");
}

TEST_CASE("a file on standard input is recorded with the job's offset",
          "[streams]") {
  test::TemporaryDirectory directory;
  const std::string in = directory.path() + "/in";
  const std::string out = directory.path() + "/out";
  // More than the relay reads at once, so that it has not seen the end.
  std::string text = "one\n";
  while (text.size() < std::size_t{4} << 20) {
    text += "some more of it\n";
  }
  const auto files = GENERATE(Streams::FdFlags{}, Streams::kAll);
  CHECK(InChild([&]() -> std::string {
          UniqueFd file(::open(in.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
          if (!WriteAll(file.get(), text.data(), text.size()) ||
              ::lseek(file.get(), 0, SEEK_SET) != 0) {
            return "no file";
          }
          return Relay(
              kScript, std::move(file), out, files, [&](Streams& streams) {
                auto settled = streams.Settled();
                // Also where it can be read again: who moves at once needs it.
                auto unread = streams.UnreadInput();
                std::sort(settled.files.begin(), settled.files.end(),
                          [](const auto& one, const auto& other) {
                            return one.stream < other.stream;
                          });
                auto wanted = Outputs(out, files);
                wanted.insert(wanted.begin(), {0, in, 4, text.size(), O_RDWR});
                return unread && unread->empty() == files[0] &&
                               text.substr(4).starts_with(*unread) &&
                               !settled.input_ended && settled.files == wanted
                           ? ""
                           : "told: " + ToText(settled);
              });
        }) == "");
  CHECK(test::ReadAllOf(out) == text);
}

}  // namespace
}  // namespace ssi::checkpoint
