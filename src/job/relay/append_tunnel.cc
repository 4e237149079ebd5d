#include "job/relay/append_tunnel.h"

#include <fcntl.h>
#include <unistd.h>

#include <optional>
#include <utility>

#include "process/procfs/proc_files.h"

namespace ssi {

OutputPaths RelayedOutputFiles(const checkpoint::Streams& streams) {
  OutputPaths paths;
  for (const int fd : {STDOUT_FILENO, STDERR_FILENO}) {
    const auto stream = static_cast<std::size_t>(fd);
    if (!streams.files().at(stream) && checkpoint::Streams::IsFile(fd)) {
      paths[stream] = FdTarget(HostPid{::getpid()}, fd);
    }
  }
  return paths;
}

void AppendSender::Forward(ReceivedQuery query) {
  const auto target = StatFile(query.fd.get());
  std::optional<std::uint64_t> found;
  for (const auto& [stream, file] : files_) {
    if (target && target->file_system == file.file_system &&
        target->inode == file.inode) {
      tunnel_.ReadBuffered(stream);
      found = stream;
    }
  }
  if (!found) {
    query.Answer("");
    return;
  }
  tunnel_.SendFrame(kTunnelAppend, *found, query.text);
  unanswered_.push_back(std::move(query));
}

bool AppendSender::OnFrame(const proto::FrameHeader& header,
                           std::string_view payload) {
  if (header.type == kTunnelOutputFile) {
    if (const auto file = StatFile(std::string(payload))) {
      files_[header.id] = *file;
    }
    return true;
  }
  if (header.type != kTunnelAppend || unanswered_.empty()) {
    return false;
  }
  unanswered_.front().Answer(payload);
  unanswered_.pop_front();
  return true;
}

void AppendReceiver::Announce(const OutputPaths& paths) {
  for (const auto& [stream, path] : paths) {
    if (auto file = Open(path, O_PATH)) {
      files_[stream] = *std::move(file);
      tunnel_.SendFrame(kTunnelOutputFile, stream, path);
    }
  }
}

bool AppendReceiver::OnFrame(const proto::FrameHeader& header,
                             std::string_view payload) {
  if (header.type != kTunnelAppend || !files_.contains(header.id)) {
    return false;
  }
  undelivered_.push_back({header.id, std::string(payload)});
  Deliver();
  return true;
}

void AppendReceiver::Deliver() {
  for (const auto& [stream, file] : files_) {
    if (!tunnel_.Unwritten(stream).empty()) {
      return;
    }
  }
  for (; !undelivered_.empty(); undelivered_.pop_front()) {
    const auto& [stream, data] = undelivered_.front();
    const auto answer =
        AskRelay(RelayQuery::kAppend, data, files_.at(stream).get());
    tunnel_.SendFrame(kTunnelAppend, stream, answer.value_or(""));
  }
}

}  // namespace ssi
