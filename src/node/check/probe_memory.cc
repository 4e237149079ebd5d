// Probes of memory features: page table scans, dirty page tracking, address
// space layout and executable memfds.
#include <elf.h>
#include <fcntl.h>
#include <linux/prctl.h>
#include <linux/userfaultfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <optional>

#include "base/disabled_features.h"
#include "base/unique_fd.h"
#include "migration/memory/soft_dirty.h"
#include "node/check/check_probes.h"
#include "node/check/probe_helper.h"
#include "process/kernel.h"
#include "process/memory/page_scan.h"
#include "process/memory/vmas.h"
#include "process/procfs/stat_fields.h"
#include "process/time/vdso.h"
#include "process/tracing/agent_site.h"

namespace ssi::probes {

namespace {

constexpr std::size_t kPages = 4;
constexpr std::size_t kUsedPage = 2;

// Maps kPages pages and writes only to kUsedPage.
Result<std::byte*> MapPages() {
  void* at = ::mmap(nullptr, kPages * kPageSize, PROT_READ | PROT_WRITE,
                    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (at == MAP_FAILED) {
    return FailErrno(errno, "mmap");
  }
  // A huge page would make all of them present.
  ::madvise(at, kPages * kPageSize, MADV_NOHUGEPAGE);
  auto* pages = static_cast<std::byte*>(at);
  pages[kUsedPage * kPageSize] = std::byte{1};
  return pages;
}

std::uint64_t AddressOf(const void* pointer) {
  return reinterpret_cast<std::uint64_t>(pointer);
}

bool IsUsedPage(const std::byte* pages, std::uint64_t start,
                std::uint64_t end) {
  std::uint64_t page = AddressOf(pages) + kUsedPage * kPageSize;
  return start == page && end == page + kPageSize;
}

// uapi/linux/userfaultfd.h and fs.h of Linux 6.7.
constexpr std::uint64_t kUffdWpUnpopulated = 1U << 13;
constexpr std::uint64_t kUffdWpAsync = 1U << 15;
constexpr int kUffdUserModeOnly = 1;
constexpr std::uint64_t kScanWpMatching = 1U << 0;
constexpr std::uint64_t kScanCheckWpAsync = 1U << 1;
constexpr std::uint64_t kPageIsWritten = 1U << 1;

// Returns the number of page runs in `category`, and the first run.
Result<std::pair<int, PageRegion>> ScanPages(const std::byte* pages,
                                             std::uint64_t category,
                                             std::uint64_t flags) {
  SSI_ASSIGN(UniqueFd file, Open("/proc/self/pagemap", O_RDONLY));
  std::array<PageRegion, kPages> regions{};
  PagemapScanArg scan{};
  scan.size = sizeof scan;
  scan.flags = flags;
  scan.start = AddressOf(pages);
  scan.end = scan.start + kPages * kPageSize;
  scan.vec = AddressOf(regions.data());
  scan.vec_len = regions.size();
  scan.category_mask = category;
  scan.return_mask = category;
  int count = ::ioctl(file.get(), kPagemapScan, &scan);
  if (count < 0) {
    return FailErrno(errno, "PAGEMAP_SCAN");
  }
  return std::pair(count, regions[0]);
}

// Registers the pages for userfaultfd write protection.
Result<UniqueFd> TrackWrites(const std::byte* pages, std::uint64_t features) {
  UniqueFd uffd(static_cast<int>(
      ::syscall(SYS_userfaultfd, O_CLOEXEC | O_NONBLOCK | kUffdUserModeOnly)));
  if (!uffd.valid()) {
    return FailErrno(errno, "userfaultfd");
  }
  uffdio_api api{};
  api.api = UFFD_API;
  api.features = features;
  if (::ioctl(uffd.get(), UFFDIO_API, &api) != 0) {
    return FailErrno(errno, "userfaultfd: WP_ASYNC");
  }
  uffdio_register range{};
  range.range = {AddressOf(pages), kPages * kPageSize};
  range.mode = UFFDIO_REGISTER_MODE_WP;
  if (::ioctl(uffd.get(), UFFDIO_REGISTER, &range) != 0) {
    return FailErrno(errno, "userfaultfd: register");
  }
  return uffd;
}

// A one-page static program that only calls exit(kExitCode).
constexpr int kExitCode = 47;
struct TinyProgram {
  Elf64_Ehdr header{};
  Elf64_Phdr segment{};
  // mov $60, %eax (exit); mov $kExitCode, %edi; syscall
  std::array<unsigned char, 12> code = {0xb8,      60, 0, 0, 0,    0xbf,
                                        kExitCode, 0,  0, 0, 0x0f, 0x05};
};

TinyProgram MakeTinyProgram() {
  constexpr std::uint64_t kBase = 0x400000;
  TinyProgram program;
  Elf64_Ehdr& header = program.header;
  constexpr std::array<unsigned char, 7> kIdent = {
      ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB, EV_CURRENT};
  std::copy(kIdent.begin(), kIdent.end(), header.e_ident);
  header.e_type = ET_EXEC;
  header.e_machine = EM_X86_64;
  header.e_version = EV_CURRENT;
  header.e_entry = kBase + offsetof(TinyProgram, code);
  header.e_phoff = offsetof(TinyProgram, segment);
  header.e_ehsize = sizeof header;
  header.e_phentsize = sizeof program.segment;
  header.e_phnum = 1;
  program.segment.p_type = PT_LOAD;
  program.segment.p_flags = PF_R | PF_X;
  program.segment.p_vaddr = kBase;
  program.segment.p_filesz = sizeof program;
  program.segment.p_memsz = sizeof program;
  program.segment.p_align = kPageSize;
  return program;
}

std::vector<Vma> KernelPages(const std::vector<Vma>& vmas) {
  std::vector<Vma> found;
  std::copy_if(
      vmas.begin(), vmas.end(), std::back_inserter(found), [](const Vma& vma) {
        return vma.kind == Vma::Kind::kVdso || vma.kind == Vma::Kind::kVvar;
      });
  return found;
}

}  // namespace

Result<Probed> PageTable() {
  SSI_ASSIGN(std::byte * pages, MapPages());
  SSI_ASSIGN(auto scanner,
             PageScanner::Open(HostPid{::getpid()},
                               PageScanner::Method::kPagemapRead));
  Vma vma;
  vma.start = AddressOf(pages);
  vma.end = vma.start + kPages * kPageSize;
  ScannedPages found;
  SSI_TRY(scanner.Scan(vma, found));
  if (found.contents.size() != 1 ||
      !IsUsedPage(pages, found.contents[0].address,
                  found.contents[0].address + found.contents[0].size)) {
    return Fail(ErrorCode::kUnsupported, "it does not show a page in use");
  }
  return Probed{};
}

Result<Probed> PageTableScan() {
  SSI_ASSIGN(std::byte * pages, MapPages());
  SSI_ASSIGN(auto found, ScanPages(pages, kPageIsPresent, 0));
  if (found.first != 1 ||
      !IsUsedPage(pages, found.second.start, found.second.end)) {
    return Fail(ErrorCode::kUnsupported, "it does not show a page in use");
  }
  return Probed{};
}

Result<Probed> DirtyTracking() {
  SSI_ASSIGN(std::byte * pages, MapPages());
  SSI_ASSIGN(UniqueFd uffd,
             TrackWrites(pages, kUffdWpAsync | kUffdWpUnpopulated));
  SSI_TRY(
      ScanPages(pages, kPageIsWritten, kScanWpMatching | kScanCheckWpAsync));
  SSI_ASSIGN(auto before, ScanPages(pages, kPageIsWritten, 0));
  pages[kUsedPage * kPageSize] = std::byte{2};
  SSI_ASSIGN(auto after, ScanPages(pages, kPageIsWritten, 0));
  if (before.first != 0 || after.first != 1 ||
      !IsUsedPage(pages, after.second.start, after.second.end)) {
    return Fail(ErrorCode::kUnsupported, "it does not report dirty pages");
  }
  return Probed{};
}

Result<Probed> SoftDirty() {
  if (!IsFeatureDisabled("pagemap_scan") && !IsFeatureDisabled("wp_async") &&
      DirtyTracking()) {
    return Probed{"not needed"};
  }
  if (!HasSoftDirtyBits()) {
    return Fail(ErrorCode::kUnsupported, "not in this kernel");
  }
  SSI_ASSIGN(std::byte * pages, MapPages());
  SSI_ASSIGN(const UniqueFd uffd, TrackWrites(pages, 0));
  const HostPid self{::getpid()};
  const auto marker = ClearSoftDirtyBits(self);
  if (!marker) {
    return Fail(ErrorCode::kUnsupported, "they cannot be cleared");
  }
  const std::vector<MemoryRun> all = {{AddressOf(pages), kPages * kPageSize}};
  const bool was_clean = !SoftCleanPages(self, *marker, all).empty();
  pages[kUsedPage * kPageSize] = std::byte{2};
  if (!was_clean || !SoftCleanPages(self, *marker, all).empty()) {
    return Fail(ErrorCode::kUnsupported, "they do not report dirty pages");
  }
  return Probed{};
}

// Calls PR_SET_MM_MAP with the process's current layout.
Result<Probed> MemoryLayout() {
  SSI_ASSIGN(auto stat, StatFields::Read(HostPid{::getpid()}));
  auto field = [&stat](std::size_t number) {
    return stat.Unsigned(number).value_or(0);
  };
  // Field numbers: proc(5).
  prctl_mm_map map{};
  map.start_code = field(26);
  map.end_code = field(27);
  map.start_stack = field(28);
  map.start_data = field(45);
  map.end_data = field(46);
  map.start_brk = field(47);
  map.arg_start = field(48);
  map.arg_end = field(49);
  map.env_start = field(50);
  map.env_end = field(51);
  map.brk = static_cast<std::uint64_t>(::syscall(SYS_brk, 0));
  map.exe_fd = ~0U;  // -1 needs no privilege
  if (::prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map, 0) != 0) {
    return FailErrno(errno, "PR_SET_MM_MAP");
  }
  return Probed{};
}

// Patches a copy, as the target of a migration does.
Result<Probed> PatchedVdso() {
  const HostPid self{::getpid()};
  SSI_ASSIGN(const auto vmas, ReadVmaRanges(self));
  const auto vdso = std::ranges::find(vmas, Vma::Kind::kVdso, &Vma::kind);
  if (vdso == vmas.end()) {
    return Fail(ErrorCode::kUnsupported, "no vdso");
  }
  const std::span code(reinterpret_cast<const std::byte*>(vdso->start),
                       vdso->size());
  SSI_TRY(MakeDetours(code, code, {}));
  return Probed{};
}

// A child remaps its vdso, and the probe checks the new address. The child's
// libc still points at the old address, so the child must not use the vdso.
Result<Probed> MovedVdso() {
  SSI_ASSIGN(auto vmas, ReadVmas(HostPid{::getpid()}));
  auto areas = KernelPages(vmas);
  if (areas.empty()) {
    return Fail(ErrorCode::kUnsupported, "no vdso");
  }
  std::uint64_t start = areas.front().start;
  auto free = FindFree(vmas, areas.back().end - start, kSiteFrom, kSiteLimit);
  if (!free) {
    return Fail(ErrorCode::kUnsupported, "no free address range");
  }
  SSI_ASSIGN(auto helper, Helper::Start([&](int socket) -> int {
               std::int64_t error = 0;
               for (const auto& area : areas) {
                 if (::syscall(SYS_mremap, area.start, area.size(), area.size(),
                               MREMAP_MAYMOVE | MREMAP_FIXED,
                               *free + (area.start - start)) < 0) {
                   error = errno;
                   break;
                 }
               }
               (void)SendNumber(socket, error);
               ::pause();
               return 0;
             }));
  SSI_ASSIGN(std::int64_t error, ReceiveNumber(helper.socket()));
  if (error != 0) {
    return FailErrno(static_cast<int>(error), "mremap{}",
                     areas.front().Has(kVmaSealed) ? " of sealed pages" : "");
  }
  SSI_ASSIGN(auto moved, ReadVmas(helper.pid()));
  auto there = KernelPages(moved);
  if (there.size() != areas.size() || there.front().start != *free) {
    return Fail(ErrorCode::kUnsupported, "it is not where it was moved to");
  }
  return Probed{};
}

Result<Probed> ExecutableMemfd() {
  const TinyProgram program = MakeTinyProgram();
  SSI_ASSIGN(
      const UniqueFd file,
      MakeExecutableMemFd("ssi-check", std::as_bytes(std::span(&program, 1))));
  SSI_ASSIGN(
      auto helper, Helper::Start([&file](int) -> int {
        const std::array<const char*, 2> arguments = {"ssi-check", nullptr};
        const char* no_environment = nullptr;
        ::syscall(SYS_execveat, file.get(), "", arguments.data(),
                  &no_environment, AT_EMPTY_PATH);
        return errno;
      }));
  SSI_ASSIGN(int code, helper.ExitCode());
  if (code != kExitCode) {
    return FailErrno(code, "execveat of a memfd");
  }
  return Probed{};
}

}  // namespace ssi::probes
