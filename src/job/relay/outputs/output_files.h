// Keeps the files that are a job's standard output and error exact across its
// restarts. A file with only the job's new bytes is truncated. Any other is
// left alone, and the output that the job repeats is omitted.
#ifndef SSI_JOB_RELAY_OUTPUTS_OUTPUT_FILES_H_
#define SSI_JOB_RELAY_OUTPUTS_OUTPUT_FILES_H_

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "checkpoint/restart/file_plan.h"
#include "checkpoint/restart/shared_log.h"
#include "checkpoint/undo/log/repeated_output.h"
#include "checkpoint/undo/log/sync_budget.h"
#include "job/relay/outputs/output_journal.h"

namespace ssi {

// Owner:   Generations; it outlives their streams.
// Threads: one.
class OutputFiles {
 public:
  // `store` is the checkpoint directory, or "" if the job has none. Call while
  // this process's standard error is still the user's.
  OutputFiles(std::string store, NoticePrinter warn);

  // Routes the relayed outputs that are regular files through this object.
  Status Attach(checkpoint::Streams& streams);
  // Call when the job is frozen and its output delivered. Returns
  // Manifest::output_segment.
  unsigned OnSettled(const checkpoint::SettledStreams& streams);
  // Removes the records that no checkpoint needs any more.
  void OnSaved() const;
  // Call before ssirun prints `message`.
  void OnMessage(std::string_view message) const;

  // Takes over what the undo log knows, before ApplyFilePlan retires it.
  // Changes none of the user's files, and refuses if the journal is damaged.
  Status PrepareRestart(const checkpoint::Manifest& manifest,
                        const FilePlan& plan);
  // Call once the files have been restored and refilled. Returns those in which
  // the job continues at the end; ResumeStreamFiles truncates the others.
  Result<std::set<std::string>> RollBack(const checkpoint::Manifest& manifest,
                                         const checkpoint::Settings& settings,
                                         const checkpoint::OtherWriters& others,
                                         const NoticePrinter& say);
  // For an automatic restart, which has the relay's StreamLogs instead.
  void DropGuesses() { guessed_.clear(); }

  // These take a standard stream of this process, after RollBack().
  [[nodiscard]] bool IsRecorded(int fd) const;
  [[nodiscard]] bool NeedsRelay(int fd) const;

 private:
  struct Restart;

  [[nodiscard]] Result<JournaledOutput> ReadJournal(
      const checkpoint::Manifest& manifest,
      const checkpoint::Stream& stream) const;
  Status RollBackRecorded(const checkpoint::Stream& stream, Restart& restart);
  Status RollBackGuessed(const checkpoint::Stream& stream, Restart& restart);
  void ReportTruncation(const std::string& path, const Restart& restart) const;
  std::string Filter(std::uint64_t file, std::string_view output);
  void ReportFailure();

  std::string store_;
  std::string directory_;
  NoticePrinter warn_;
  std::optional<std::uint64_t> message_file_;  // ssirun's standard error
  OutputJournal journal_;
  undo::SyncBudget budget_;
  // The keys are OutputJournal::IdOf().
  std::map<std::uint64_t, JournaledOutput> recorded_;
  std::map<std::uint64_t, undo::RepeatedOutput> repeats_;
  std::map<std::uint64_t, RepeatedLines> guessed_;
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_OUTPUTS_OUTPUT_FILES_H_
