// A batch whose tasks stay serialized, so that a million fit into memory. Pure.
#ifndef SSI_TASKS_ACCOUNTING_PACKED_BATCH_H_
#define SSI_TASKS_ACCOUNTING_PACKED_BATCH_H_

#include <functional>
#include <string>
#include <vector>

#include "tasks/accounting/accounting.pb.h"

namespace ssi::accounting {

class PackedBatch {
 public:
  // It has no tasks.
  [[nodiscard]] Batch& summary() { return summary_; }
  [[nodiscard]] const Batch& summary() const { return summary_; }
  [[nodiscard]] std::size_t size() const { return size_; }

  void Add(const Task& task);
  void ForEach(const std::function<void(const Task&)>& visit) const;
  // `is_kept` may also change them.
  void KeepIf(const std::function<bool(Task&)>& is_kept);
  // Returns an empty task if there is none.
  [[nodiscard]] Task First() const;

 private:
  Batch summary_;
  std::vector<std::string> chunks_;  // each is a Batch with only tasks
  std::size_t size_ = 0;
};

}  // namespace ssi::accounting

#endif  // SSI_TASKS_ACCOUNTING_PACKED_BATCH_H_
