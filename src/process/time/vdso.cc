#include "process/time/vdso.h"

#include <elf.h>
#include <sys/syscall.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "process/kernel.h"

namespace ssi {

namespace {

using Bytes = std::span<const std::byte>;

constexpr std::size_t kMaxSymbols = 1024;
// movabs $address, %rax; jmp *%rax
constexpr std::uint64_t kJumpSize = 12;
constexpr std::uint64_t kTrampolineSize = 192;
// After the trampolines comes a table with a timespec offset for each clock.
constexpr std::uint64_t kTableAt = 2048;

template <typename T>
std::optional<T> At(Bytes code, std::uint64_t offset) {
  if (offset > code.size() || code.size() - offset < sizeof(T)) {
    return std::nullopt;
  }
  T value{};
  std::memcpy(&value, code.data() + offset, sizeof value);
  return value;
}

std::optional<std::string_view> NameAt(Bytes code, std::uint64_t offset) {
  if (offset >= code.size()) {
    return std::nullopt;
  }
  const auto* from = reinterpret_cast<const char*>(code.data()) + offset;
  auto size = ::strnlen(from, code.size() - offset);
  return size == code.size() - offset
             ? std::nullopt
             : std::optional(std::string_view(from, size));
}

struct SymbolTable {
  std::uint64_t symbols = 0;
  std::uint64_t strings = 0;
  std::uint64_t hash = 0;  // 0: none

  // Returns the number of symbols from DT_HASH. Without it, assumes the usual
  // linker layout, in which the strings follow the symbols.
  [[nodiscard]] std::size_t Count(Bytes code) const {
    constexpr std::uint64_t kChains = 4;  // nchain follows nbucket
    auto chains =
        hash == 0 ? std::nullopt : At<std::uint32_t>(code, hash + kChains);
    std::uint64_t between =
        strings > symbols ? (strings - symbols) / sizeof(Elf64_Sym) : 0;
    return std::min<std::uint64_t>(chains.value_or(between), kMaxSymbols);
  }
};

// The vDSO is linked at address 0, so its addresses are offsets.
std::optional<SymbolTable> FindSymbolTable(Bytes code) {
  auto header = At<Elf64_Ehdr>(code, 0);
  if (!header || std::memcmp(header->e_ident, ELFMAG, SELFMAG) != 0 ||
      header->e_ident[EI_CLASS] != ELFCLASS64 ||
      header->e_machine != EM_X86_64) {
    return std::nullopt;
  }
  SymbolTable table;
  for (std::uint64_t i = 0; i < header->e_phnum; ++i) {
    auto segment =
        At<Elf64_Phdr>(code, header->e_phoff + i * sizeof(Elf64_Phdr));
    if (!segment || segment->p_type != PT_DYNAMIC) {
      continue;
    }
    std::uint64_t at = segment->p_offset;
    for (auto entry = At<Elf64_Dyn>(code, at); entry && entry->d_tag != DT_NULL;
         entry = At<Elf64_Dyn>(code, at += sizeof(Elf64_Dyn))) {
      switch (entry->d_tag) {
        case DT_SYMTAB:
          table.symbols = entry->d_un.d_ptr;
          break;
        case DT_STRTAB:
          table.strings = entry->d_un.d_ptr;
          break;
        case DT_HASH:
          table.hash = entry->d_un.d_ptr;
          break;
        default:
          break;
      }
    }
  }
  return table.symbols == 0 || table.strings == 0 ? std::nullopt
                                                  : std::optional(table);
}

// ---- trampolines ------------------------------------------------------------

// How a function's trampoline handles a call.
enum class Method : std::uint8_t {
  kAlways,    // jumps to the local vDSO
  kRealtime,  // likewise, unless CLOCK_REALTIME differs
  kByClock,   // likewise, for the clocks that the vDSO can read
  // Always uses the syscall, because the local function would keep its state in
  // memory that the program has laid out for home's kernel.
  kCall,
};
struct Detour {
  std::string_view name;
  std::uint32_t number;
  Method method;
};
constexpr std::array kDetours = {
    Detour{"clock_gettime", SYS_clock_gettime, Method::kByClock},
    Detour{"clock_getres", SYS_clock_getres, Method::kByClock},
    Detour{"gettimeofday", SYS_gettimeofday, Method::kRealtime},
    Detour{"time", SYS_time, Method::kRealtime},
    Detour{"getcpu", SYS_getcpu, Method::kAlways},
    Detour{"getrandom", SYS_getrandom, Method::kCall}};

// For these clocks the syscall is also executed locally
// (supervisor/calls/time.h).
constexpr std::uint32_t kClocks =
    1U << CLOCK_REALTIME | 1U << CLOCK_MONOTONIC | 1U << CLOCK_MONOTONIC_RAW |
    1U << CLOCK_REALTIME_COARSE | 1U << CLOCK_MONOTONIC_COARSE |
    1U << CLOCK_BOOTTIME | 1U << CLOCK_TAI;
constexpr std::uint32_t kRealtimeClocks =
    1U << CLOCK_REALTIME | 1U << CLOCK_REALTIME_COARSE | 1U << CLOCK_TAI;

class Code {
 public:
  Code& Put(std::initializer_list<unsigned char> bytes) {
    for (auto byte : bytes) {
      bytes_.push_back(std::byte{byte});
    }
    return *this;
  }
  template <typename T>
  Code& Number(T value) {
    auto raw = std::as_bytes(std::span(&value, 1));
    bytes_.insert(bytes_.end(), raw.begin(), raw.end());
    return *this;
  }
  Code& Put(const Code& more) {
    bytes_.insert(bytes_.end(), more.bytes_.begin(), more.bytes_.end());
    return *this;
  }
  Code& JumpTo(std::uint64_t address) {
    return Put({0x48, 0xb8}).Number(address).Put({0xff, 0xe0});
  }
  [[nodiscard]] std::size_t size() const { return bytes_.size(); }
  // Returns the displacement of a short jump over this code and `more` bytes.
  [[nodiscard]] unsigned char Past(std::size_t more = 0) const {
    return static_cast<unsigned char>(size() + more);
  }
  [[nodiscard]] const std::vector<std::byte>& bytes() const { return bytes_; }

