// The lifetime of this node's copies of the files that a guest has mapped. Home
// invalidates a copy (fs/home/change_monitor.h), and its users go home.

#include <algorithm>

#include <spdlog/spdlog.h>

#include "process/memory/vmas.h"
#include "proto/session_frames.h"
#include "remote/guest/guest.h"

namespace ssi {

void Guest::PinMappedFiles() {
  for (const MappedFile& file : tracked_image_.files) {
    pins_[file.id] = places_.files.PinOf(file);
  }
}

void Guest::OnMapped(std::uint64_t address, const MappedFile& file) {
  protections_.Invalidate();
  if (pins_.emplace(file.id, places_.files.PinOf(file)).second) {
    tracked_image_.files.push_back(file);
    files_.fences().OnMappingsChanged();
  }
  if (const AccessEffects untrapped = files_.order().untrapped();
      untrapped.acquires && untrapped.reads_cache) {
    Recall("it maps a file in a shared directory while it reads cached files");
  }
  if (const auto learned = body_->LearnFile(address, file.id); !learned) {
    spdlog::error("guest: {}", learned.error().message);
  }
  if (const auto hidden = body_->PatchCpuidAt(address); !hidden) {
    Recall(hidden.error().message);
  }
  if (places_.files.IsStale(file)) {
    RecallIfStale();
  }
}

// munmap is not trapped. The maps are read twice, because one pass can miss a
// mapping that another thread's mremap is moving; a further mremap waits for
// the event loop.
std::set<std::uint32_t> Guest::UnmappedFiles() const {
  std::set<std::uint32_t> unmapped;
  for (const MappedFile& file : tracked_image_.files) {
    if (!file.at_home) {
      unmapped.insert(file.id);
    }
  }
  for (int pass = 0; pass < 2 && !unmapped.empty(); ++pass) {
    const auto vmas = ReadVmaRanges(body_->living());
    if (!vmas || vmas->empty()) {
      return {};
    }
    for (const Vma& vma : *vmas) {
      unmapped.erase(body_->FileOf(vma).value_or(0));
    }
  }
  return unmapped;
}

void Guest::ReleaseUnmappedData() {
  auto is_data = [](const MappedFile& file) {
    return file.check != FileCheck::kTimes;
  };
  // Home may have just named one of these files in its reply to an mmap.
  if (!life_.Lives() || life_.IsLeaving() || files_.mapper().Busy() ||
      std::ranges::none_of(tracked_image_.files, is_data)) {
    return;
  }
  for (const std::uint32_t id : UnmappedFiles()) {
    files_.mapper().OnOtherCall();
    std::erase_if(tracked_image_.files,
                  [id](const MappedFile& file) { return file.id == id; });
    pins_.erase(id);
    Send(proto::session::kUnmapped, id, {{}});
  }
  files_.fences().OnMappingsChanged();
  places_.files.Trim();
}

void Guest::RecallIfStale() {
  files_.HandBackStale();
  std::optional<std::set<std::uint32_t>> unmapped;
  for (const MappedFile& file : tracked_image_.files) {
    if (recalled_for_ || !places_.files.IsStale(file)) {
      continue;
    }
    if (!unmapped) {
      unmapped = UnmappedFiles();
    }
    if (!unmapped->contains(file.id)) {
      Recall(
          fmt::format("{}, which it has mapped, is being changed", file.path));
    }
  }
}

// A process that is already migrating is recalled by Resume() if that fails.
void Guest::Recall(const std::string& reason) {
  if (std::exchange(recalled_for_, reason) || life_.IsLeaving()) {
    return;
  }
  Hold(GuestThread::kHoldHome);
  wire::ComeHome come;
  come.set_number(-1);
  come.set_reason(reason);
  come.set_returns(true);
  hooks_.come_home(come);
}

}  // namespace ssi
