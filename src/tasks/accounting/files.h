// The directory with the records of one batch or submitted job. A batch of
// ssirun has batches/KEY in the state directory.
#ifndef SSI_TASKS_ACCOUNTING_FILES_H_
#define SSI_TASKS_ACCOUNTING_FILES_H_

#include <string>

namespace ssi::accounting {

// A Batch without its tasks.
inline constexpr const char* kSummaryFile = "/summary";
// A Batch with only the tasks that have begun and not ended.
inline constexpr const char* kLiveFile = "/live";
// Task records, each after its length. The last one with a key counts.
inline constexpr const char* kTasksFile = "/tasks";

inline std::string BatchesDirectory(const std::string& state) {
  return state + "/batches";
}

}  // namespace ssi::accounting

#endif  // SSI_TASKS_ACCOUNTING_FILES_H_
