#include "node/control/task_number_blocks.h"

#include <utility>

#include "proto/task_numbers.h"

namespace ssi {

namespace {

using proto::kFirstTaskNumber;
using proto::kTaskNumbersPerBatch;

static_assert(kFirstTaskNumber % kTaskNumbersPerBatch == 0);
constexpr std::int32_t kTaskBlocks = 20'000;
constexpr std::int32_t kLastTaskBlock =
    kFirstTaskNumber + (kTaskBlocks - 1) * kTaskNumbersPerBatch;
// Starting among these keeps the numbers short.
constexpr std::uint64_t kInitialTaskBlocks = 500;

}  // namespace

TaskNumberBlocks::TaskNumberBlocks(std::uint64_t random)
    : next_(kFirstTaskNumber +
            static_cast<std::int32_t>(random % kInitialTaskBlocks) *
                kTaskNumbersPerBatch) {}

std::optional<std::int32_t> TaskNumberBlocks::Assign(const std::string& job,
                                                     std::int32_t preferred) {
  Release(job);
  if (std::cmp_equal(jobs_.size(), kTaskBlocks)) {
    return std::nullopt;
  }
  std::int32_t first = preferred;
  while (first < kFirstTaskNumber || first > kLastTaskBlock ||
         first % kTaskNumbersPerBatch != 0 || jobs_.contains(first)) {
    first = next_;
    next_ = first == kLastTaskBlock ? kFirstTaskNumber
                                    : first + kTaskNumbersPerBatch;
  }
  jobs_[first] = job;
  return first;
}

void TaskNumberBlocks::Release(const std::string& job) {
  std::erase_if(jobs_, [&job](const auto& one) { return one.second == job; });
}

std::string TaskNumberBlocks::JobOf(std::int32_t number) const {
  const auto found = jobs_.find(number - number % kTaskNumbersPerBatch);
  return found == jobs_.end() ? "" : found->second;
}

}  // namespace ssi
