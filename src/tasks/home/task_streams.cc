#include "tasks/home/task_streams.h"

#include <sys/stat.h>
#include <unistd.h>

#include <csignal>

namespace ssi::tasks {

TaskStreams::TaskStreams(Loop& loop, const Options& options,
                         const BatchSetup& setup, Hooks hooks)
    : loop_(loop),
      setup_(setup),
      hooks_(std::move(hooks)),
      writer_(loop, hooks_.on_empty),
      input_(options.command.empty() ? nullptr
                                     : InputSource::Make(loop, STDIN_FILENO)) {}

LiveOutput* TaskStreams::OutputOf(std::uint64_t task) {
  if (!setup_.streams_output()) {
    return nullptr;
  }
  auto& output = outputs_[task];
  if (!output) {
    struct stat info {};
    (void)::fstat(STDOUT_FILENO, &info);
    const bool is_log = setup_.command().empty() || setup_.merges_output() ||
                        S_ISCHR(info.st_mode);
    output = std::make_shared<LiveOutput>(
        loop_, writer_, is_log ? LiveOutput::Use::kLog : LiveOutput::Use::kData,
        setup_.command().empty()
            ? earlier_lines_
            : batch::EarlierOutput::OfCommand(setup_.run_directory() +
                                              "/output-start"),
        LiveOutput::Hooks{std::bind_front(hooks_.command, task),
                          std::bind_front(hooks_.say, task)});
  }
  return output.get();
}

void TaskStreams::OnLateOutput(const StreamData& output) {
  writer_.Add({output.stream() == 0 ? STDOUT_FILENO : STDERR_FILENO,
               output.data(), 0, nullptr},
              [](const auto& /*outcome*/) {});
}

void TaskStreams::OnInputWanted(const StreamData& wanted) {
  const auto answer = [this, wanted](Result<std::string> data) {
    TaskCommand command;
    if (data) {
      command.mutable_input()->set_offset(wanted.offset());
      command.mutable_input()->set_data(*std::move(data));
    } else {
      command.set_fail(data.error().message);
    }
    hooks_.command(wanted.task(), std::move(command));
  };
  if (input_) {
    input_->Peek(wanted.offset(), answer);
  } else if (wanted.offset() == 0) {
    answer(std::string());
  } else {
    hooks_.say(
        wanted.task(),
        "it has not reached the end of its standard input; if it waits for "
        "that, kill ssirun with -9 and resume it with the same input");
  }
}

// A task that still runs may handle the signal and go on printing.
void TaskStreams::OnCancelled() {
  for (const auto& [task, output] : outputs_) {
    if (output->is_finishing()) {
      writer_.LimitWaiting();
    }
  }
}

void TaskStreams::Finish(const TaskEvent& end, batch::TaskResult result,
                         std::function<void(batch::TaskResult)> done) {
  if (input_) {
    input_->Finish(end.input());
  }
  LiveOutput* output = OutputOf(end.id().task());
  if (output == nullptr) {
    done(std::move(result));
    return;
  }
  if (end.kind() == TaskEvent::CANCELLED) {
    writer_.LimitWaiting();
  }
  output->Finish(std::move(result),
                 [this, output, task = end.id().task(),
                  done = std::move(done)](batch::TaskResult rest) {
                   // A line whose output nobody has read is not done.
                   if (output->has_lost_reader() && setup_.command().empty() &&
                       rest.wait_status == 0) {
                     rest.wait_status = SIGPIPE;
                   }
                   loop_.Post([caller = outputs_.extract(task).mapped()] {});
                   done(std::move(rest));
                 });
}

}  // namespace ssi::tasks
