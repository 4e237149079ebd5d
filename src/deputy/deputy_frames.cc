// Deputy: dispatches the frames received from the remote node.
#include <sys/syscall.h>

#include <cstring>
#include <vector>

#include <spdlog/spdlog.h>

#include "deputy/deputy.h"
#include "migration/move_wire.h"
#include "process/cpu/cpu_features.h"
#include "proto/allocation_frames.h"
#include "proto/message.h"
#include "proto/order_frames.h"
#include "proto/session_frames.h"
#include "supervisor/call_payload.h"

namespace ssi {

namespace session = proto::session;

namespace {

Status OnSignalAnswer(HomeProcess& process,
                      std::span<const std::byte> payload) {
  wire::SignalAnswer answer;
  SSI_TRY(proto::DecodeMessage(payload, answer));
  if (auto* asked = process.threads.Find(HostPid{answer.thread()})) {
    asked->home_signals.OnAnswer(answer);
  }
  return {};
}

// Returns the target pid of a process_vm_readv or process_vm_writev request,
// and 0 for other syscalls.
HostPid ProcessVmTarget(std::span<const std::byte> payload) {
  std::uint32_t nr = 0;  // the first field of a request
  if (payload.size() < sizeof nr) {
    return {};
  }
  std::memcpy(&nr, payload.data(), sizeof nr);
  if (nr != SYS_process_vm_readv && nr != SYS_process_vm_writev) {
    return {};
  }
  auto request = supervisor::DecodeRequest(payload);
  return request ? HostPid{static_cast<pid_t>(request->head.args[0])}
                 : HostPid{};
}

}  // namespace

// ---- frames to and from the remote ------------------------------------------

bool Deputy::SendToRemote(
    proto::FrameType type, std::uint64_t id,
    std::initializer_list<std::span<const std::byte>> parts) {
  const bool can = process_.session && process_.session->Open();
  if (can) {
    process_.session->channel().Send(type, 0, id, parts);
  }
  return can;
}

void Deputy::Transmit(proto::FrameType type,
                      const google::protobuf::MessageLite& message,
                      std::uint64_t id) {
  if (auto bytes = proto::EncodeMessage(message)) {
    SendToRemote(type, id, {*bytes});
  }
}

void Deputy::OnFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload) {
  WriteBehind& writes = process_.open_files->writes();
  if (header.type == session::kWrite ? writes.HasWaiting()
                                     : writes.IsBehind()) {
    writes.After(
        [this, header, copy = std::vector(payload.begin(), payload.end())] {
          TakeFrame(header, copy);
        });
  } else {
    TakeFrame(header, payload);
  }
}

void Deputy::TakeFrame(const proto::FrameHeader& header,
                       std::span<const std::byte> payload) {
  if (process_.fiber.IsSuspended()) {
    process_.fiber.After(
        [this, header, copy = std::vector(payload.begin(), payload.end())] {
          OnFrame(header, copy);
        });
    return;
  }
  // A migration or a fork acts as a fence too (fs/order/access_order.h).
  if (header.type == session::kFence || header.type == session::kSettled ||
      header.type == session::kLife) {
    context_.changes->Check();
  }
  auto check = [this](const Status& status) {
    if (!status) {
      spdlog::error("process {}: node {}: {}", Raw(process_.pid),
                    process_.session ? process_.session->node() : "?",
                    status.error().message);
      process_.session.reset();
      OnSessionClosed(status.error());
    }
  };
  if (header.type == session::kMapFile) {  // the file may have to be hashed
    process_.fiber.Run(
        [this, header, copy = std::vector(payload.begin(), payload.end())] {
          return OnFileFrame(header, copy);
        },
        check);
  } else {
    check(HandleFrame(header, payload));
  }
}

// Handles a frame on the secondary link of an onward migration: from the target
// before GO, from the source afterwards.
void Deputy::OnOtherFrame(const proto::FrameHeader& header,
                          std::span<const std::byte> payload) {
  if (header.type == session::kEnded) {
    DropOtherSession();
    return;
  }
  if (header.type != session::kMove || !move_) {
    return;
  }
  auto status = move_->OnFrame(HomeMove::Link::kOther, payload);
  if (!status) {
    spdlog::error("process {}: node {}: {}", Raw(process_.pid),
                  process_.other_session->node(), status.error().message);
    process_.other_session.reset();
    OnOtherClosed(status.error());
  }
}

