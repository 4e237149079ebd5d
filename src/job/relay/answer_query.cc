#include "job/relay/answer_query.h"

#include <fcntl.h>
#include <unistd.h>

#include "checkpoint/memory/outside_sharers.h"
#include "checkpoint/streams/streams.h"
#include "fs/home/directory_watchers.h"
#include "fs/home/open_files.h"
#include "fs/home/path_state.h"
#include "fs/mapped/file_writers.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/file_credentials.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"
#include "supervisor/tracer/id_proxy.h"

namespace ssi {

namespace {

std::string YesIf(bool holds) {
  return std::string(holds ? kRelayYes : "");
}

HostPid ProcessOfPidFd(int fd) {
  return HostPid{static_cast<pid_t>(
      StatusNumber(FdInfo::ReadOwn(fd).text, "Pid").value_or(0))};
}

std::string NameOfPipe(int fd) {
  return FdTarget(HostPid{::getpid()}, fd);
}

checkpoint::Pump* FindFileOutput(std::span<checkpoint::Pump> outputs,
                                 const std::string& pipe) {
  const auto found = std::ranges::find_if(outputs, [&](const auto& output) {
    return output.sink && output.from() >= 0 &&
           NameOfPipe(output.from()) == pipe;
  });
  return found == outputs.end() ? nullptr : &*found;
}

// Returns the sink of `file`, or null if it is none of the outputs.
const checkpoint::FileSink* PrepareAppend(std::span<checkpoint::Pump> outputs,
                                          int file) {
  const auto wanted = StatFile(file);
  const checkpoint::FileSink* sink = nullptr;
  for (checkpoint::Pump& output : outputs) {
    const auto its = StatFile(output.to());
    if (output.sink && wanted && its &&
        its->file_system == wanted->file_system &&
        its->inode == wanted->inode) {
      sink = &*output.sink;
      // What the job has printed before must precede the append.
      output.Expedite();
      output.Run();
    }
  }
  return sink;
}

std::string AnswerAppend(const ReceivedQuery& query,
                         std::span<checkpoint::Pump> outputs) {
  const checkpoint::FileSink* sink = PrepareAppend(outputs, query.fd.get());
  if (sink == nullptr) {
    return YesIf(false);
  }
  auto [rest, end] = sink->filter_append(query.text);
  if (query.kind == RelayQuery::kAppend && !rest.empty()) {
    // The output's own fd need not append. An error that a file server defers
    // reaches that fd too; the job gets any other when it writes the rest.
    if (const auto file = Open(FdPath(HostPid{::getpid()}, query.fd.get()),
                               O_WRONLY | O_APPEND)) {
      rest.erase(0, sink->write(file->get(), rest).value_or(0));
      end = static_cast<std::uint64_t>(::lseek(file->get(), 0, SEEK_CUR));
    }
  }
  return FilteredAppend{std::move(rest), end}.ToText();
}

}  // namespace

std::vector<std::string> PipesToFiles(std::span<checkpoint::Pump> outputs) {
  std::vector<std::string> pipes;
  for (const checkpoint::Pump& output : outputs) {
    if (output.from() >= 0 && checkpoint::Streams::IsFile(output.to())) {
      pipes.push_back(NameOfPipe(output.from()));
    }
  }
  return pipes;
}

std::string AnswerTo(const ReceivedQuery& query, HostPid front,
                     std::span<checkpoint::Pump> outputs) {
  const std::string& text = query.text;
  const int fd = query.fd.get();
  switch (query.kind) {
    case RelayQuery::kHasWriters:
      return YesIf(AnyProcessWritesTo(text));
    case RelayQuery::kIsOwnedByRoot:
      return YesIf(IsOwnedByRoot(text));
    case RelayQuery::kWatches:
      return ListWatches();
    case RelayQuery::kCredentials:
      return FileCredentialsIn(ReadStatus(ProcessOfPidFd(fd)));
    case RelayQuery::kFdSharing:
      return DescribeFdSharing(ProcessOfPidFd(fd), front, text);
    case RelayQuery::kOutsideSharer:
      return checkpoint::FindOutsideSharer(ProcessOfPidFd(fd), text);
    case RelayQuery::kFilterAppend:
    case RelayQuery::kAppend:
      return AnswerAppend(query, outputs);
    case RelayQuery::kIdCall:
      return DecodeIdCall(text)
          .transform([fd](const IdCall& call) {
            return EncodeIdCall(AnswerIdCall(call, fd));
          })
          .value_or("");
    case RelayQuery::kWriteOutput:
      if (auto* output = FindFileOutput(outputs, NameOfPipe(fd))) {
        output->Append(text);
        return YesIf(true);
      }
  }
  return YesIf(false);
}

}  // namespace ssi
