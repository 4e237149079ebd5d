#include "fs/home/change_monitor.h"

#include <fcntl.h>
#include <poll.h>

#include <utility>

#include "base/mounts.h"
#include "base/path_names.h"
#include "proto/session_frames.h"

namespace ssi {
namespace {

std::set<std::uint64_t> MountsAround(const SharedDirectories& directories) {
  std::set<std::uint64_t> around;
  for (const auto& [id, mount] : ReadMounts().value_or(Mounts())) {
    for (const SharedDirectory& directory : directories) {
      if (IsInOrBelow(mount.point, directory.path) ||
          IsInOrBelow(directory.path, mount.point)) {
        around.insert(id);
      }
    }
  }
  return around;
}

}  // namespace

ChangeMonitor::ChangeMonitor(Loop& loop, FileVersions::OnStale invalidate)
    : invalidate_(std::move(invalidate)),
      watch_(loop),
      versions_(std::make_shared<FileVersions>(watch_, invalidate_)),
      cache_(loop, watch_, invalidate_),
      timer_(loop) {}

void ChangeMonitor::Start(const SharedDirectories& directories) {
  CheckMounts();
  if (directories != directories_) {
    directories_ = directories;
    mountinfo_ = Open("/proc/self/mountinfo", O_RDONLY).value_or(UniqueFd());
    mounts_ = MountsAround(directories_);
  }
  if (!timer_.running()) {
    StartTimer();
  }
}

void ChangeMonitor::StartTimer() {
  timer_.Start(std::chrono::seconds(1), [this] {
    Check();
    watch_.Prune();
    if (versions_->CheckTimes() || !probes_.empty()) {
      StartTimer();
    }
  });
}

void ChangeMonitor::Check(const CachedReads* receiver) {
  watch_.Look();
  if (receiver != nullptr) {
    receiver->Check();
  } else {
    cache_.CheckAll();
  }
  versions_->CheckContents();
  CheckMounts();
  std::erase_if(probes_, [this](const auto& weak) {
    const auto probe = weak.lock();
    if (probe) {
      std::ranges::for_each((*probe)(), invalidate_);
    }
    return !probe;
  });
}

// POLLPRI says that the mount table has changed (proc_pid_mounts(5)).
void ChangeMonitor::CheckMounts() {
  pollfd table{mountinfo_.get(), POLLPRI, 0};
  if (!mountinfo_.valid() || ::poll(&table, 1, 0) <= 0) {
    return;
  }
  const auto before = std::exchange(mounts_, MountsAround(directories_));
  if (!std::ranges::includes(before, mounts_)) {
    invalidate_(proto::session::kMountsChanged);
  }
}

std::shared_ptr<const ChangeMonitor::Probe> ChangeMonitor::AddProbe(
    Probe probe) {
  auto held = std::make_shared<const Probe>(std::move(probe));
  probes_.push_back(held);
  return held;
}

}  // namespace ssi
