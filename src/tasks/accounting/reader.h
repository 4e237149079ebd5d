// Reads the records of batches (files.h), from any host.
#ifndef SSI_TASKS_ACCOUNTING_READER_H_
#define SSI_TASKS_ACCOUNTING_READER_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tasks/accounting/accounting.pb.h"

namespace ssi::accounting {

struct StoredBatch {
  std::string path;
  Batch batch;
};

// A batch whose ssirun is gone counts as stopped.
std::optional<StoredBatch> ReadSummary(const std::string& path);
// Visits the records of its tasks. A later one replaces one with the same key.
void ForEachTask(const StoredBatch& stored,
                 const std::function<void(Task)>& visit);

// Returns the batches of ssirun, oldest first.
std::vector<StoredBatch> ListBatches();
// Keeps the active ones, and the newest of those that have ended or stopped.
void ForgetOldBatches();

}  // namespace ssi::accounting

#endif  // SSI_TASKS_ACCOUNTING_READER_H_
