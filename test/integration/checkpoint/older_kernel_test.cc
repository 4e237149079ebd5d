// Checkpoints on kernels without PAGEMAP_SCAN (before Linux 6.7). CRIU runs
// under a seccomp filter that rejects the ioctl as those kernels do.
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "checkpoint/criu/kerndat_cache.h"
#include "integration/checkpoint/saved_job.h"
#include "support/criu.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("a job is saved and restarted on a kernel without PAGEMAP_SCAN") {
  const std::string real_criu = CriuOrSkip();
  const TemporaryDirectory directory;
  const std::string criu = directory.path() + "/criu";
  std::ofstream(criu) << "#!/bin/sh\necho >>" << directory.path()
                      << "/used\nexec " << SSI_BIN_DIR
                      << "/../tests/without pagemap_scan " << real_criu
                      << " \"$@\"\n";
  std::filesystem::permissions(criu, std::filesystem::perms::owner_all);
  const Environment filtered("SSI_CRIU", criu);
  // All CRIU processes of a user share their cached kernel probes, which is why
  // this case runs alone.
  checkpoint::KerndatCache::Forget();

  const SavedJob job(
      "text=$(seq 200000); echo >begun; "
      "until [ -e $SAVED ]; do sleep 0.05; done; md5sum <<<$text");
  REQUIRE(job.SaveAndKill("begun", 0ms) == "saved");
  CHECK(job.Restart() == "exit 0\n0e10426a1d5bddffcef02f1345787128  -\n");

  // Its pagemap would take 64 GiB.
  const SavedJob reserving("cat >job.py; exec python3 job.py", R"(
import mmap, os, time
reserved = mmap.mmap(-1, 1 << 45, mmap.MAP_PRIVATE, 0)
open('begun', 'w').close()
while not os.path.exists(os.environ['SAVED']):
    time.sleep(0.01)
ranges = [line.split()[0].split('-') for line in open('/proc/self/maps')]
print(max(int(end, 16) - int(start, 16) for start, end in ranges) >> 40)
)");
  REQUIRE(reserving.SaveAndKill("begun", 0ms) == "saved");
  CHECK(reserving.Restart() == "exit 0\n32\n");
  CHECK(std::filesystem::exists(directory.path() + "/used"));
}

}  // namespace
}  // namespace ssi::test
