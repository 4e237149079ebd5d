#include "tasks/host/host_log.h"

#include "proto/message.h"

namespace ssi::tasks {

Status HostLog::Create(const std::string& path) {
  SSI_ASSIGN(file_, undo::RecordWriter::Create(path));
  return {};
}

void HostLog::Add(const TaskEvent& event) {
  file_->Append(proto::Serialize(event));
  // Nobody relies on a start before DETACHED follows it.
  if (event.kind() != TaskEvent::STARTED) {
    (void)file_->Flush();
  }
  if (event.kind() != TaskEvent::STARTED &&
      event.kind() != TaskEvent::ATTACHED) {
    SyncSoon();
  }
}

Status HostLog::Sync() {
  return file_->Sync();
}

void HostLog::SyncSoon() {
  if (!timer_.running()) {
    timer_.Start(std::chrono::seconds(1), [this] {
      if (!Sync()) {
        SyncSoon();
      }
    });
  }
}

}  // namespace ssi::tasks
