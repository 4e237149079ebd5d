// Runs the elements of one job as direct tasks. To the executor it is what a
// batch is. It exists only while elements run, are saved, or are next in line.
#ifndef SSI_TASKS_QUEUE_JOB_RUN_H_
#define SSI_TASKS_QUEUE_JOB_RUN_H_

#include <functional>
#include <map>
#include <memory>

#include "tasks/batch/executor.h"
#include "tasks/queue/queued_job.h"

namespace ssi::queue {

// Owner:   the Scheduler.
// Threads: event loop thread only.
class JobRun final : public batch::Executor::Client {
 public:
  // `on_change` must not call this object back.
  JobRun(Loop& loop, const Store& store, std::shared_ptr<QueuedJob> job,
         tasks::Options options, std::function<void()> on_change);

  [[nodiscard]] batch::Executor& executor() { return *executor_; }
  // When an element was last saved or has ended, in seconds since the epoch.
  [[nodiscard]] double progress_at() const { return progress_at_; }
  [[nodiscard]] unsigned cpus() const { return cpus_; }
  // Lets up to `count` more elements start, on the pool with this tag.
  void Offer(std::size_t count, const std::string& pool);
  // For an element that is taken. SIGKILL follows after 30 s.
  void Cancel(std::size_t position);
  // Call regularly, when the journal has been synced. Returns the taken
  // elements.
  accounting::Batch Tick();
  // Whether it should be closed.
  [[nodiscard]] bool IsSpent();
  void Close();

  [[nodiscard]] std::size_t Startable() const override;
  std::optional<batch::Task> Take() override;
  std::optional<batch::Task> Reclaim(std::uint64_t id,
                                     std::uint32_t attempt) override;
  void PutBack(std::uint64_t id) override;
  [[nodiscard]] bool WillRetry(
      std::uint64_t /*id*/,
      const batch::TaskResult& /*result*/) const override {
    return false;
  }
  void OnEnded(std::uint64_t id, batch::TaskResult result) override;
  void Say(const std::string& text) override;
  void OnFailure(const Error& error) override { Conclude(1, error.message); }
  void Conclude(int status, const std::string& text) override;
  void OnIdle() override { on_change_(); }
  [[nodiscard]] const std::string& run_directory() const override {
    return job_->run_directory();
  }
  Status SetRunDirectory(const std::string& path) override;
  [[nodiscard]] batch::CheckpointState CheckpointStateOf(
      std::uint64_t id) const override {
    return job_->checkpoints().Of(id);
  }
  void SetCheckpointState(std::uint64_t id,
                          batch::CheckpointState state) override {
    job_->SetCheckpointState(id, state);
    on_change_();
  }
  void RemoveWhenRecorded(const std::string& path) override {
    obsolete_.push_back(path);
  }

 private:
  batch::Task TakeAt(std::size_t position);

  std::shared_ptr<QueuedJob> job_;
  std::string script_;
  std::string pool_;
  unsigned cpus_;
  std::string retry_mode_;
  std::function<void()> on_change_;
  std::size_t offered_ = 0;
  double progress_at_ = 0;
  std::map<std::size_t, std::optional<Nanos>>
      taken_;  // with the time for SIGKILL, if cancelled
  std::vector<std::string> obsolete_;
  std::string failure_;  // of all elements
  Later later_;
  std::unique_ptr<batch::Executor> executor_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_JOB_RUN_H_
