// The files of a submitted job (docs/reference/stored-files.md). They
// are named by a random token, since Slurm's ids wrap and repeat.
#ifndef SSI_TASKS_SUBMITTED_JOB_RECORD_H_
#define SSI_TASKS_SUBMITTED_JOB_RECORD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "tasks/accounting/states.h"
#include "tasks/submitted/elements.h"
#include "tasks/submitted/ledger.h"

namespace ssi::queue {

// The home directory has a job's record, out of the reach of a purge. The state
// directory has a copy, for compute nodes that cannot write to the first.
class JobRecord {
 public:
  // Durably. It counts once it has a name. A `token` makes this repeatable.
  static Result<JobRecord> Create(Job job, const std::string& script,
                                  std::string token = "");
  // Needs only one of the directories.
  static Result<JobRecord> Open(std::vector<std::string> directories);
  // Returns the latest job that has had this id, or an element with it.
  static Result<JobRecord> Find(std::uint32_t id);
  // Oldest first.
  static std::vector<JobRecord> All();
  // Those that are marked, likewise.
  static std::vector<JobRecord> Unsubmitted();
  // Removes what failed submissions and forgotten jobs have left.
  static void RemoveLeftovers();

  // Once Slurm has given the job its id.
  Status Name(std::uint32_t id);
  // Lets Find() know a further id.
  void Link(std::uint32_t id) const;
  Status Update(Job job);
  // Reads what another process has stored by that.
  Status Reload();
  // Whether it has elements that await their submission.
  Status MarkUnsubmitted() const;
  void Unmark() const;
  void Remove() const;

  [[nodiscard]] const Job& job() const { return job_; }
  [[nodiscard]] const std::vector<std::string>& directories() const {
    return directories_;
  }
  [[nodiscard]] std::string Script() const;
  [[nodiscard]] JobArray Array() const;

  [[nodiscard]] Result<Ledger> ReadLedger() const;
  // The caller holds LedgerLease().
  Status WriteLedger(Ledger& ledger) const;
  [[nodiscard]] std::string LedgerLease() const {
    return directories_.back() + "/submitter";
  }

  // Returns the directory that has the element's record, or would get it.
  [[nodiscard]] std::string ElementDirectory(std::uint32_t index) const;
  // Has a directory for each element, and one for the programs of all.
  [[nodiscard]] std::string Checkpoints() const;
  [[nodiscard]] std::string CheckpointDirectory(std::uint32_t index) const;
  [[nodiscard]] std::string Programs() const {
    return Checkpoints() + "/programs";
  }
  // Before a run: lets it share those with the user's other jobs.
  [[nodiscard]] Status JoinCommonPrograms() const;
  // For a job that is over. Returns false if an element still has checkpoints.
  bool ReleasePrograms() const;
  // Of the elements that have a directory.
  [[nodiscard]] std::vector<std::uint32_t> Indexes() const;
  // Is empty for an element that has not started.
  [[nodiscard]] Result<ElementRecord> ReadElement(std::uint32_t index) const;
  // `time` is that of the change, if it is not now.
  Status WriteElement(std::uint32_t index, ElementRecord element,
                      std::optional<double> time = {}) const;

 private:
  Status WriteCopies(const char* name,
                     const google::protobuf::MessageLite& message) const;

  std::vector<std::string> directories_;
  Job job_;
};

accounting::Task TaskOf(const ElementRecord& element);
inline bool HasEnded(const accounting::Task& task) {
  return HasEnded(GetState(task));
}
// Before its directory is removed. Only `retry --from-checkpoint` minds that.
void ForgetCheckpoints(ElementRecord& element);
// Whether Slurm has ended the script, which has not failed by itself.
bool WasCutShort(const accounting::Task& task);
// Makes an element wait for a new run. Unless its script has ended by itself,
// it goes on from its last checkpoint.
void PrepareRetry(ElementRecord& element, const std::string& mode);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_JOB_RECORD_H_
