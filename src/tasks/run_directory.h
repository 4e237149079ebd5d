// The state that a batch of direct tasks shares with its task hosts, on a file
// system that all of them see. It outlasts any one of them.
//
//   host-ID/log          TaskEvent records (checkpoint/undo/log/record_file.h)
//   host-ID/lease-N      see lease.h
//   host-ID/log-limit    the last record that counts, if the host was lost
//   saved/TASK/          the checkpoints of a task
//   saved/TASK.rolled-back/  the data that its rollbacks have displaced
//   failed/TASK/         the last checkpoint of a task that has failed
//   ended                see tasks/batch/ended_run.h
//   programs/            the programs that they need
//   output-TASK.FD       the output of a task that can be saved
//   output-TASK.FD.TRY   the output of one attempt, for home to print
//   output-start         see tasks/batch/earlier_output.h
//   runs-TASK            see home/requeued_runs.h
//   line-TASK            a line that is too long for an argument
//   nodes-N              PBS_NODEFILE for a task with N slots
#ifndef SSI_TASKS_RUN_DIRECTORY_H_
#define SSI_TASKS_RUN_DIRECTORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/restart/saved_task.h"
#include "tasks/tasks.pb.h"

namespace ssi::tasks {

class RunDirectory {
 public:
  RunDirectory() = default;
  explicit RunDirectory(std::string path) : path_(std::move(path)) {}

  // Picks a new path: in `checkpoints` if that is set, else in SSI_STATE_DIR,
  // else in the user's state directory if that is on a file server, else in the
  // working directory.
  static Result<RunDirectory> Choose(const std::string& checkpoints,
                                     const std::string& working_directory);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string Host(const std::string& id) const {
    return path_ + "/host-" + id;
  }
  [[nodiscard]] std::string Log(const std::string& id) const {
    return Host(id) + "/log";
  }
  [[nodiscard]] std::string LogLimit(const std::string& id) const {
    return Host(id) + "/log-limit";
  }
  [[nodiscard]] std::string Programs() const { return path_ + "/programs"; }
  [[nodiscard]] std::string Saved() const { return path_ + "/saved"; }
  [[nodiscard]] std::string Failed() const { return path_ + "/failed"; }
  [[nodiscard]] std::string Failed(std::uint64_t task) const;
  [[nodiscard]] std::string Checkpoints(std::uint64_t task) const;
  [[nodiscard]] std::string Line(std::uint64_t task) const;
  // `stream` is 0 for stdout and 1 for stderr.
  [[nodiscard]] std::string Spool(std::uint64_t task, std::size_t stream) const;
  [[nodiscard]] std::string Output(const StartId& id, std::size_t stream) const;

  [[nodiscard]] Result<std::vector<std::string>> HostIds() const;
  // The files and the directory of a host, in the order in which to remove
  // them.
  [[nodiscard]] std::vector<std::string> PathsOfHost(
      const std::string& id) const;
  // Of the tasks for which IsWorthKeeping().
  struct SavedCounts {
    std::size_t checkpoints = 0;
    std::size_t zeros = 0;
  };
  [[nodiscard]] Result<SavedCounts> CountSaved() const;
  // Returns the bytes of a task's newest checkpoint, or 0.
  [[nodiscard]] std::uint64_t ImageSize(std::uint64_t task) const;

  // Removes the checkpoints of all tasks that could resume.
  void RemoveSaved() const;
  void Discard(std::uint64_t task) const;
  // Does with a task's checkpoints what follows from its `end`.
  void Dispose(const TaskEvent& end) const;
  // Makes the next start of a failed task go on from its checkpoint, if any.
  [[nodiscard]] Status Revive(std::uint64_t task) const;
  // Keeps only the data that rollbacks have displaced, the checkpoints of
  // failed tasks and, with `keeps_zeros`, those that CountSaved() counts.
  // Returns whether any checkpoints stay.
  [[nodiscard]] bool Remove(bool keeps_zeros) const;

 private:
  void SetAside(std::uint64_t task) const;

  std::string path_;
};

// Returns no names for a missing directory. NFS asks the server.
Result<std::vector<std::string>> NamesIn(const std::string& directory);

// Returns 0 for a missing file. NFS asks the server.
std::uint64_t CurrentSizeOf(const std::string& path);
// Returns the bytes that the files below `directory` take on disk.
std::uint64_t DiskUsageOf(const std::string& directory);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_RUN_DIRECTORY_H_
