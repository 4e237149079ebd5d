#include "remote/guest/own_files.h"

#include <fcntl.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/files.h"
#include "migration/memory/soft_dirty.h"
#include "process/kernel.h"
#include "process/memory/untracked_writes.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

std::int64_t ReadAt(const std::string& path, std::int64_t position,
                    std::span<std::byte> out) {
  auto file = Open(path, O_RDONLY);
  if (!file) {
    return -EIO;
  }
  ssize_t n = ::pread(file->get(), out.data(), out.size(), position);
  return n < 0 ? -errno : n;
}

bool Overlaps(const MemoryRun& run, std::uint64_t start, std::uint64_t size) {
  return run.address < start + size && start < run.address + run.size;
}

}  // namespace

std::string OwnFiles::PathOf(std::string_view name) const {
  return ProcPath(parts_.body.living(), name);
}

std::int64_t OwnFiles::Read(const OwnFileRequest& asked, std::string_view home,
                            std::span<std::byte> out) {
  switch (asked.file) {
    case OwnFile::kMemory: {
      std::size_t size =
          out.empty() ? 0 : Reachable(asked.position, out.size());
      return size == 0 && !out.empty()
                 ? -EIO
                 : ReadAt(PathOf("mem"), asked.position, out.first(size));
    }
    case OwnFile::kPagemap:
      return ReadPages(asked.position, out);
    case OwnFile::kCommandLine:
      return ReadAt(PathOf("cmdline"), asked.position, out);
    case OwnFile::kEnvironment:
      return ReadAt(PathOf("environ"), asked.position, out);
    default:
      return ReadText(asked, home, out);
  }
}

std::int64_t OwnFiles::Write(const OwnFileRequest& asked,
                             std::span<const std::byte> data) const {
  bool memory = asked.file == OwnFile::kMemory;
  std::size_t size = data.size();
  if (memory) {
    size = Reachable(asked.position, size);
    if (size == 0) {
      return -EIO;
    }
  } else if (asked.file != OwnFile::kClearRefs) {
    return -EINVAL;
  }
  auto file = Open(PathOf(memory ? "mem" : "clear_refs"), O_WRONLY);
  if (!file) {
    return -EIO;
  }
  const std::shared_lock unmarked(WriteProtectLock());
  ssize_t n = memory ? ::pwrite(file->get(), data.data(), size, asked.position)
                     : ::write(file->get(), data.data(), size);
  return n < 0 ? -errno : n;
}

// Returns how many bytes from `position` would be accessible at home, which
// excludes the runtime's mappings and the vvar pages.
std::size_t OwnFiles::Reachable(std::int64_t position, std::size_t size) const {
  auto start = static_cast<std::uint64_t>(position);
  const auto& kernel = parts_.body.vdso().areas();
  for (const auto& run : parts_.body.RuntimeRanges()) {
    bool code = std::any_of(kernel.begin(), kernel.end(), [&run](auto& area) {
      return area.vma.start == run.address &&
             area.source == ImageArea::Source::kVdso;
    });
    if (!code && Overlaps(run, start, size)) {
      size = run.address <= start ? 0 : run.address - start;
    }
  }
  return size;
}

// Reads pagemap entries, with the page frame numbers cleared.
std::int64_t OwnFiles::ReadPages(std::int64_t position,
                                 std::span<std::byte> out) const {
  constexpr std::uint64_t kFrame = (std::uint64_t{1} << 55) - 1;
  // Pre-copy may have cleared the soft-dirty bits. Until the program does so
  // itself, it must find them all set.
  const std::shared_lock unmarked(WriteProtectLock());
  const bool is_all_dirty =
      IsSoftDirty(parts_.body.living(), parts_.body.vdso().local().address);
  std::int64_t n = ReadAt(PathOf("pagemap"), position, out);
  auto others = parts_.body.RuntimeRanges();
  std::uint64_t page =
      static_cast<std::uint64_t>(position) / sizeof(std::uint64_t) * kPageSize;
  auto got = out.first(static_cast<std::size_t>(std::max<std::int64_t>(n, 0)));
  for (; got.size() >= sizeof(std::uint64_t);
       got = got.subspan(sizeof(std::uint64_t))) {
    std::uint64_t entry = 0;
    std::memcpy(&entry, got.data(), sizeof entry);
    bool hidden = std::any_of(
        others.begin(), others.end(),
        [page](const auto& run) { return Overlaps(run, page, kPageSize); });
    entry |= is_all_dirty && entry != 0 ? kPagemapSoftDirtyBit : 0;
    entry = hidden ? 0 : entry & ~kFrame;
    std::memcpy(got.data(), &entry, sizeof entry);
    page += kPageSize;
  }
  return n;
}

// ---- text files -------------------------------------------------------------

