// What a job has done to files since a checkpoint, as a tree of the directory
// entries that the undo log names. Building it does no I/O.
#ifndef SSI_CHECKPOINT_UNDO_ROLLBACK_HISTORY_H_
#define SSI_CHECKPOINT_UNDO_ROLLBACK_HISTORY_H_

#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "checkpoint/undo/log/append_run.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/segments.h"

namespace ssi::undo {

// What the records of one segment have in common.
struct Epoch {
  Segment segment;
  // Its machine may have lost power, and with it unsynced records and changes.
  bool may_have_crashed = false;
  bool is_on_network = false;
  std::set<std::uint64_t> bursts{};  // that never ended
};

// A DATA, COPY or KEEP record.
struct SavedPiece {
  const Epoch* epoch = nullptr;
  Extent extent;
  std::uint64_t position = 0;  // in the log
  std::string side_file{};
  FileInfo side_info{};
  Checksums side_checksums{};
};

// How the job has changed a regular file's contents.
struct ContentHistory {
  enum class Phase : std::uint8_t { kSettled, kWriting, kExposed };
  [[nodiscard]] bool IsChanged() const {
    return is_rewritten || !appended.empty() || unconfirmed.extent.length > 0;
  }

  Phase phase = Phase::kSettled;
  std::optional<FileInfo> version{};  // unless it has appended since
  std::uint64_t append_base = 0;      // the size before `appended`
  std::vector<SampledExtent> appended{};
  SampledExtent unconfirmed{};
  // An interrupted rollback may have removed the appends from this version.
  std::optional<FileInfo> truncated_from{};
  bool is_rewritten = false;
  bool has_foreign_changes = false;
};

struct Entry;

// A file or directory.
struct Node {
  enum class Origin : std::uint8_t {
    kPassed,  // a directory that only occurs within paths
    kFound,
    kCreated,
  };
  [[nodiscard]] bool HasAllContents() const;

  std::uint64_t id = 0;
  Origin origin = Origin::kPassed;
  FileInfo info;  // as it was found or created; empty if that is unconfirmed
  std::vector<FileInfo> inodes;  // more than one if it has been recreated
  std::int64_t links = 1;        // that the job has left it
  std::vector<Entry*> entries;   // all that have named it
  std::map<std::string, Entry*> children;

  const Epoch* epoch = nullptr;  // the last that names it
  std::uint64_t id_in_epoch = 0;
  ContentHistory contents;
  // What holds instead if the job has not written to an extensible output.
  std::optional<ContentHistory> if_unextended;
  std::optional<std::uint64_t> open_flags;  // if it was open at the end
  std::optional<std::uint64_t> first_open_flags;
  bool was_renewed = false;       // by an earlier rollback
  bool was_removed = false;       // under some name
  bool was_restored = false;      // by an interrupted rollback
  bool has_foreign_past = false;  // `info` is newer than the checkpoint
  bool is_settled_since_open = false;
  bool is_stream = false;
  bool is_locked = false;
  bool held_lock = false;  // at the checkpoint

  std::vector<SavedPiece> pieces;  // oldest first
  std::optional<SavedPiece> kept;
  Checksums checksums;  // of the old contents
  std::string loss;     // why some contents are not saved
  std::set<Record::Kind> attributes;
  Xattrs xattrs;
};

struct Entry {
  enum class Use : std::uint8_t {
    kUnchanged,
    kChanged,
    kContested,  // by the job and by another program
    kTemporary,  // of a rollback
  };
  Node* directory = nullptr;
  std::string name;
  Use use = Use::kUnchanged;
  Node* original = nullptr;
  Node* last = nullptr;
  std::vector<Node*> nodes{};  // all that it has named, oldest first
};

class History {
 public:
  History();
  History(const History&) = delete;
  History& operator=(const History&) = delete;
  ~History() = default;

  Epoch& BeginEpoch(Epoch epoch);
  // Omit the records of calls that have failed. `has_succeeded` is false if the
  // outcome is unknown.
  Status Apply(const Record& record, std::uint64_t position,
               bool has_succeeded);

  // Call after the last record. `version_of` tells how a file is now, if it
  // is found.
  void Finish(const std::function<const FileInfo*(const Node&)>& version_of);

  [[nodiscard]] const Node& root() const { return nodes_.front(); }
  [[nodiscard]] const std::deque<Node>& nodes() const { return nodes_; }
  [[nodiscard]] const std::deque<Entry>& entries() const { return entries_; }
  [[nodiscard]] const std::deque<Epoch>& epochs() const { return epochs_; }
  // The reasons why the job may have made changes that are not recorded.
  [[nodiscard]] const std::set<std::string>& unobserved() const {
    return unobserved_;
  }
  // The job's outside effects: connections, and the commands of submissions.
  [[nodiscard]] bool has_connected() const { return has_connected_; }
  [[nodiscard]] const std::set<std::string>& submissions() const {
    return submissions_;
  }
  [[nodiscard]] bool IsLog(const std::string& path) const {
    return logs_.contains(path);
  }
  [[nodiscard]] bool IsInCache(const std::string& path) const;

 private:
  Node& AddNode(Node::Origin origin);
  Entry& ChildOf(Node& directory, const std::string& name);
  Entry& EntryAt(const std::string& path);
  Node* NodeOf(std::uint64_t file);
  void Bind(std::uint64_t file, Node& node);
  void Identify(Node& node, const FileInfo& info);
  void OnFound(const Record& record);
  void OnCreate(const Record& record);
  Status ApplyToNames(const Record& record, Node& node, bool has_succeeded);
  Status ApplyToFile(const Record& record, Node& node, std::uint64_t position);
  static Status ApplyToUse(const Record& record, Node& node);

  std::deque<Epoch> epochs_;
  std::deque<Node> nodes_;
  std::deque<Entry> entries_;
  std::set<std::string> unobserved_;
  bool has_connected_ = false;
  std::set<std::string> submissions_;
  std::set<std::string> logs_;
  std::set<std::string> caches_;
  std::map<std::uint64_t, Node*> files_;  // of the current epoch
  std::map<std::pair<std::uint64_t, std::uint64_t>, Node*> by_inode_;
};

// The path that the entry had at the checkpoint, or when it was created.
std::string OriginalPath(const Entry& entry);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_ROLLBACK_HISTORY_H_
