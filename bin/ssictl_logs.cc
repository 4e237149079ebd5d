#include "ssictl_logs.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <thread>

#include "base/files.h"
#include "base/unique_fd.h"
#include "ssictl_ask.h"
#include "tasks/accounting/states.h"
#include "tasks/batch/ended_output.h"
#include "tasks/batch/line_server.h"
#include "tasks/submitted/job_logs.h"
#include "tasks/submitted/overview.h"

namespace ssi {

namespace {

constexpr std::chrono::milliseconds kLogsPause{500};

class LogPrinter {
 public:
  // Prints what is new, and returns whether there was any.
  Result<bool> Print(const tasks::OutputAnswer& answer) {
    bool has_news = false;
    for (int i = 0; i < std::min(answer.parts_size(), 2); ++i) {
      const tasks::OutputAnswer::Part& part = answer.parts(i);
      std::uint64_t& offset = offsets_.at(static_cast<std::size_t>(i));
      if (part.offset() > offset) {
        Complain(fmt::format(
            "{} of its standard {} are only where ssirun has printed them",
            FormatSize(part.offset() - offset), i == 0 ? "output" : "error"));
        offset = part.offset();
      }
      const std::string_view data =
          std::string_view(part.data())
              .substr(std::min<std::uint64_t>(offset - part.offset(),
                                              part.data().size()));
      SSI_TRY(WriteAll(STDOUT_FILENO + i, data.data(), data.size()));
      offset += data.size();
      has_news = has_news || !data.empty();
    }
    return has_news;
  }

  [[nodiscard]] tasks::InspectQuery NextQuery() const {
    tasks::InspectQuery query;
    query.mutable_output()->mutable_offsets()->Assign(offsets_.begin(),
                                                      offsets_.end());
    return query;
  }

 private:
  std::array<std::uint64_t, 2> offsets_{};
};

std::optional<tasks::OutputAnswer> KeptOutputOf(const std::string& id) {
  if (const auto line = batch::LineId::Parse(id)) {
    return batch::ReadEndedOutput({line->batch, line->serial});
  }
  const auto number = ParseNumber<std::int32_t>(id);
  return number
             ? batch::ReadEndedOutput(batch::OutputKey::OfDirectTask(*number))
             : std::nullopt;
}

// `error` is that of its batch, which knows only the tasks that it has taken.
Status ExplainMissingOutput(const std::string& id, const Error& error) {
  const auto listed = queue::ListTasks({.id = id});
  const accounting::Task task =
      listed ? listed->front().First() : accounting::Task();
  if (listed && task.starts() == 0) {
    return Fail(ErrorCode::kGone, "task {} has not started", id);
  }
  if (HasEnded(GetState(task))) {
    return Fail(ErrorCode::kGone,
                "the output of task {} is only where ssirun has printed it",
                id);
  }
  return std::unexpected(error);
}

Status PrintLogs(const std::string& id, bool follows) {
  LogPrinter printer;
  for (bool was_found = false;;) {
    const auto answer = AskAboutTask(id, printer.NextQuery());
    if (!answer && answer.error().sys_errno == EBUSY) {
      std::this_thread::sleep_for(kLogsPause);
      continue;
    }
    if (!answer) {
      const auto ended = KeptOutputOf(id);
      SSI_TRY(ended ? printer.Print(*ended) : false);
      return ended || (was_found && answer.error().sys_errno == ESRCH)
                 ? Status()
                 : ExplainMissingOutput(id, answer.error());
    }
    if (answer->parts().empty() && batch::LineId::Parse(id)) {
      return Fail(ErrorCode::kInvalid,
                  "under --no-group, the output of task {} is only where "
                  "ssirun prints it",
                  id);
    }
    was_found = true;
    SSI_ASSIGN(const bool has_news, printer.Print(*answer));
    if (!has_news && !follows) {
      return {};
    }
    if (!has_news) {
      std::this_thread::sleep_for(kLogsPause);
    }
  }
}

}  // namespace

void AddLogs(CLI::App& app, int& status) {
  auto task = std::make_shared<NamedProcess>();
  auto follows = std::make_shared<bool>(false);
  auto* logs = app.add_subcommand(
      "logs", "Print the output of a submitted job or a task");
  logs->add_flag("-f,--follow", *follows, "Keep printing until the task ends");
  auto job = std::make_shared<std::string>();
  AddProcessOrJob(*logs, *task, *job)->required();
  logs->callback([task, job, follows, &status] {
    const Status printed = job->empty() ? PrintLogs(NameOf(*task), *follows)
                           : batch::LineId::Parse(*job)
                               ? PrintLogs(*job, *follows)
                               : queue::PrintJobLogs(*job, *follows);
    status = printed ? 0 : Complain(printed.error().message);
  });
}

}  // namespace ssi
