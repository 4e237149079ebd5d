// Parser for /proc/PID/stat (proc_pid_stat(5)). Used wherever ssi needs the
// state, parent or times of a process.
#ifndef SSI_PROCESS_PROCFS_STAT_FIELDS_H_
#define SSI_PROCESS_PROCFS_STAT_FIELDS_H_

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"

namespace ssi {

// Fields are numbered as in proc(5). The numeric ones start at 4.
class StatFields {
 public:
  static Result<StatFields> Read(HostPid pid);
  // Reads a single thread's values, whereas Read() gives process totals.
  static Result<StatFields> ReadThread(HostPid thread);
  // Makes Read() use another mount of /proc. Call before any thread starts.
  static void ReadFrom(const char* proc);
  explicit StatFields(std::string text);

  [[nodiscard]] std::optional<std::int64_t> Number(std::size_t field) const;
  [[nodiscard]] std::optional<std::uint64_t> Unsigned(std::size_t field) const;
  // Converts a field that counts clock ticks. Returns 0 if it is missing.
  [[nodiscard]] Nanos Time(std::size_t field) const;
  // Fields 14 and 15.
  [[nodiscard]] Nanos user_time() const;
  [[nodiscard]] Nanos system_time() const;
  // Field 9: the kernel's PF_ bits (include/linux/sched.h).
  [[nodiscard]] bool HasFlag(std::uint64_t flag) const;
  // Field 3: R, S, D, T, t, Z, X.
  [[nodiscard]] char state() const;
  // Field 4.
  [[nodiscard]] pid_t parent() const;
  // The start time on CLOCK_BOOTTIME, with the resolution of a tick.
  [[nodiscard]] std::optional<Nanos> started() const;
  // Field 2, without its parentheses.
  [[nodiscard]] std::string_view name() const;
  // The whole text, with another value in one field.
  [[nodiscard]] std::string TextWith(std::size_t field,
                                     std::string_view value) const;

 private:
  [[nodiscard]] std::string_view Field(std::size_t field) const;

  std::string text_;
  std::size_t name_end_ = 0;  // the last ')'; the name may contain others
};

// Returns 0 if the process is gone.
pid_t ParentOf(HostPid pid);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_STAT_FIELDS_H_
