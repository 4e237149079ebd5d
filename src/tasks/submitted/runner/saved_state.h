// The checkpoints of a job's element, and what its record says of them: whether
// this run resumes, starts again, or must not run.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_SAVED_STATE_H_
#define SSI_TASKS_SUBMITTED_RUNNER_SAVED_STATE_H_

#include <string>

#include "tasks/relay/task_relay.h"
#include "tasks/runs/checkpoint_record.h"
#include "tasks/submitted/runner/own_element.h"

namespace ssi::queue {

// Owner: the run of a saved script. Changes reach the disk with
// OwnElement::Commit().
class SavedState final : public batch::RunRecord {
 public:
  explicit SavedState(OwnElement& own);

  // Finds or creates the run directory, and the copy of the script.
  Status Open();
  // Returns why the job must not run, or "".
  std::string PrepareStart();
  // Sets where the next start finds its checkpoints, and how it treats them.
  void Describe(TaskRelay::Spec& spec) const;
  // Gives up the checkpoints of a job that cannot resume, if its options allow.
  bool StartOver();

  // Returns whether it has begun again, although it has run before.
  bool OnStarted(const TaskRelay& relay);
  void OnCheckpoint() { record_.OnSaved(id_); }
  // Says what follows. Returns why the job must not run again, or "".
  std::string OnInterrupted(const std::string& node, const std::string& reason);
  // Call once the result is recorded.
  void OnEnded(tasks::TaskEvent end);

  // For a run that ssi does not save. Returns false, and changes nothing, if
  // the job has work that such a run would lose.
  bool DiscardIfWorthless();

  [[nodiscard]] SavedTask Inspect() const;
  [[nodiscard]] const tasks::RunDirectory& run() const { return run_; }
  [[nodiscard]] std::uint64_t id() const { return id_; }
  // Checkpoints name this path.
  [[nodiscard]] std::string Script() const {
    return directory_ + "/slurm_script";
  }
  // Says `text` of this element.
  void Warn(const std::string& text);

  // ---- batch::RunRecord
  void Say(const std::string& text) override { own_.AddMessage(text); }
  [[nodiscard]] const std::string& run_directory() const override {
    return own_.state().run_directory();
  }
  Status SetRunDirectory(const std::string& path) override;
  [[nodiscard]] batch::CheckpointState CheckpointStateOf(
      std::uint64_t id) const override;
  void SetCheckpointState(std::uint64_t id,
                          batch::CheckpointState state) override;

 private:
  [[nodiscard]] std::string WhyNotRunAgain(const std::string& node) const;

  OwnElement& own_;
  std::uint64_t id_;
  std::string directory_;
  tasks::RunDirectory run_;
  tasks::CheckpointRecord record_{*this, run_};
  bool must_start_over_ = false;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_SAVED_STATE_H_
