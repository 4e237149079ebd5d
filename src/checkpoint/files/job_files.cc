#include "checkpoint/files/job_files.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

namespace ssi::checkpoint {

namespace {

// Allows for a file server's clock skew; saving too much is harmless.
constexpr std::int64_t kMaxClockSkew = 1'000'000'000;

Difference Undoable(Difference::Kind kind, const JobFile& then) {
  Difference difference;
  difference.kind = kind;
  difference.path = then.path();
  difference.size_then = then.size();
  difference.mode_then = then.mode();
  difference.modified_then = then.modified_at();
  difference.inode_then = then.inode();
  difference.stored = then.stored();
  difference.can_be_undone = then.copy() == JobFile::SAVED;
  difference.left_out = then.copy() == JobFile::LEFT_OUT;
  difference.is_memory = then.is_memory() && difference.can_be_undone;
  return difference;
}

}  // namespace

bool MayHaveChanged(const FoundFile& file, std::int64_t started_at) {
  return file.open_for_writing || std::max(file.modified_at, file.changed_at) >=
                                      started_at - kMaxClockSkew;
}

Choice ChooseWithin(std::vector<FoundFile> files, std::uint64_t limit) {
  std::sort(files.begin(), files.end(),
            [](const FoundFile& a, const FoundFile& b) {
              return std::tuple(!a.open_for_writing, a.size, a.path) <
                     std::tuple(!b.open_for_writing, b.size, b.path);
            });
  Choice choice;
  for (auto& file : files) {
    const std::uint64_t data = file.size - file.holes;
    const bool fits = data <= limit;
    limit -= fits ? data : 0;
    (fits ? choice.copied : choice.left_out).push_back(std::move(file));
  }
  return choice;
}

std::vector<Difference> FindDifferences(
    const Manifest& manifest, const std::vector<FoundFile>& now,
    const std::function<bool(const JobFile&)>& is_equal) {
  std::map<std::string, const FoundFile*> left;
  for (const auto& file : now) {
    left.emplace(file.path, &file);
  }
  std::vector<Difference> differences;
  for (const auto& then : manifest.files()) {
    auto at = left.find(then.path());
    if (at == left.end()) {
      differences.push_back(Undoable(Difference::Kind::kGone, then));
      continue;
    }
    const FoundFile& file = *at->second;
    left.erase(at);
    const bool is_saved = then.copy() == JobFile::SAVED;
    // Writes through a mapping do not update the mtime, and Lustre's has whole
    // seconds.
    const bool time_tells =
        !(is_saved &&
          (then.is_memory() || then.modified_at() % 1'000'000'000 == 0));
    const bool is_same =
        file.size == then.size() &&
        ((time_tells && file.modified_at == then.modified_at()) ||
         (is_saved && is_equal(then)));
    if (!is_same) {
      differences.push_back(Undoable(Difference::Kind::kChanged, then));
      differences.back().size_now = file.size;
    } else if (file.mode != then.mode()) {
      differences.push_back(Undoable(Difference::Kind::kMode, then));
      differences.back().can_be_undone = true;
    }
  }
  for (const auto& [path, file] : left) {
    Difference difference;
    difference.kind = Difference::Kind::kNew;
    difference.path = path;
    difference.size_now = file->size;
    difference.can_be_undone = true;
    differences.push_back(std::move(difference));
  }
  return differences;
}

std::string Describe(const Difference& difference) {
  std::string text = difference.path;
  if (!difference.renamed_to.empty()) {
    return text + " was renamed to " + difference.renamed_to;
  }
  switch (difference.kind) {
    case Difference::Kind::kNew:
      text += " is new";
      break;
    case Difference::Kind::kMode:
      text += " has different permissions";
      break;
    case Difference::Kind::kGone:
      text += " is gone";
      break;
    case Difference::Kind::kChanged:
      text += " was changed";
      if (difference.size_now != difference.size_then) {
        text += fmt::format(": {} bytes, {} at the checkpoint",
                            difference.size_now, difference.size_then);
      }
      break;
  }
  return difference.can_be_undone
             ? text
             : text + " (the checkpoint has no copy of it)";
}

}  // namespace ssi::checkpoint
