// Finds out which of a History's files each of its entries names now. The log
// alone cannot tell: its last call may not have run, a crash may have lost
// changes, other programs may have made some, and a rollback may have been
// interrupted.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_SURVEY_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_SURVEY_H_

#include "checkpoint/undo/rollback/history.h"

namespace ssi::undo {

struct Sighting {
  std::string path;
  FileInfo info;
  const Node* node = nullptr;  // null if the log does not know this file
  const Entry* entry = nullptr;
  // It is another inode, as in a copied tree or after an editor has saved it.
  bool is_copy = false;
};

class Survey {
 public:
  // Fails if a directory cannot be searched. Those from which the job has
  // locked its user out stay open until RestoreModes().
  static Result<Survey> Take(const History& history,
                             const std::string& working_directory);
  void RestoreModes();

  // Both return null if there is none.
  [[nodiscard]] const Sighting* At(const Entry& entry) const;
  [[nodiscard]] const Sighting* Of(const Node& node) const;
  // Each directory comes before its entries.
  [[nodiscard]] const std::deque<Sighting>& all() const { return all_; }

 private:
  Status Visit(const Node& directory, const std::string& path);
  void FindOtherLinks(const History& history,
                      const std::string& working_directory);
  void Add(Sighting sighting);

  std::deque<Sighting> all_;
  std::vector<Sighting> unlocked_;
  std::map<const Entry*, std::size_t> entries_;
  std::map<const Node*, std::size_t> nodes_;
};

// Whether the file was last modified while the job could still have done that.
bool IsFromJobsTime(const Node& node, const FileInfo& now);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_SURVEY_H_