 private:
  std::vector<std::byte> bytes_;
};

struct Trampoline {
  Code code;
  std::uint64_t call = 0;  // the offset of `syscall`
};

// Emits code that calls clock_gettime at `local` and adds the clock's offset
// from `table`.
Code CallAndAdd(std::uint64_t local, std::uint64_t table) {
  constexpr std::int32_t kSecond = 1'000'000'000;
  Code carry;
  carry.Put({0x49, 0x81, 0xe8}).Number(kSecond);  // sub $kSecond, %r8
  carry.Put({0x48, 0xff, 0xc1});                  // inc %rcx
  Code add;
  add.Put({0x48, 0xba}).Number(table);          // movabs $table, %rdx
  add.Put({0xc1, 0xe7, 4});                     // shl $4, %edi
  add.Put({0x48, 0x8b, 0x0c, 0x3a});            // mov (%rdx,%rdi), %rcx
  add.Put({0x4c, 0x8b, 0x44, 0x3a, 8});         // mov 8(%rdx,%rdi), %r8
  add.Put({0x4c, 0x03, 0x46, 8});               // add 8(%rsi), %r8
  add.Put({0x49, 0x81, 0xf8}).Number(kSecond);  // cmp $kSecond, %r8
  add.Put({0x72, carry.Past()}).Put(carry);     // jb
  add.Put({0x4c, 0x89, 0x46, 8});               // mov %r8, 8(%rsi)
  add.Put({0x48, 0x01, 0x0e});                  // add %rcx, (%rsi)
  // Set up a frame like the vDSO's own functions: leave_vdso.cc follows the
  // frame pointers to find the return address.
  Code code;
  code.Put({0x55, 0x48, 0x89, 0xe5});  // push %rbp; mov %rsp, %rbp
  code.Put({0x57, 0x56});              // push %rdi; push %rsi
  code.Put({0x48, 0xb8}).Number(local).Put({0xff, 0xd0});  // call
  code.Put({0x5e, 0x5f, 0x5d});                            // pop all three
  code.Put({0x85, 0xc0});                                  // test %eax, %eax
  code.Put({0x75, add.Past()}).Put(add);                   // jne
  return code.Put({0xc3});                                 // ret
}

Code TableOf(const ClockOffsets& ahead) {
  Code table;
  for (clockid_t clock = 0; clock <= CLOCK_TAI; ++clock) {
    table.Number(InTimespec(ahead.Of(clock)));
  }
  return table;
}

// `local` is the local function's address, or 0. `clocks` is the mask of clocks
// that it may read. `table` is the address of the offset table, or 0.
Trampoline MakeTrampoline(const Detour& detour, std::uint64_t local,
                          std::uint32_t clocks, std::uint64_t table) {
  Trampoline trampoline;
  Code& code = trampoline.code;
  if (detour.method == Method::kByClock && local != 0) {
    const Code read = detour.number == SYS_clock_gettime && table != 0
                          ? CallAndAdd(local, table)
                          : Code().JumpTo(local);
    code.Put({0x83, 0xff, 31});               // cmp $31, %edi
    code.Put({0x77, read.Past(5 + 3 + 2)});   // ja the call
    code.Put({0xb8}).Number(clocks);          // mov $clocks, %eax
    code.Put({0x0f, 0xa3, 0xf8});             // bt %edi, %eax
    code.Put({0x73, read.Past()}).Put(read);  // jnc the call
  } else if (detour.method != Method::kByClock &&
             detour.method != Method::kCall && local != 0) {
    code.JumpTo(local);
  } else if (detour.method == Method::kCall) {
    // Only the vDSO can answer getrandom's query for its state parameters. Fail
    // that query, so that the C library falls back to the syscall.
    code.Put({0x49, 0x83, 0xf8, 0xff});            // cmp $-1, %r8
    code.Put({0x75, 8});                           // jne the call
    code.Put({0x48, 0xc7, 0xc0}).Number(-ENOSYS);  // mov $-ENOSYS, %rax
    code.Put({0xc3});                              // ret
  }
  code.Put({0xb8}).Number(detour.number);  // mov $number, %eax
  trampoline.call = code.size();
  code.Put({0x0f, 0x05, 0xc3});  // syscall; ret
  return trampoline;
}

const VdsoFunction* Find(const std::vector<VdsoFunction>& functions,
                         std::string_view name) {
  auto found = std::find_if(functions.begin(), functions.end(),
                            [name](const auto& f) { return f.name == name; });
  return found == functions.end() ? nullptr : &*found;
}

// Whether `code` has only the NOPs and int3s that align the next function.
bool IsPadding(Bytes code) {
  using std::string_view_literals::operator""sv;
  constexpr std::array kFillers = {"\x90"sv,
                                   "\xcc"sv,
                                   "\x0f\x1f\0"sv,
                                   "\x0f\x1f\x40\0"sv,
                                   "\x0f\x1f\x44\0\0"sv,
                                   "\x0f\x1f\x80\0\0\0\0"sv,
                                   "\x0f\x1f\x84\0\0\0\0\0"sv};
  constexpr std::string_view kPrefixes = "\x66\x2e";
  std::string_view rest(reinterpret_cast<const char*>(code.data()),
                        code.size());
  while (!rest.empty()) {
    rest.remove_prefix(
        std::min(rest.find_first_not_of(kPrefixes), rest.size()));
    const auto* filler = std::ranges::find_if(
        kFillers,
        [rest](std::string_view one) { return rest.starts_with(one); });
    if (filler == kFillers.end()) {
      return false;
    }
    rest.remove_prefix(filler->size());
  }
  return true;
}

// In RHEL 9.6, two functions are a single jump of five bytes, plus padding.
bool HasRoomForJump(Bytes code, const VdsoFunction& function) {
  constexpr std::uint64_t kFunctionAlignment = 16;
  if (function.offset > code.size() ||
      code.size() - function.offset < kFunctionAlignment) {
    return false;
  }
  return function.size >= kJumpSize ||
         (function.offset % kFunctionAlignment == 0 &&
          IsPadding(code.subspan(function.offset, kFunctionAlignment)
                        .subspan(function.size)));
}

void Copy(const std::vector<std::byte>& from, std::vector<std::byte>& to,
          std::uint64_t at) {
  std::copy(from.begin(), from.end(),
            to.begin() + static_cast<std::ptrdiff_t>(at));
}

}  // namespace

Result<std::vector<VdsoFunction>> FindVdsoFunctions(Bytes code) {
  auto table = FindSymbolTable(code);
  if (!table) {
    return Fail(ErrorCode::kProtocol, "not a vdso");
  }
  std::vector<VdsoFunction> functions;
  for (std::size_t i = 0; i < table->Count(code); ++i) {
    auto symbol = At<Elf64_Sym>(code, table->symbols + i * sizeof(Elf64_Sym));
    auto name =
        symbol ? NameAt(code, table->strings + symbol->st_name) : std::nullopt;
    if (!name) {
      return Fail(ErrorCode::kProtocol, "a vdso with a bad symbol");
    }
    constexpr std::string_view kPrefix = "__vdso_";
    if (ELF64_ST_TYPE(symbol->st_info) == STT_FUNC &&
        symbol->st_shndx != SHN_UNDEF && name->starts_with(kPrefix)) {
      functions.push_back({std::string(name->substr(kPrefix.size())),
                           symbol->st_value, symbol->st_size});
    }
  }
  std::sort(functions.begin(), functions.end(),
            [](const auto& a, const auto& b) { return a.offset < b.offset; });
  return functions;
}

Result<VdsoDetours> MakeDetours(Bytes carried, Bytes local,
                                const VdsoAddresses& addresses) {
  SSI_ASSIGN(auto functions, FindVdsoFunctions(carried));
  SSI_ASSIGN(auto there, FindVdsoFunctions(local));
  VdsoDetours detours;
  detours.code.assign(carried.begin(), carried.end());
  detours.trampolines.resize(kPageSize);
  static_assert(kDetours.size() * kTrampolineSize <= kTableAt);
  Copy(TableOf(addresses.clocks.ahead).bytes(), detours.trampolines, kTableAt);
  const std::uint64_t table = addresses.clocks.ahead == ClockOffsets{}
                                  ? 0
                                  : Raw(addresses.trampolines) + kTableAt;
  std::uint64_t next = 0;
  for (const auto& detour : kDetours) {
    const auto* function = Find(functions, detour.name);
    if (function == nullptr) {
      continue;
    }
    if (!HasRoomForJump(carried, *function)) {
      return Fail(ErrorCode::kUnsupported,
                  "no room for a jump in {} of the home node's vdso",
                  detour.name);
    }
    const auto* target = Find(there, detour.name);
    bool by_call = addresses.clocks.realtime_by_call;
    bool calls =
        target == nullptr || (by_call && detour.method == Method::kRealtime);
    Trampoline trampoline = MakeTrampoline(
        detour, calls ? 0 : Raw(addresses.local + target->offset),
        by_call ? kClocks & ~kRealtimeClocks : kClocks, table);
    Copy(trampoline.code.bytes(), detours.trampolines, next);
    Copy(Code().JumpTo(Raw(addresses.trampolines + next)).bytes(), detours.code,
         function->offset);
    detours.entries.push_back({addresses.carried + function->offset,
                               addresses.trampolines + next + trampoline.call});
    next += kTrampolineSize;
  }
  return detours;
}

bool VdsoDetours::IsInsideJump(RemoteAddr ip) const {
  return std::any_of(entries.begin(), entries.end(), [ip](const Entry& entry) {
    std::uint64_t at = Raw(ip) - Raw(entry.function);
    return at > 0 && at < kJumpSize;
  });
}

}  // namespace ssi
