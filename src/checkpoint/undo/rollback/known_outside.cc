#include "checkpoint/undo/rollback/known_outside.h"

#include <sys/stat.h>

#include <algorithm>
#include <ranges>

#include "base/strings.h"
#include "checkpoint/undo/log/displaced_files.h"
#include "checkpoint/undo/log/file_io.h"
#include "checkpoint/undo/rollback/ownership.h"

namespace ssi::undo {

namespace {

// A job that skips work skips its beginning, so a file's first lines tell.
constexpr std::uint64_t kMaxCheckedBytes = 64 << 10;

void AddLines(const std::string& path, const Extents& appended,
              const std::string& host, std::vector<Displaced>& items) {
  std::string text;
  for (const Extent& part : appended) {
    if (text.size() < kMaxCheckedBytes) {
      text += ReadPart(
          path,
          {part.offset, std::min(part.length, kMaxCheckedBytes - text.size())});
    }
  }
  // The last line may be incomplete.
  text.erase(text.rfind('\n') + 1);
  for (const std::string& line : SplitAt(text, '\n')) {
    Displaced& item = items.emplace_back();
    item.set_path(path);
    item.set_line(WithoutTimeAndPlace(line, host));
  }
}

void AddFile(const Sighting& now, std::vector<Displaced>& items) {
  Displaced& item = items.emplace_back();
  item.set_path(now.path);
  *item.mutable_info() = now.info;
  item.set_is_new(now.entry == nullptr || now.entry->original == nullptr);
  AddXattrs(ReadXattrs(now.path), *item.mutable_xattrs());
}

void AddIfClosed(const Plan& plan, const Sighting& now, const std::string& host,
                 std::vector<Displaced>& items) {
  using enum Plan::Action;
  const Node& node = *now.node;
  const Plan::Action action = plan.ActionOf(node);
  const bool is_appended =
      IsAppendOnly(node) && !node.contents.appended.empty();
  if (is_appended && (action == kDiscard || action == kTruncate)) {
    const std::uint64_t from = action == kDiscard ? 0 : node.info.size();
    AddLines(now.path, {{from, now.info.size() - from}}, host, items);
  } else if (!node.open_flags &&
             (action == kDiscard ||
              (action == kRewrite && node.HasAllContents()))) {
    AddFile(now, items);
  }
}

}  // namespace

std::vector<Displaced> FindKnownOutside(const Plan& plan,
                                        const std::set<std::string>& open) {
  const History& history = *plan.history;
  const auto matters = [&history](const std::string& path) {
    return !history.IsLog(path) && !history.IsInCache(path);
  };
  const auto host_of = [&history](const Node* node) {
    return (node != nullptr && node->epoch != nullptr ? *node->epoch
                                                      : history.epochs().back())
        .segment.start.host();
  };
  std::vector<Displaced> items;
  bool has_effect = history.has_connected() || !history.submissions().empty();
  for (const Sighting& now : plan.survey.all()) {
    // These lines stay. If the job omits one, it has skipped the work before.
    if (const auto shared = plan.repeats.find(now.path);
        shared != plan.repeats.end() && matters(now.path)) {
      AddLines(now.path, shared->second, host_of(now.node), items);
      has_effect = true;
    }
  }
  for (const Sighting& now : plan.survey.all()) {
    if (has_effect && now.node != nullptr && S_ISREG(now.info.mode()) &&
        matters(now.path) && !now.node->is_stream &&
        !open.contains(OriginalPath(*now.node->entries.front()))) {
      AddIfClosed(plan, now, host_of(now.node), items);
    }
  }
  return items;
}

}  // namespace ssi::undo