Status Deputy::OnCall(HomeThread& thread, const proto::FrameHeader& header,
                      std::span<const std::byte> payload) {
  if (const int error =
          process_.open_files->writes().ErrorFor(header.id, payload);
      error != 0) {
    supervisor::CallReply reply;
    reply.head.result = -error;
    CallHooks().reply(header.id, reply);
    return {};
  }
  process_.open_files->reads().BeforeCall(header.id, payload);
  if (process_.session) {
    process_.open_files->router().OnCall(payload,
                                         process_.NodeForFiles(context_));
  }
  const bool following = (header.flags & session::kFollowing) != 0;
  if (const HostPid other = ProcessVmTarget(payload);
      other != HostPid{} && other != process_.pid) {
    auto then = [this, tid = thread.tid, id = header.id, following,
                 copy = std::vector(payload.begin(), payload.end())] {
      if (auto* waits = process_.threads.Find(tid)) {
        (void)waits->calls.OnCall(id, following, copy);
      }
    };
    if (hooks_.bring_home(other, std::move(then))) {
      return {};
    }
  }
  return thread.calls.OnCall(header.id, following, payload);
}

Status Deputy::HandleFrame(const proto::FrameHeader& header,
                           std::span<const std::byte> payload) {
  auto* thread =
      process_.threads.Find(HostPid{session::ThreadOfCall(header.id)});
  if (thread != nullptr) {
    if (header.type == session::kCall) {
      context_.loop.EventArrived();
      return OnCall(*thread, header, payload);
    }
    if (header.type == session::kRemoteAccess) {
      context_.loop.EventArrived();
      return thread->calls.OnRemoteAccess(header.id, payload);
    }
    if (header.type == session::kChange) {
      return thread->calls.OnChange(
          header.id, (header.flags & session::kAnswerWanted) != 0, payload);
    }
    if (header.type == session::kCancel) {
      thread->home_signals.OnCancel(header.id);
      return {};
    }
  }
  if (header.type == session::kLife && process_.Away()) {
    return OnLifecycleRequest(payload);
  }
  if (header.type == session::kMove) {
    return move_ ? move_->OnFrame(HomeMove::Link::kOfProcess, payload)
                 : Status();
  }
  if (header.type == session::kSettled) {
    if (move_) {
      move_->OnSettled();
    }
    return {};
  }
  if (header.type == session::kOnwardReady) {
    return OnOnwardReady(payload);
  }
  if (header.type == session::kSignalAnswer) {
    return OnSignalAnswer(process_, payload);
  }
  if (header.type == session::kExit) {
    return OnExit(payload);
  }
  if (header.type == session::kComeHome) {
    return OnComeHome(payload);
  }
  if (header.type == proto::kNodeEnds) {
    MarkUrgent();  // a repeated request ends the pre-copy
    hooks_.evicted([this, copy = std::vector(payload.begin(), payload.end())] {
      (void)OnComeHome(copy);
    });
    return {};
  }
  if (header.type == session::kUsage) {
    return OnUsage(header.id, payload);
  }
  return OnFileFrame(header, payload);
}

Status Deputy::OnUsage(std::uint64_t passed,
                       std::span<const std::byte> payload) {
  wire::Usage usage;
  SSI_TRY(proto::DecodeMessage(payload, usage));
  usage_.OnReport(usage);
  if (Away() && process_.stand_in && !usage.cpu_only()) {
    process_.stand_in->NotePeakRss(usage.peak_rss());
    process_.open_files->reads().DropClosed();
  }
  if (move_) {
    move_->OnUsage(usage_.memory(), passed);
  }
  return {};
}

Status Deputy::OnFileFrame(const proto::FrameHeader& header,
                           std::span<const std::byte> payload) {
  return process_.Away() || HomeFiles::AcceptsAfterReturn(header.type)
             ? process_.open_files->OnFrame(header, payload)
             : Status();  // ignore kEnded and late frames
}

bool Deputy::AskForCpu() {
  return process_.Away() && SendToRemote(session::kAskCpu);
}

Status Deputy::OnComeHome(std::span<const std::byte> payload) {
  wire::ComeHome come;
  SSI_TRY(proto::DecodeMessage(payload, come));
  placement::Need need;
  if (come.number() >= 0 && !come.stay_home()) {
    need.call = static_cast<int>(come.number());
  }
  need.thread = HostPid{come.thread()};
  if (come.reason() == kLacksInstruction) {
    process_.unfit_nodes.insert(Where());
  }
  need.returns = come.returns();
  need.reason = come.reason().substr(0, migration::kMaxPeerText);
  MarkUrgent();
  Feed(placement::Needed{std::move(need), usage_.SinceArrival()});
  return {};
}

}  // namespace ssi
