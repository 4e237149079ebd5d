// A property of History, the pure core of the rollback: from the records of
// random changes to a model file system, it knows which file each entry named
// at the checkpoint, which it names now, and which contents have changed.
#include "checkpoint/undo/rollback/history.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <random>

#include <catch2/catch.hpp>

#include "base/path_names.h"
#include "checkpoint/undo/record/segment_writer.h"
#include "support/seed.h"

namespace ssi::undo {
namespace {

using Inode = std::uint64_t;
using Tree = std::map<std::string, Inode>;  // by path

// Changes a tree at random, and tells History as the recorder would.
class RandomJob {
 public:
  explicit RandomJob(unsigned seed) : random_(seed) {
    tree_["/w"] = NewInode(S_IFDIR);
    for (int i = 0; i < 12; ++i) {
      tree_.try_emplace(AnyPlace(), NewInode(i % 3 == 0 ? S_IFDIR : S_IFREG));
    }
    initial_ = tree_;
    BeginSegment();
  }

  void Step() {
    const std::string path = AnyOf(tree_).first;
    const std::string place = AnyPlace();
    const bool is_file = S_ISREG(modes_.at(tree_.at(path)));
    const bool is_free = !tree_.contains(place);
    const unsigned choice = Below(8);
    if (choice == 0) {
      BeginSegment();
    } else if (choice <= 2 && is_free) {
      Create(place, choice == 1 ? S_IFDIR : S_IFREG);
    } else if (choice == 3 && is_file) {
      Apply(MakeRecord(Record::WRITING, Track(path)));
      written_.insert(tree_.at(path));
    } else if (choice == 4 && is_file && is_free) {
      Apply(MakeRecord(Record::LINK, Track(path), place));
      tree_[place] = tree_.at(path);
    } else if (choice == 5 && is_file) {
      Remove(path);
    } else if (choice > 5 && path != "/w" && !IsInOrBelow(place, path)) {
      Rename(path, place, is_file);
    }
  }

  void Check() const {
    for (const auto& [path, inode] : tree_) {
      Expect(path, &Entry::last, inode);
    }
    for (const auto& [path, inode] : initial_) {
      Expect(path, &Entry::original, inode);
    }
    for (const Entry& entry : history_.entries()) {
      CHECK(entry.use != Entry::Use::kContested);
      CHECK((entry.original == nullptr ||
             initial_.contains(OriginalPath(entry))));
    }
    for (const Node& node : history_.nodes()) {
      if (node.origin == Node::Origin::kFound && S_ISREG(node.info.mode())) {
        CHECK(node.contents.IsChanged() ==
              written_.contains(node.info.inode()));
        CHECK(!node.contents.has_foreign_changes);
      }
    }
  }

 private:
  // An entry that History does not know must still have its first file.
  void Expect(const std::string& path, Node* Entry::* role, Inode inode) const {
    CAPTURE(path, inode, role == &Entry::last);
    const Node* node = &history_.root();
    for (const auto& name : std::filesystem::path(path).relative_path()) {
      const auto child = node->children.find(name);
      if (child == node->children.end()) {
        const auto places = [inode](const Tree& tree) {
          return std::ranges::count(tree, inode, &Tree::value_type::second);
        };
        CHECK(places(role == &Entry::last ? initial_ : tree_) > 0);
        return;
      }
      node = child->second->*role;
      REQUIRE(node != nullptr);
    }
    CHECK((node->origin == Node::Origin::kPassed
               ? S_ISDIR(modes_.at(inode))
               : node->info.inode() == inode));
  }

  unsigned Below(std::size_t count) {
    return static_cast<unsigned>(random_() % count);
  }
  const Tree::value_type& AnyOf(const Tree& tree) {
    return *std::next(tree.begin(), Below(tree.size()));
  }
  std::string AnyPlace() {
    const auto& [path, inode] = AnyOf(tree_);
    return fmt::format("{}/{}",
                       S_ISDIR(modes_.at(inode)) ? path : DirectoryOf(path),
                       Below(4));
  }
  Inode NewInode(mode_t type) {
    return modes_.emplace(modes_.size() + 1, type).first->first;
  }
  [[nodiscard]] FileInfo InfoOf(Inode inode) const {
    FileInfo info;
    info.set_inode(inode);
    info.set_mode(modes_.at(inode));
    info.set_links(static_cast<std::uint32_t>(
        std::ranges::count(tree_, inode, &Tree::value_type::second)));
    return info;
  }

  void BeginSegment() {
    history_.BeginEpoch({});
    ids_.clear();
  }
  void Apply(const Record& record) { REQUIRE(history_.Apply(record, 0, true)); }
  void ApplyWithInfo(Record::Kind kind, const std::string& path) {
    const Inode inode = tree_.at(path);
    Record record = MakeRecord(
        kind, ids_.try_emplace(inode, ids_.size() + 1).first->second, path);
    *record.mutable_info() = InfoOf(inode);
    Apply(record);
  }
  std::uint64_t Track(const std::string& path) {
    ApplyWithInfo(Record::FOUND, path);
    return ids_.at(tree_.at(path));
  }

  void Create(const std::string& path, mode_t type) {
    tree_[path] = NewInode(type);
    ApplyWithInfo(Record::CREATE, path);
  }
  void Remove(const std::string& path) {
    Track(path);
    ApplyWithInfo(Record::REMOVE, path);
    tree_.erase(path);
  }
  void Rename(const std::string& from, const std::string& to, bool is_file) {
    if (tree_.contains(to)) {
      if (!is_file || S_ISDIR(modes_.at(tree_.at(to))) ||
          tree_.at(to) == tree_.at(from)) {
        return;
      }
      Remove(to);
    }
    Record record = MakeRecord(Record::RENAME, Track(from), from);
    record.set_new_path(to);
    Apply(record);
    for (const auto& [path, inode] : Tree(tree_)) {
      if (IsInOrBelow(path, from)) {
        tree_.erase(path);
        tree_[to + path.substr(from.size())] = inode;
      }
    }
  }

  std::mt19937 random_;
  std::map<Inode, mode_t> modes_;
  Tree tree_;
  Tree initial_;
  std::set<Inode> written_;
  std::map<Inode, std::uint64_t> ids_;  // in the current segment
  History history_;
};

TEST_CASE("the history knows a tree's past and present after random changes") {
  for (unsigned i = 0; i < 200; ++i) {
    const unsigned seed = test::TestSeed() + i;
    CAPTURE(seed);
    RandomJob job(seed);
    for (unsigned step = 0; step < i % 60; ++step) {
      job.Step();
    }
    job.Check();
  }
}

}  // namespace
}  // namespace ssi::undo
