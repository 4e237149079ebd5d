#include "remote/guest/exec_arguments.h"

#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <string>

#include "process/kernel.h"

namespace ssi {

namespace {

// Size limit including the pointers, set by the agent's window
// (agent_window.h).
constexpr std::size_t kMaxBytes = 1'000'000;

// Reads a page at a time: arguments lie close together.
class Reader {
 public:
  explicit Reader(supervisor::GuestMemory& memory) : memory_(memory) {}

  // Returns the bytes from `at` to the end of its page; empty if unreadable.
  std::span<const std::byte> From(std::uint64_t at) {
    const std::uint64_t page = PageDown(at);
    if (page != page_ || size_ == 0) {
      page_ = page;
      size_ = memory_.Read(RemoteAddr{page}, bytes_);
    }
    const std::size_t offset = at - page;
    return offset < size_
               ? std::span<const std::byte>(bytes_).first(size_).subspan(offset)
               : std::span<const std::byte>();
  }

  std::optional<std::uint64_t> Pointer(std::uint64_t at) {
    std::array<std::byte, sizeof(std::uint64_t)> bytes{};
    for (std::size_t i = 0; i < bytes.size(); ++i) {
      auto there = From(at + i);
      if (there.empty()) {
        return std::nullopt;
      }
      bytes[i] = there[0];
    }
    std::uint64_t pointer = 0;
    std::memcpy(&pointer, bytes.data(), sizeof pointer);
    return pointer;
  }

  // Appends the string at `at` without its NUL, stopping once kMaxBytes is
  // exceeded. Returns false if it is unreadable.
  bool Append(std::uint64_t at, std::string& to) {
    for (;;) {
      auto there = From(at);
      auto end = std::find(there.begin(), there.end(), std::byte{0});
      const auto size = static_cast<std::size_t>(end - there.begin());
      to.append(reinterpret_cast<const char*>(there.data()), size);
      if (there.empty()) {
        return false;
      }
      if (end != there.end() || to.size() > kMaxBytes) {
        return true;
      }
      at += size;
    }
  }

 private:
  supervisor::GuestMemory& memory_;
  std::array<std::byte, kPageSize> bytes_{};
  std::uint64_t page_ = 0;
  std::size_t size_ = 0;
};

struct List {
  std::uint32_t count = 0;
  bool bad = false;  // the array or a string is unreadable
};

// Appends a null-terminated array of strings, up to kMaxBytes. A null `list`
// counts as empty.
List AppendAll(Reader& pointers, Reader& reader, std::uint64_t list,
               std::string& strings) {
  List read;
  while (list != 0 && strings.size() + read.count * sizeof(list) <= kMaxBytes) {
    auto pointer = pointers.Pointer(list + read.count * sizeof(list));
    if (pointer == 0) {
      break;
    }
    const std::size_t before = strings.size();
    if (!pointer || !reader.Append(*pointer, strings)) {
      strings.resize(before);
      read.bad = true;
      break;
    }
    strings.push_back('\0');
    ++read.count;
  }
  return read;
}

}  // namespace

std::optional<wire::Execute> ReadExecArguments(supervisor::GuestMemory& memory,
                                               const Registers& registers) {
  wire::Execute call;
  CallArgs args = registers.args();
  std::size_t path = 0;
  if (registers.call_number() == SYS_execveat) {
    call.set_at(true);
    call.set_directory(static_cast<std::int32_t>(args[0]));
    call.set_flags(static_cast<std::int32_t>(args[4]));
    path = 1;
  }
  Reader pointers(memory);
  Reader reader(memory);
  std::string strings;
  call.set_bad_path(!reader.Append(args.at(path), *call.mutable_path()));
  const List arguments =
      AppendAll(pointers, reader, args.at(path + 1), strings);
  const List environment =
      AppendAll(pointers, reader, args.at(path + 2), strings);
  const std::size_t count = std::size_t{arguments.count} + environment.count;
  if (call.path().size() + strings.size() + count * sizeof(std::uint64_t) >
      kMaxBytes) {
    return std::nullopt;
  }
  call.set_arguments(arguments.count);
  call.set_bad_arguments(arguments.bad);
  call.set_environment(environment.count);
  call.set_bad_environment(environment.bad);
  call.set_strings(std::move(strings));
  return call;
}

}  // namespace ssi
