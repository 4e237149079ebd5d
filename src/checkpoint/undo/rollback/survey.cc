#include "checkpoint/undo/rollback/survey.h"

#include <sys/stat.h>

#include <filesystem>
#include <ranges>

#include "base/clock.h"
#include "base/path_names.h"

namespace ssi::undo {

namespace {

// A new file may have the inode number of a removed one.
bool IsInodeOf(const Node& node, const FileInfo& now) {
  const bool may_have_returned = node.epoch != nullptr &&
                                 node.epoch->may_have_crashed &&
                                 now.born_at() != 0;
  return !node.inodes.empty() &&
         ((node.links > 0 && IsSameInode(node.inodes.back(), now)) ||
          (may_have_returned &&
           std::ranges::any_of(node.inodes, [&now](const FileInfo& one) {
             return IsSameInode(one, now);
           })));
}

const Node* Identify(const Entry& entry, const FileInfo& now) {
  if (entry.original != nullptr && entry.original->links > 0 &&
      IsInodeOf(*entry.original, now)) {
    return entry.original;
  }
  for (auto at = entry.nodes.rbegin(); at != entry.nodes.rend(); ++at) {
    if (IsInodeOf(**at, now)) {
      return *at;
    }
  }
  // The job has ended while it created this one.
  const Node* last = entry.last;
  if (last != nullptr && last->inodes.empty() &&
      last->origin == Node::Origin::kCreated &&
      (last->epoch->may_have_crashed
           ? IsFromJobsTime(*last, now)
           : !S_ISREG(now.mode()) || now.size() == 0)) {
    return last;
  }
  return nullptr;
}

bool IsAlike(const Node* node, const FileInfo& now) {
  return node != nullptr && ((node->info.mode() ^ now.mode()) & S_IFMT) == 0 &&
         node->info.target() == now.target();
}

const Node* IdentifyCopy(const Entry& entry, const std::string& path,
                         const FileInfo& now) {
  if (entry.use == Entry::Use::kTemporary) {
    return nullptr;
  }
  // The user may have put back what the job has removed.
  if (IsAlike(entry.original, now) && entry.original->links == 0 &&
      (!S_ISREG(now.mode()) || HasVersion(path, now, entry.original->info))) {
    return entry.original;
  }
  return IsAlike(entry.last, now) ? entry.last : nullptr;
}

bool IsLockedByJob(const Node& node, const FileInfo& now) {
  return S_ISDIR(now.mode()) && (~now.mode() & (S_IRUSR | S_IXUSR)) != 0 &&
         (node.origin == Node::Origin::kCreated ||
          node.attributes.contains(Record::MODE));
}

}  // namespace

bool IsFromJobsTime(const Node& node, const FileInfo& now) {
  using namespace std::chrono_literals;
  // A file server sees the log's writes late, and has its own clock.
  const bool is_exact = !node.epoch->may_have_crashed &&
                        !node.epoch->is_on_network &&
                        !node.info.is_on_network() &&
                        node.epoch->segment.written_at % std::nano::den != 0;
  const Nanos slack = is_exact ? 20ms : 2s;
  return now.modified_at() <= node.epoch->segment.written_at + slack.count();
}

Result<Survey> Survey::Take(const History& history,
                            const std::string& working_directory) {
  Survey survey;
  if (const Status visited = survey.Visit(history.root(), ""); !visited) {
    survey.RestoreModes();
    return std::unexpected(visited.error());
  }
  survey.FindOtherLinks(history, working_directory);
  return survey;
}

void Survey::RestoreModes() {
  for (; !unlocked_.empty(); unlocked_.pop_back()) {
    ::chmod(unlocked_.back().path.c_str(), unlocked_.back().info.mode());
  }
}

const Sighting* Survey::At(const Entry& entry) const {
  const auto found = entries_.find(&entry);
  return found == entries_.end() ? nullptr : &all_[found->second];
}

const Sighting* Survey::Of(const Node& node) const {
  const auto found = nodes_.find(&node);
  return found == nodes_.end() ? nullptr : &all_[found->second];
}

void Survey::Add(Sighting sighting) {
  entries_.emplace(sighting.entry, all_.size());
  nodes_.emplace(sighting.node, all_.size());
  all_.push_back(std::move(sighting));
}

Status Survey::Visit(const Node& directory, const std::string& path) {
  for (const auto& [name, entry] : directory.children) {
    const std::string child = path + "/" + name;
    const auto now = ReadInfo(child);
    if (!now) {
      const int error = now.error().sys_errno;
      SSI_TRY(error == ENOENT || error == ENOTDIR || error == ESTALE
                  ? FileInfo()
                  : now);
      continue;
    }
    const bool is_passed =
        entry->last != nullptr && entry->last->origin == Node::Origin::kPassed;
    const Node* same = is_passed ? entry->last : Identify(*entry, *now);
    const Node* node =
        same != nullptr ? same : IdentifyCopy(*entry, child, *now);
    const bool is_first = node != nullptr && Of(*node) == nullptr;
    Add({child, *now, is_first || !S_ISDIR(now->mode()) ? node : nullptr, entry,
         same == nullptr});
    if (is_first && IsLockedByJob(*node, *now) &&
        ::chmod(child.c_str(), now->mode() | S_IRWXU) == 0) {
      unlocked_.push_back(all_.back());
    }
    SSI_TRY(is_first ? Visit(*node, child) : Status());
  }
  return {};
}

// A file whose known names the job has removed may live on under another, to
// which it should be linked again. Only a search can find that, so it is
// bounded.
void Survey::FindOtherLinks(const History& history,
                            const std::string& working_directory) {
  std::map<std::uint64_t, const Node*> wanted;
  std::deque<std::string> queue;
  for (const Node& node : history.nodes()) {
    if (node.origin == Node::Origin::kFound && node.was_removed &&
        node.links > 0 && node.info.links() > 1 && Of(node) == nullptr) {
      wanted[node.inodes.back().inode()] = &node;
      queue.push_back(DirectoryOf(OriginalPath(*node.entries.front())));
    }
  }
  queue.push_back(working_directory);
  std::vector<std::string> further = {DirectoryOf(working_directory)};
  for (const Sighting& sighting : all_) {
    if (sighting.entry->use != Entry::Use::kUnchanged) {
      queue.push_back(DirectoryOf(sighting.path));
    }
  }
  std::set<std::string> seen;
  for (int budget = 100'000; !wanted.empty() && !queue.empty() && budget > 0;
       queue.pop_front()) {
    std::error_code error;
    const bool is_new = seen.insert(queue.front()).second;
    for (std::filesystem::directory_iterator at(queue.front(), error), end;
         is_new && !error && at != end && budget-- > 0; at.increment(error)) {
      const FileInfo info = ReadCachedInfo(at->path()).value_or(FileInfo());
      const auto match = wanted.find(info.inode());
      if (S_ISDIR(info.mode())) {
        queue.push_back(at->path());
      } else if (match != wanted.end() && IsInodeOf(*match->second, info)) {
        Add({at->path(), info, match->second});
        wanted.erase(match);
      }
    }
    if (queue.size() == 1) {
      std::ranges::move(std::exchange(further, {}), std::back_inserter(queue));
    }
  }
}

}  // namespace ssi::undo
