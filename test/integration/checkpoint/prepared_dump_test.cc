// criu is started before a job is stopped, and perhaps for nothing.
#include "checkpoint/criu/prepared_dump.h"

#include <catch2/catch.hpp>

#include "checkpoint/criu/find_criu.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "integration/checkpoint/snapshot_subject.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

TEST_CASE("an unused prestarted criu exits and the job continues") {
  auto criu = FindCriu();
  if (!criu) {
    test::SkipTest(criu.error().message);
  }
  const test::TemporaryDirectory images;
  CHECK(test::InSpace([&]() -> std::string {
          const test::SnapshotSubject process(std::size_t{1} << 20);
          NamespaceCriuLauncher place(criu->path);
          {
            auto dump =
                PreparedDump::Begin(place, process.pid(), images.path(), {});
            auto ready =
                dump ? (*dump)->AwaitReady() : std::unexpected(dump.error());
            if (!ready) {
              return ready.error().message;
            }
          }
          return process.GoToEnd() ? "right" : "the process was harmed";
        }) == "right");
  KerndatCache::Forget();
}

}  // namespace
}  // namespace ssi::checkpoint
