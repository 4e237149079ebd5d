// Every later release reads the record of a job of 0.9.0. The sample's messages
// were encoded by protoc with that release's schema.
#include <filesystem>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "tasks/submitted/job_record.h"
#include "tasks/submitted/sbatch_call.h"

namespace ssi::queue {
namespace {

TEST_CASE("the record of a job of 0.9.0 is read") {
  namespace stdfs = std::filesystem;
  const test::TemporaryDirectory directory;
  const std::string copy = directory.path() + "/job";
  stdfs::copy(
      stdfs::path(SSI_SOURCE_DIR) / "test/unit/tasks/submitted/record-1", copy,
      stdfs::copy_options::recursive);
  for (const auto& entry : stdfs::recursive_directory_iterator(copy)) {
    stdfs::permissions(entry, stdfs::perms::owner_all);
  }

  const JobRecord record = JobRecord::Open({copy}).value();
  CHECK(record.job().id() == 12);
  CHECK(record.job().time() == 600);
  CHECK(record.job().slurm().allocation() == 60);
  CHECK(OptionsOf(record.job()).Value("partition") == "short");

  const Ledger ledger = record.ReadLedger().value();
  CHECK(GenerationOf(ledger, 0) == 0);
  CHECK(ledger.spans(GenerationOf(ledger, 1)).slurm_id() == 19);

  CHECK(record.Indexes() == std::vector<std::uint32_t>{4});
  const ElementRecord element = record.ReadElement(4).value();
  CHECK(GetState(TaskOf(element)) == accounting::TaskState::kSaved);
  CHECK(element.used_seconds() == 50);
  CHECK(element.run_directory() == "/home/u/run");
}

}  // namespace
}  // namespace ssi::queue
