// Resolves arguments whose type depends on another argument, such as an ioctl
// request or fcntl command, and computes buffer sizes. Used by both sides of
// marshalling (args.h) and by table_docs.cc.
#ifndef SSI_SUPERVISOR_OPTION_ARGS_H_
#define SSI_SUPERVISOR_OPTION_ARGS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "supervisor/call_table.h"

namespace ssi::supervisor {

// Returns the description of argument `index`: the row's, or for calls such as
// ioctl, fcntl, prctl, quotactl and sysfs the one that the command selects.
// Only integer arguments are examined, so both sides get the same result.
Arg ResolveArg(const CallRow& row, std::size_t index, const CallArgs& args);

// The size of an array or bitmap argument.
struct Extent {
  std::uint64_t bytes = 0;
  // The length passed to home's kernel: the caller's, or the limit.
  std::uint64_t length = 0;
  // The buffer is not sent, since home's kernel rejects the length anyway.
  bool refused = false;
};
// Not for kData and kVector, which PieceCursor splits.
Extent ExtentOf(const Arg& arg, const CallArgs& args);

// Returns the element count in the struct at the start of `bytes`, or 0 if
// `bytes` is too short to hold it.
std::uint64_t CountIn(const VariablePart& more,
                      std::span<const std::byte> bytes);

// Reads a length argument as the kernel does, clamped to [-1, INT64_MAX].
std::int64_t LengthIn(std::uint64_t value, LengthType type);

// One line of documentation for an ioctl request or prctl option.
struct OptionLine {
  std::string name;
  std::uint64_t number = 0;
  CallClass call_class{};
  ComesHome comes_home{};
  std::string note;
};
std::vector<OptionLine> KnownIoctls();
std::vector<OptionLine> KnownPrctls();

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_OPTION_ARGS_H_
