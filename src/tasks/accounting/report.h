// Formats the records of batches and tasks for ssictl. Pure.
#ifndef SSI_TASKS_ACCOUNTING_REPORT_H_
#define SSI_TASKS_ACCOUNTING_REPORT_H_

#include <string>

#include "tasks/accounting/packed_batch.h"

namespace ssi::accounting {

// Whether the waiting elements of an array share a row.
enum class Folding : std::uint8_t { kNone, kWaiting };

// "2 done, 1 failed, 3 waiting"
std::string CountsText(const Counts& counts);
// The lines of `ssictl status`. `batches` are oldest first.
std::string StatusText(const Batches& batches, double now);
// Passes the table on line by line.
void WriteTasksTable(const std::vector<PackedBatch>& batches, double now,
                     Folding folding,
                     const std::function<void(const std::string&)>& write);
// For `ssictl why`.
std::string ExplainTask(const Batch& batch, const Task& task, double now);
// Likewise: the sums over all elements, and their most frequent causes.
std::string ExplainArray(const PackedBatch& array, std::uint64_t disk_bytes,
                         double now);

}  // namespace ssi::accounting

#endif  // SSI_TASKS_ACCOUNTING_REPORT_H_
