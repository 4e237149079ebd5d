#ifndef SSI_FILES_HOME_WRITE_BEHIND_H_
#define SSI_FILES_HOME_WRITE_BEHIND_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "files/home/async_writer.h"

namespace ssi {

// Writes that a process away has not waited for, and what came after them: that
// is done once they have been made, as if it had waited.
//
// Owner:   its HomeFiles.
// Threads: the loop's.
// Errors:  the next call on that descriptor has them; or the job does.
class WriteBehind {
 public:
  struct Hooks {
    std::function<void(int call)> made;
    // The process is to wait for its writes to this descriptor again.
    std::function<void(int number)> must_wait;
  };
  // `name`: of the process, for people.
  WriteBehind(Loop& loop, HostPid pid, std::string name, Hooks hooks)
      : loop_(loop),
        pid_(pid),
        name_(std::move(name)),
        hooks_(std::move(hooks)) {}

  // Whether writes to this descriptor need not be waited for.
  bool Allow(int number);
  // A kWrite frame.
  Status OnWrite(std::span<const std::byte> payload);

  // Something waits already; or would have to, if it is not a write.
  [[nodiscard]] bool HasWaiting() const { return !after_.empty(); }
  [[nodiscard]] bool IsBehind() const;
  void After(std::function<void()> what);

  // Before a forwarded call: the error of a lost write that it is to fail with
  // instead, or 0. One that closes the file is made all the same, and its
  // result is amended.
  int ErrorFor(std::uint64_t id, std::span<const std::byte> payload);
  std::int64_t Amend(std::uint64_t id, std::int64_t result);
  // What the process was not told, or did not look for, in words; or nothing.
  std::string TakeDeferred();

 private:
  struct Lost {
    int error = 0;
    std::string what;  // for people
  };
  struct ToldByClose {
    std::uint64_t call = 0;
    int error = 0;
  };
  enum class Told : std::uint8_t { kYes, kNo };

  void OnLost(int number, int error, std::size_t lost);
  void GoOn();
  void Forget(int first, int last, Told told);

  Loop& loop_;
  HostPid pid_;
  std::string name_;
  Hooks hooks_;
  std::unique_ptr<AsyncWriter> writer_;  // once one was allowed
  std::deque<std::function<void()>> after_;
  std::uint64_t posted_ = 0;  // bytes, since it was looked for room
  std::map<int, Lost> lost_;  // by descriptors
  std::string deferred_;        // the first that was never told
  ToldByClose told_by_close_;
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_WRITE_BEHIND_H_
