// Runs a program three times: natively, migrated at its entry point, and
// hopping. Checks that the results are identical and that it really ran
// remotely. Used mainly by the tests in cluster/programs.
#ifndef SSI_TEST_SUPPORT_MODES_H_
#define SSI_TEST_SUPPORT_MODES_H_

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

struct Program {
  std::string name{};
  // A shell script that creates the input files in each mode's directory.
  std::string setup{};
  std::vector<std::string> command{};
  std::string in{};  // file in that directory, for stdin
  // Scripts outside the job, joined to it by fifos: what `feed` prints is its
  // stdin, and `drain` reads its stdout.
  std::string feed{};
  std::string drain{};
  // A peer script outside the job. The program starts once the file `awaits`
  // exists.
  std::string beside{};
  std::string awaits{};
  // The proof of migration that is required. kComputes: nine tenths of the user
  // time are remote, and the stand-in has less than a twentieth. kWaits: it is
  // brought home at least once with a call in flight. kCalls (many short
  // calls): it has been on each node.
  enum class Kind { kComputes, kWaits, kCalls } kind = Kind::kComputes;
  // Extended regular expression for output lines, such as timings, that the
  // comparison ignores.
  std::string without_lines{};
  // Whether its directory is shared, so that files are accessed remotely.
  bool shared = false;
};

struct Timing {
  std::chrono::milliseconds hop_every{200};
  std::chrono::milliseconds limit{120000};
  std::size_t least_hops = 5;  // 0: too short to hop at all
  // A native run takes at least this long: on a faster machine the inputs
  // grow.
  double least_seconds = 3;
  double scale = 1;  // of the first inputs
};

// For the tests that run on every commit.
constexpr Timing kQuick{.hop_every = std::chrono::milliseconds(120),
                        .least_seconds = 1.5,
                        .scale = 0.5};

// The program for inputs of `scale` times their usual size.
using MakeProgram = std::function<Program(double scale)>;

// Runs the program in all three modes and compares; Catch2 assertions inside.
void CheckInAllModes(const Timing& timing, const MakeProgram& make);
inline void CheckInAllModes(const MakeProgram& make) {
  CheckInAllModes({}, make);
}

// The wait status, output and files of one run.
struct RunResult {
  std::string status;
  std::string out;
  std::string err;
  // Path with its permissions, contents.
  std::vector<std::pair<std::string, std::string>> files;
};
RunResult ResultOf(const std::string& directory, const std::string& status,
                   const std::string& without_lines);
void CheckSame(const RunResult& native, const RunResult& moved);

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_MODES_H_