std::int64_t OwnFiles::ReadText(const OwnFileRequest& asked,
                                std::string_view home,
                                std::span<std::byte> out) {
  auto known = std::find_if(texts_.begin(), texts_.end(), [&](const auto& one) {
    return asked.position != 0 && one.next == asked.position &&
           one.file == asked.file && one.thread == asked.thread;
  });
  Text text;
  if (known != texts_.end()) {
    text = std::move(*known);
    texts_.erase(known);
  } else {
    auto made = MakeText(asked, home);
    if (!made) {
      return -EIO;
    }
    text = {asked.file, asked.thread, 0, *std::move(made)};
  }
  auto size = static_cast<std::int64_t>(text.text.size());
  std::int64_t from = std::min(asked.position, size);
  auto n = std::min(size - from, static_cast<std::int64_t>(out.size()));
  std::memcpy(out.data(), text.text.data() + from, static_cast<std::size_t>(n));
  text.next = asked.position + n;
  constexpr std::size_t kMaxTexts = 8;
  if (texts_.size() == kMaxTexts) {
    texts_.pop_front();
  }
  texts_.push_back(std::move(text));
  return n;
}

Result<std::string> OwnFiles::MakeText(const OwnFileRequest& asked,
                                       std::string_view home) const {
  switch (asked.file) {
    case OwnFile::kStatm:
    case OwnFile::kStat:
    case OwnFile::kStatus:
      return FormatStats(asked, home);
    default:
      return FormatMaps(asked.file);
  }
}

Result<std::string> OwnFiles::FormatMaps(OwnFile file) const {
  if (file == OwnFile::kMaps) {
    SSI_ASSIGN(auto vmas, ReadVmaRanges(parts_.body.living()));
    return MapsText(Shown(vmas));
  }
  if (file == OwnFile::kNumaMaps) {
    SSI_ASSIGN(auto vmas, ReadVmaRanges(parts_.body.living()));
    SSI_ASSIGN(auto text, ReadFile(PathOf("numa_maps")));
    return NumaMapsText(Shown(vmas), text);
  }
  SSI_ASSIGN(auto smaps, ReadFile(PathOf("smaps")));
  SSI_ASSIGN(auto vmas, ParseSmaps(smaps));
  if (file == OwnFile::kSmaps) {
    return SmapsText(Shown(vmas), smaps);
  }
  SSI_ASSIGN(auto rollup, ReadFile(PathOf("smaps_rollup")));
  return SmapsRollupText(Shown(vmas), smaps, rollup);
}

Result<std::string> OwnFiles::FormatStats(const OwnFileRequest& asked,
                                          std::string_view home) const {
  SSI_ASSIGN(auto vmas, ReadVmaRanges(parts_.body.living()));
  HiddenMemory hidden = HiddenIn(vmas, Shown(vmas));
  hidden.earlier_peak_rss = parts_.followed.peak_rss;
  if (asked.file == OwnFile::kStatm) {
    SSI_ASSIGN(auto there, ReadFile(PathOf("statm")));
    return StatmText(there, hidden);
  }
  if (asked.file == OwnFile::kStat) {
    SSI_ASSIGN(auto there, ReadFile(PathOf("stat")));
    return StatText(home, there, hidden, parts_.used(asked.thread));
  }
  SSI_ASSIGN(auto there, ReadFile(PathOf("status")));
  return StatusText(home, there, hidden);
}

std::vector<ShownArea> OwnFiles::Shown(const std::vector<Vma>& vmas) const {
  std::vector<ShownArea> areas;
  auto others = parts_.body.RuntimeRanges();
  for (const auto& vma : vmas) {
    for (auto& part : PartsOutside(vma, others)) {
      ApplyHomeIdentity(part);
      areas.push_back({std::move(part), vma.start});
    }
  }
  // Home's vdso and vvar are anonymous memory here. Take their statistics from
  // the local kernel's own.
  for (const auto& kernel : parts_.body.vdso().areas()) {
    auto own = std::find_if(vmas.begin(), vmas.end(), [&kernel](auto& vma) {
      return vma.name == kernel.vma.name;
    });
    if (own == vmas.end()) {  // only home's kernel has it: [vvar_vclock]
      own = std::find_if(vmas.begin(), vmas.end(), [](const auto& vma) {
        return vma.kind == Vma::Kind::kVvar;
      });
    }
    areas.push_back({kernel.vma, own == vmas.end() ? 0 : own->start});
  }
  std::sort(areas.begin(), areas.end(), [](const auto& a, const auto& b) {
    return a.vma.start < b.vma.start;
  });
  return areas;
}

void OwnFiles::ApplyHomeIdentity(Vma& vma) const {
  if (vma.inode == 0) {
    vma.offset = vma.kind == Vma::Kind::kVsyscall ? vma.offset : 0;
    return;
  }
  auto id = parts_.body.FileOf(vma);
  const auto& files = parts_.followed.files;
  auto file = std::find_if(files.begin(), files.end(), [id](const auto& one) {
    return id && one.id == *id;
  });
  if (file == files.end()) {  // /dev/zero: anonymous memory
    vma.name.clear();
    vma.inode = vma.offset = vma.device_major = vma.device_minor = 0;
    vma.kind = Vma::Kind::kAnonymous;
    return;
  }
  vma.name = file->path;
  vma.inode = file->in_maps.inode;
  vma.device_major = major(file->in_maps.device);
  vma.device_minor = minor(file->in_maps.device);
  vma.kind = file->in_maps.shared ? Vma::Kind::kShared : Vma::Kind::kFile;
}

}  // namespace ssi
