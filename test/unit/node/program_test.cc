#include "process/procfs/program.h"

#include <unistd.h>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("a program is identified by its file and its interpreted script") {
  CHECK(ProgramOf("/usr/bin/gzip", {"gzip", "-9", "a"}) == "/usr/bin/gzip");
  CHECK(ProgramOf("/usr/bin/python3.11", {"python3", "-u", "fit.py", "a"}) ==
        "/usr/bin/python3.11 fit.py");
  CHECK(ProgramOf("/bin/dash", {"sh", "-c", "gcc -c a.c"}) ==
        "/bin/dash gcc -c a.c");
  CHECK(ProgramOf("/bin/bash", {"bash"}) == "/bin/bash");
  CHECK(ProgramOf("/bin/bash", {"bash", "-i"}) == "/bin/bash");
  CHECK(ShortProgram("/usr/bin/python3.11 /home/a/fit.py") ==
        "python3.11 /home/a/fit.py");
  CHECK(ShortProgram("/usr/bin/gzip") == "gzip");
  CHECK(ShortProgram("").empty());
}

TEST_CASE(
    "a process maps to the program that it runs, and a dead one to none") {
  std::string self = ProgramOf(::getpid());
  CHECK(self.ends_with("_test"));
  CHECK(ExecIdOf(::getpid()) != 0);
  CHECK(ExecIdOf(::getpid()) != ExecIdOf(::getppid()));
  constexpr pid_t kNobody = 1 << 30;
  CHECK(ProgramOf(kNobody).empty());
  CHECK(ExecIdOf(kNobody) == 0);
}

}  // namespace
}  // namespace ssi
