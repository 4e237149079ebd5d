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
#include "tasks/ended_output.h"
#include "tasks/submitted/job_logs.h"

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

Status PrintLogs(const NamedProcess& task, bool follows) {
  LogPrinter printer;
  for (bool was_found = false;;) {
    tasks::OutputAnswer answer;
    const Status asked = Inspect(task, printer.NextQuery(), answer);
    if (!asked && asked.error().sys_errno == EBUSY) {
      std::this_thread::sleep_for(kLogsPause);
      continue;
    }
    if (!asked) {
      const auto ended =
          task.node.empty() ? tasks::ReadEndedOutput(task.pid) : std::nullopt;
      SSI_TRY(ended ? printer.Print(*ended) : false);
      return ended || (was_found && asked.error().sys_errno == ESRCH) ? Status()
                                                                      : asked;
    }
    was_found = true;
    SSI_ASSIGN(const bool has_news, printer.Print(answer));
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
      "logs", "Print the output of a submitted job or a direct task");
  logs->add_flag("-f,--follow", *follows, "Keep printing until the task ends");
  auto job = std::make_shared<std::string>();
  AddProcessOrJob(*logs, *task, *job)->required();
  logs->callback([task, job, follows, &status] {
    const Status printed = job->empty() ? PrintLogs(*task, *follows)
                                        : queue::PrintJobLogs(*job, *follows);
    status = printed ? 0 : Complain(printed.error().message);
  });
}

}  // namespace ssi
