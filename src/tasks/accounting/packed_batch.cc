#include "tasks/accounting/packed_batch.h"

#include <utility>

namespace ssi::accounting {

namespace {

void VisitChunk(const std::string& chunk,
                const std::function<void(Task&)>& visit) {
  Batch batch;
  (void)batch.ParseFromString(chunk);
  for (Task& task : *batch.mutable_tasks()) {
    visit(task);
  }
}

}  // namespace

void PackedBatch::Add(const Task& task) {
  constexpr std::size_t kTasksPerChunk = 1000;
  if (size_++ % kTasksPerChunk == 0) {
    if (!chunks_.empty()) {
      chunks_.back().shrink_to_fit();
    }
    chunks_.emplace_back();
  }
  Batch one;
  *one.add_tasks() = task;
  (void)one.AppendToString(&chunks_.back());
}

void PackedBatch::ForEach(const std::function<void(const Task&)>& visit) const {
  for (const std::string& chunk : chunks_) {
    VisitChunk(chunk, visit);
  }
}

void PackedBatch::KeepIf(const std::function<bool(Task&)>& is_kept) {
  size_ = 0;
  for (std::string& chunk : std::exchange(chunks_, {})) {
    VisitChunk(std::exchange(chunk, {}), [&](Task& task) {
      if (is_kept(task)) {
        Add(task);
      }
    });
  }
}

Task PackedBatch::First() const {
  Batch batch;
  return !chunks_.empty() && batch.ParseFromString(chunks_.front())
             ? batch.tasks(0)
             : Task();
}

}  // namespace ssi::accounting
