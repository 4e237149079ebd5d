#include "checkpoint/undo/log/displaced_files.h"

#include <unistd.h>

#include <algorithm>
#include <ranges>
#include <regex>
#include <utility>

#include "base/files.h"
#include "base/path_names.h"
#include "base/this_machine.h"
#include "checkpoint/store/directories.h"

namespace ssi::undo {

namespace {

constexpr std::size_t kMaxComparedBytes = 500;  // of a line

}  // namespace

std::string WithoutTimeAndPlace(std::string_view line,
                                const std::string& host) {
  static const std::regex moment(
      R"(\d{4}[-/]\d\d[-/]\d\d|\d\d?:\d\d:\d\d(\.\d+|,\d{3}\b)?( [AP]M)?|)"
      R"((Mon|Tue|Wed|Thu|Fri|Sat|Sun),? +(\w{3} +\d\d?|\d\d? \w{3}))");
  std::string text = std::regex_replace(
      std::string(line.substr(0, kMaxComparedBytes)), moment, "");
  const auto is_in_word = [&text](std::size_t at) {
    return at < text.size() &&
           std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (const std::string& name : {host, host.substr(0, host.find('.'))}) {
    for (auto at = text.find(name); at != std::string::npos && !name.empty();
         at = text.find(name, at + 1)) {
      if (!is_in_word(at - 1) && !is_in_word(at + name.size())) {
        text.erase(at, name.size());
      }
    }
  }
  return text + "\n";
}

DisplacedFiles::DisplacedFiles(std::string store)
    : path_(std::move(store) + "/ssi-undo/displaced") {
  const auto bytes = ReadFile(path_, SIZE_MAX);
  DisplacedList list;
  if (!bytes && bytes.error().sys_errno != ENOENT) {
    read_ = std::unexpected(bytes.error());
  } else if (bytes && !list.ParseFromString(*bytes)) {
    read_ = Fail(ErrorCode::kInvalid, "{} is damaged", path_);
  }
  for (const Displaced& item : list.items()) {
    items_[{item.path(), item.line()}] = item;
  }
}

Status DisplacedFiles::Add(const std::vector<Displaced>& more, unsigned first) {
  for (Displaced& item : items_ | std::views::values) {
    if (item.made_in() >= first) {
      item.clear_made_in();
      is_changed_ = true;
    }
  }
  for (const Displaced& item : more) {
    items_[{item.path(), item.line()}] = item;
    is_changed_ = true;
  }
  return Store();
}

void DisplacedFiles::Strike(Displaced& item) {
  if (item.made_in() == 0) {
    item.set_made_in(segment_);
    is_changed_ = true;
  }
}

void DisplacedFiles::OnMade(const std::string& path) {
  if (const auto item = items_.find({path, ""}); item != items_.end()) {
    Strike(item->second);
  }
}

void DisplacedFiles::OnRenamed(const std::string& from, const std::string& to) {
  OnMade(to);
  const std::string below = to + "/";
  for (auto at = items_.lower_bound({below, ""});
       at != items_.end() && at->second.path().starts_with(below); ++at) {
    const std::string source = from + at->second.path().substr(to.size());
    if (::access(source.c_str(), F_OK) == 0) {
      Strike(at->second);
    }
  }
}

bool DisplacedFiles::AwaitsLines(const std::string& path) const {
  const auto next = items_.upper_bound({path, ""});
  return next != items_.end() && next->second.path() == path;
}

void DisplacedFiles::OnAppend(const std::string& path, std::string_view data) {
  std::string& line = partial_lines_[path];
  while (!data.empty()) {
    const auto end = data.find('\n');
    line += data.substr(0, std::min(end, kMaxComparedBytes - line.size()));
    const auto item =
        items_.find({path, WithoutTimeAndPlace(line, HostName())});
    if (item != items_.end()) {
      Strike(item->second);
    }
    if (end == std::string_view::npos) {
      break;
    }
    line.clear();
    data.remove_prefix(end + 1);
  }
}

Status DisplacedFiles::Store() {
  if (!read_ || !is_changed_) {
    return read_;
  }
  DisplacedList list;
  for (const Displaced& item : items_ | std::views::values) {
    *list.add_items() = item;
  }
  SSI_TRY(WriteFileAtomically(path_, list.SerializeAsString(), 0600));
  is_changed_ = false;
  return checkpoint::SyncPath(DirectoryOf(path_));
}

std::vector<Displaced> DisplacedFiles::Missing() const {
  return items_ | std::views::values |
         std::views::filter(
             [](const Displaced& item) { return item.made_in() == 0; }) |
         std::ranges::to<std::vector>();
}

Status DisplacedFiles::Clear() {
  is_changed_ = !std::exchange(items_, {}).empty();
  return Store();
}

}  // namespace ssi::undo
