#include "fs/mount/wait_reporter.h"

#include <chrono>

namespace ssi::mfs {

namespace {

constexpr std::chrono::milliseconds kInterval{200};

pid_t& Requester() {
  thread_local pid_t requester = 0;
  return requester;
}

}  // namespace

void WaitReporter::SetRequester(pid_t thread) {
  Requester() = thread;
}

void WaitReporter::Add(const std::string& node, Nanos waited) {
  if (Requester() == 0) {
    return;
  }
  const std::scoped_lock lock(mutex_);
  if (waits_.empty()) {
    changed_.notify_one();
  }
  auto& wait = waits_[{Requester(), node}];
  wait.set_nanoseconds(wait.nanoseconds() +
                       static_cast<std::uint64_t>(waited.count()));
  wait.set_requests(wait.requests() + 1);
}

void WaitReporter::Run(const std::stop_token& stop,
                       const ControlTree::Ask& ask) {
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [this] { return !waits_.empty(); })) {
    changed_.wait_for(lock, stop, kInterval, [] { return false; });
    wire::Request request;
    for (const auto& [who, waited] : std::exchange(waits_, {})) {
      auto& wait = *request.mutable_mount_waits()->add_waits() = waited;
      wait.set_thread(who.first);
      wait.set_node(who.second);
    }
    lock.unlock();
    (void)ask(request);  // the next report supersedes a lost one
    lock.lock();
  }
}

}  // namespace ssi::mfs
