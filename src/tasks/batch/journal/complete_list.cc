#include "tasks/batch/journal/complete_list.h"

#include <fcntl.h>

#include <algorithm>

#include "tasks/batch/failed_lines.h"
#include "tasks/batch/journal/find_journal.h"

namespace ssi::batch {

namespace {

struct ListContents {
  bool edited = false;
  bool ends_line = true;
  std::vector<bool> has;  // by id
};

// Returns whether a crash can have left `rest` at the end of the list.
bool IsTornLine(std::string_view rest, const History& history,
                const TextStore& texts) {
  rest = rest.substr(0, rest.find('\0'));
  return rest.empty() ||
         std::ranges::any_of(history.source().steps, [&](const auto& step) {
           return (step.id == 0 ? BarrierText(step.barrier)
                                : texts.At(step.id - 1))
               .starts_with(rest);
         });
}

Result<ListContents> ReadList(const std::string& list, History& history,
                              const TextStore& texts) {
  ListContents contents;
  contents.has.resize(history.lines() + 1);
  const auto on_line = [&](std::string_view line) {
    if (const auto id = history.Match(line)) {
      contents.has[*id] = true;
    } else if (BarrierOf(line) == Barrier::kNone && !line.contains('\0')) {
      contents.edited = true;
    }
    return true;
  };
  SSI_ASSIGN(const UniqueFd file, Open(list, O_RDONLY));
  SSI_ASSIGN(const std::string rest, ForEachLineOf(file.get(), on_line));
  contents.ends_line = rest.empty();
  if (contents.edited || !IsTornLine(rest, history, texts)) {
    on_line(rest);
  }
  return contents;
}

}  // namespace

Status CompleteList(JournalFile& journal, const std::string& list) {
  TextStore texts;
  History history(ListName(journal, list), &texts);
  SSI_TRY(Replay(journal, history));
  SSI_ASSIGN(FailedLines lines, FailedLines::Open(list, ""));
  SSI_ASSIGN(const ListContents old, ReadList(list, history, texts));
  if (!old.edited) {
    SSI_TRY(lines.Clear());
  } else if (!old.ends_line) {
    SSI_TRY(lines.Add(""));
  }
  bool has_lines = old.edited;
  Barrier barrier = Barrier::kNone;
  for (const auto& step : history.source().steps) {
    barrier = std::max(barrier, step.barrier);
    if (step.id == 0 || history.line(step.id).done_in != 0 ||
        (old.edited && (old.has[step.id] || history.failed(step.id)))) {
      continue;
    }
    SSI_TRY(
        lines.Add(texts.At(step.id - 1), has_lines ? barrier : Barrier::kNone));
    has_lines = true;
    barrier = Barrier::kNone;
  }
  SSI_TRY(lines.Sync());
  lines.Keep();
  journal.Append(fmt::format("end {}", history.source().number));
  (void)journal.Flush();  // or else the next run completes it again
  return {};
}

}  // namespace ssi::batch
