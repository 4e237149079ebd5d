#include "fs/fast_path/fast_path.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <spdlog/spdlog.h>

#include "base/disabled_features.h"
#include "fs/fast_path/unwind.h"
#include "process/image.h"
#include "process/kernel.h"
#include "process/memory/vmas.h"
#include "supervisor/call_table.h"

namespace ssi {

namespace {

constexpr std::uint64_t kSizeOfPage = FastPath::kSize - SSI_FAST_PATH_CODE_SIZE;
constexpr std::size_t kMaxCallSites = 1024;
constexpr int kDone = 1 << 30;  // in seen_: the call site has been handled
constexpr std::uint64_t kNoFile = ~std::uint64_t{0};
constexpr std::uint64_t kNewMemory =
    MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;

// The cost, in notifications, of setting up or of stopping all threads once.
int ActivationThreshold() {
  static const int kCalls = IsFeatureDisabled("gate_patience") ? 0 : 32;
  return kCalls;
}

// Callers of these libraries have spare stack space, which Go code lacks.
bool IsCLibrary(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  return name.starts_with("libc.so") || name.starts_with("libc-2") ||
         name.starts_with("libpthread") || name.starts_with("ld-");
}

}  // namespace

void FastPath::PlaceAt(RemoteAddr code) {
  code_ = code;
  state_ = State::kUnwanted;
}

std::vector<MemoryRun> FastPath::RuntimeRanges() const {
  auto runs = patcher_.Pages();
  if (mapped_ != 0) {
    runs.push_back({Raw(code_), mapped_});
  }
  return runs;
}

// ---- mapping the handler ----------------------------------------------------

FastPath::Next FastPath::OnNotified(const Notification& call,
                                    GuestThreadInterface& thread) {
  if (state_ == State::kNone || vfork_token_.use_count() > 1 ||
      guest_.IsFreezing()) {
    return Next::kNothing;
  }
  if (state_ == State::kVforked) {
    state_ = State::kOpen;
    seen_.clear();  // the child may have left and undone the patches
    SetOpen(true);
  }
  if (!fast_path::Takes(call.number)) {
    return Next::kNothing;
  }
  if (state_ == State::kUnwanted && missed_ >= ActivationThreshold() &&
      !thread.IsTorn()) {
    return BeginToMap(thread);
  }
  if (state_ != State::kOpen) {
    return Next::kNothing;
  }
  return waiting_.empty() ? ConsiderCallSite(call) : Next::kStopAllThreads;
}

bool FastPath::WantsToSee(const Notification& call) const {
  const auto seen = seen_.find(Raw(call.behind) - 2);
  return state_ != State::kNone && fast_path::Takes(call.number) &&
         seen_.size() < kMaxCallSites &&
         (!waiting_.empty() || seen == seen_.end() || seen->second != kDone);
}

// The memfd is sealed so that the guest cannot truncate it under our mapping.
FastPath::Next FastPath::BeginToMap(GuestThreadInterface& thread) {
  state_ = State::kNone;
  auto file = MakeMemFd("ssi-gate", MFD_ALLOW_SEALING);
  if (!file || ::ftruncate(file->get(), kSizeOfPage) != 0 ||
      ::fcntl(file->get(), F_ADD_SEALS, F_SEAL_SHRINK) != 0) {
    return Next::kNothing;
  }
  void* at = ::mmap(nullptr, kSizeOfPage, PROT_READ | PROT_WRITE, MAP_SHARED,
                    file->get(), 0);
  if (at == MAP_FAILED) {
    return Next::kNothing;
  }
  new_page_.reset(static_cast<fast_path::Page*>(at),
                  [](fast_path::Page* page) { ::munmap(page, kSizeOfPage); });
  if (!thread.AddFd(file->get(), supervisor::kSharedPageFd)) {
    return Next::kNothing;
  }
  state_ = State::kToMap;
  return Next::kStops;
}

Status FastPath::MapAt(HostPid thread, const CallArgs& args) {
  SSI_ASSIGN(const auto result, guest_.Inject(thread, SYS_mmap, args));
  return static_cast<std::uint64_t>(result) == args[0]
             ? Status()
             : FailErrno(static_cast<int>(-result), "mmap");
}

Status FastPath::Reserve(HostPid thread) {
  if (mapped_ == 0) {
    SSI_TRY(MapAt(thread, {Raw(code_), kSize, PROT_READ | PROT_EXEC, kNewMemory,
                           kNoFile}));
    mapped_ = kSize;
  }
  return {};
}

Status FastPath::Map(HostPid thread) {
  SSI_TRY(Reserve(thread));
  SSI_TRY(MapAt(thread, {Raw(code_) + SSI_FAST_PATH_CODE_SIZE, kSizeOfPage,
                         PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED,
                         supervisor::kSharedPageFd}));
  SSI_ASSIGN(const auto memory, MemoryFile::Open(thread));
  return memory.Write(code_, fast_path::Code());
}

void FastPath::OnStopped(HostPid thread) {
  if (state_ == State::kToMap && vfork_token_.use_count() <= 1) {
    std::ranges::copy(supervisor::AllAtForms(),
                      std::begin(new_page_->at_forms));
    new_page_->user = ::geteuid();
    const Status mapped = Map(thread);
    (void)guest_.Inject(thread, SYS_close, {supervisor::kSharedPageFd});
    state_ = mapped ? State::kOpen : State::kNone;
    if (mapped) {
      page_ = std::move(new_page_);
      on_open_(*page_);
    } else {
      spdlog::debug("guest: fast path unavailable: {}", mapped.error().message);
    }
  }
  for (const auto& [call, nr] : waiting_) {
    if (!patcher_.HasPageFor(call) && state_ == State::kOpen) {
      MapTrampolines(thread, call);
    }
  }
  if (guest_.HasOneThread()) {
    PatchWaiting();
  }
}

// Maps a page far below the call site, where neither the heap nor a mapping is
// likely to grow.
void FastPath::MapTrampolines(HostPid thread, std::uint64_t call) {
  constexpr std::uint64_t kBelow = std::uint64_t{3} << 29;
  const auto vmas = ReadVmaRanges(thread);
  const auto page =
      vmas && call > 2 * kBelow
          ? FindFree(*vmas, kPageSize, PageDown(call - kBelow), call)
          : std::nullopt;
  if (page &&
      guest_.Inject(thread, SYS_mmap,
                    {*page, kPageSize, PROT_READ | PROT_EXEC, kNewMemory,
                     kNoFile}) == static_cast<std::int64_t>(*page)) {
    patcher_.AddPage(*page);
  }
}

void FastPath::SetOpen(bool open) const {
  const std::uint32_t word = open ? 1 : 0;
  if (auto memory = MemoryFile::Open(guest_.pid())) {
    (void)memory->Write(code_, std::as_bytes(std::span(&word, 1)));
  }
}

// ---- call sites -------------------------------------------------------------

// Queues this call site, and all sites of the same library that guests of the
// remote job have called from.
bool FastPath::QueueCallSite(std::uint64_t call, int nr) {
  const auto vma = VmaFinder().At(guest_.pid(), call);
  const MappedFile* file = vma ? guest_.FileOf(*vma) : nullptr;
  if (file == nullptr || vma->kind != Vma::Kind::kFile ||
      !IsCLibrary(file->path)) {
    return false;
  }
  auto& known = guest_.sandbox().CallSitesIn({file->path, vma->inode});
  if (known.size() < kMaxCallSites) {
    known[call - vma->start + vma->offset] = nr;
  }
  for (const auto& [offset, made] : known) {
    const std::uint64_t at = offset - vma->offset + vma->start;
    if (offset - vma->offset < vma->size() &&
        std::exchange(seen_[at], kDone) != kDone) {
      waiting_[at] = made;
    }
  }
  waiting_[call] = nr;
  return true;
}

FastPath::Next FastPath::ConsiderCallSite(const Notification& call) {
  const std::uint64_t at = Raw(call.behind) - 2;
  if (seen_.size() >= kMaxCallSites) {
    return Next::kNothing;
  }
  int& seen = seen_[at];
  const bool alone = guest_.HasOneThread();
  if (seen == kDone || (!alone && ++seen <= ActivationThreshold())) {
    return Next::kNothing;
  }
  seen = kDone;
  if (!QueueCallSite(at, call.number)) {
    return Next::kNothing;
  }
  if (!patcher_.HasPageFor(at)) {
    return Next::kStops;
  }
  if (alone) {
    PatchWaiting();
  }
  return alone ? Next::kNothing : Next::kStopAllThreads;
}

void FastPath::PatchWaiting() {
  const auto waiting = std::exchange(waiting_, {});
  if (waiting.empty() || state_ != State::kOpen) {
    return;
  }
  fast_path::CodeHead head{};
  std::memcpy(&head, fast_path::Code().data(), sizeof head);
  if (const auto memory = MemoryFile::Open(guest_.pid())) {
    for (const auto& [call, nr] : waiting) {
      patcher_.Patch(*memory, call, nr, Raw(code_) + head.entry);
    }
  }
}

bool FastPath::Leave(const Tracee& thread) {
  if (mapped_ == 0) {
    return false;
  }
  auto registers = thread.GetRegisters();
  if (!registers) {
    return false;
  }
  if (Raw(registers->ip()) - Raw(code_) < SSI_FAST_PATH_CODE_SIZE) {
    const auto out = fast_path::Unwind(thread.pid(), *registers, code_, page());
    return out && thread.SetRegisters(*out);
  }
  const auto own = patcher_.OriginalIpOf(registers->ip());
  if (!own || *own == registers->ip()) {
    return false;
  }
  registers->set_ip(*own);
  return thread.SetRegisters(*registers).has_value();
}

void FastPath::Undo() {
  seen_.clear();
  waiting_.clear();
  if (mapped_ == 0) {
    return;
  }
  if (const auto memory = MemoryFile::Open(guest_.pid())) {
    patcher_.Undo(*memory);
  }
}

// ---- cached results and statistics ------------------------------------------

void FastPath::CacheResult(int nr, std::int64_t answer) {
  CountMissed();
  if (page_) {
    std::span(page_->answers)[static_cast<std::size_t>(nr)] =
        static_cast<std::uint64_t>(answer) + 1;
  }
}

void FastPath::ClearCachedResults() {
  if (page_) {
    std::ranges::fill(page_->answers, 0);
  }
}

void FastPath::ReportCallCounts(
    const std::function<void(int nr, GuestThreadInterface::Made,
                             std::uint64_t count)>& count) const {
  for (int nr = 0; page_ && nr < int{fast_path::kCalls}; ++nr) {
    const std::uint64_t all = page_->made[nr];
    const std::uint64_t written_behind =
        std::min(all, nr == SYS_write      ? page_->written_behind[0]
                      : nr == SYS_pwrite64 ? page_->written_behind[1]
                                           : 0);
    if (written_behind != 0) {
      count(nr, GuestThreadInterface::Made::kWriteBehind, written_behind);
    }
    if (all != written_behind) {
      count(nr, GuestThreadInterface::Made::kHere, all - written_behind);
    }
  }
}

// ---- children ---------------------------------------------------------------

FastPath::Inherited FastPath::ForChild(bool shares_memory) {
  if (shares_memory && !vfork_token_) {
    vfork_token_ = std::make_shared<const int>();
  }
  if (shares_memory && state_ == State::kOpen) {
    state_ = State::kVforked;
  }
  return {state_ == State::kNone && mapped_ == 0 ? RemoteAddr{} : code_,
          mapped_, patcher_, shares_memory ? vfork_token_ : nullptr};
}

// Disables the child's handler, because the page that it maps is its parent's.
void FastPath::Inherit(Inherited inherited) {
  code_ = inherited.code;
  mapped_ = inherited.mapped;
  patcher_ = std::move(inherited.patcher);
  vfork_token_ = std::move(inherited.vfork_token);
  state_ =
      vfork_token_ || code_ == RemoteAddr{} ? State::kNone : State::kUnwanted;
  if (mapped_ != 0) {
    SetOpen(false);
  }
}

}  // namespace ssi
