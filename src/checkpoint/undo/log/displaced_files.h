// The files and lines that a rollback has taken back although a server or
// another job may know of them. The job may then never make them again, so ssi
// checks that at its end. The list is the file `ssi-undo/displaced`.
#ifndef SSI_CHECKPOINT_UNDO_LOG_DISPLACED_FILES_H_
#define SSI_CHECKPOINT_UNDO_LOG_DISPLACED_FILES_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "checkpoint/undo.pb.h"

namespace ssi::undo {

// Returns `line` without the dates, times of day and `host`, which differ when
// a job writes it again. Pure.
std::string WithoutTimeAndPlace(std::string_view line, const std::string& host);

// Owner: a rollback, and then the recorder. The caller holds the job's lock.
class DisplacedFiles {
 public:
  explicit DisplacedFiles(std::string store);

  // ---- before a rollback to the start of segment `first` ----
  Status Add(const std::vector<Displaced>& more, unsigned first);

  // ---- while the job runs ----
  void OnSegment(unsigned number) { segment_ = number; }
  // The job is about to create or rewrite `path`.
  void OnMade(const std::string& path);
  // Likewise. A directory brings its files along.
  void OnRenamed(const std::string& from, const std::string& to);
  [[nodiscard]] bool AwaitsLines(const std::string& path) const;
  void OnAppend(const std::string& path, std::string_view data);
  Status Store();

  // ---- at its end ----
  [[nodiscard]] std::vector<Displaced> Missing() const;
  Status Clear();

 private:
  using Key = std::pair<std::string, std::string>;  // path and line

  void Strike(Displaced& item);

  std::string path_;
  Status read_;
  std::map<Key, Displaced> items_;
  std::map<std::string, std::string> partial_lines_;  // by path
  unsigned segment_ = 0;
  bool is_changed_ = false;
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_DISPLACED_FILES_H_
