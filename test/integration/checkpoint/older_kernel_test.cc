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
  CHECK(std::filesystem::exists(directory.path() + "/used"));
}

}  // namespace
}  // namespace ssi::test
