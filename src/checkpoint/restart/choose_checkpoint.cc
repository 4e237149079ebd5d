#include "checkpoint/restart/choose_checkpoint.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "base/wording.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/restart.h"
#include "checkpoint/undo/rollback/rollback.h"

namespace ssi {

namespace {

// Newest first.
std::vector<unsigned> UsableCheckpoints(const checkpoint::Store& store,
                                        std::vector<unsigned> numbers) {
  const unsigned newest = numbers.back();
  std::erase_if(numbers, [&store](unsigned number) {
    return undo::IsSuperseded(
        store.directory(), store.Read(number).value_or(checkpoint::Manifest()));
  });
  std::ranges::reverse(numbers);
  return numbers.empty() ? std::vector{newest} : numbers;
}

Planned<RestartedJob> VerifyCheckpoint(const std::string& directory,
                                       unsigned number) {
  SSI_ASSIGN(auto store, checkpoint::Store::OpenToWrite(directory));
  auto manifest = store.Read(number);
  const auto reasons = manifest ? CheckRestart(store, number, *manifest)
                                : std::unexpected(manifest.error());
  if (!reasons) {
    return std::unexpected(RefusalForStoredData(reasons.error()));
  }
  if (!reasons->empty()) {
    return RefuseRestart(RestartVerdict::kTryAnotherNode,
                         "the {} cannot resume here:\n  {}", JobWord(),
                         fmt::join(*reasons, "\n  "));
  }
  checkpoint::RevalidateJobFiles(*manifest);
  return RestartedJob(std::move(store), number, *std::move(manifest));
}

}  // namespace

Planned<RestartedJob> ChooseCheckpoint(const std::string& directory,
                                       std::optional<NamedCheckpoint> named,
                                       IfDamaged if_damaged,
                                       const NoticePrinter& say) {
  SSI_ASSIGN(const auto store, checkpoint::Store::OpenToWrite(directory));
  SSI_ASSIGN(const auto numbers, store.Numbers());
  if (numbers.empty()) {
    return Fail(ErrorCode::kInvalid, "{} has no checkpoint", directory);
  }
  if (named && named->newest == numbers.back()) {
    return VerifyCheckpoint(directory, named->number);
  }
  const std::vector<unsigned> usable = UsableCheckpoints(store, numbers);
  for (auto number = usable.begin();; ++number) {
    auto job = VerifyCheckpoint(directory, *number);
    if (job && number == usable.begin() && *number != numbers.back()) {
      say(fmt::format(
          "resuming from checkpoint {}, to which the job's files were last "
          "rolled back",
          *number));
    }
    if (job || job.error().verdict != RestartVerdict::kDamaged ||
        if_damaged == IfDamaged::kRefuse || *number == usable.back()) {
      return job;
    }
    say(fmt::format("checkpoint {} is skipped: {}", *number,
                    job.error().reason));
  }
}

}  // namespace ssi
