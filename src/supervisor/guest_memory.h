// Abstract access to guest memory, which the marshalling of forwarded calls
// (args.h) uses on the remote side. ProcessMemory implements it for a real
// process.
#ifndef SSI_SUPERVISOR_GUEST_MEMORY_H_
#define SSI_SUPERVISOR_GUEST_MEMORY_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/ids.h"

namespace ssi::supervisor {

struct GuestRange {
  RemoteAddr address{};
  std::uint64_t length = 0;
};

// Copies to and from a process that may unmap or protect the memory at any
// moment. Methods return byte counts instead of errors, since a partial copy is
// a normal outcome.
//
// The counts must be exact to the byte or to the page. process_vm_readv stops
// at the remote iovec that fails, so a range must be passed to it page by page.
class GuestMemory {
 public:
  virtual ~GuestMemory() = default;

  // Fills `into` from `from`; returns how many bytes could be read.
  virtual std::size_t Read(RemoteAddr from, std::span<std::byte> into) = 0;
  // Returns how many bytes could be written.
  virtual std::size_t Write(RemoteAddr to, std::span<const std::byte> data) = 0;

  // Returns how many bytes from `at` are writable, or `length` if that is
  // unknown.
  virtual std::size_t Writable(RemoteAddr at, std::size_t length);

  // Vectored versions, which process the ranges in order up to the first fault.
  // `into` and `data` are as long as all ranges together. An implementation may
  // use a single system call.
  virtual std::size_t ReadAll(std::span<const GuestRange> ranges,
                              std::span<std::byte> into);
  virtual std::size_t WriteAll(std::span<const GuestRange> ranges,
                               std::span<const std::byte> data);
  std::size_t AllWritable(std::span<const GuestRange> ranges);
};

// Sets `slice` to the bytes [offset, offset + length) of the concatenated
// `ranges`.
void SliceRanges(std::span<const GuestRange> ranges, std::uint64_t offset,
                 std::uint64_t length, std::vector<GuestRange>& slice);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_GUEST_MEMORY_H_
