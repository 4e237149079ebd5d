#ifndef SSI_FILES_HOME_ASYNC_WRITER_H_
#define SSI_FILES_HOME_ASYNC_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <thread>

#include "base/loop.h"
#include "base/unique_fd.h"

namespace ssi {

// Makes writes that nobody waits for, one after the other, in a thread of its
// own: a disk may take its time.
//
// Owner:   WriteBehind. Its end waits for all of them.
// Threads: the loop's.
class AsyncWriter {
 public:
  struct Hooks {
    // The file that the process has under this number.
    std::function<Result<UniqueFd>(int number)> file;
    // From the loop: of a write to this number so many bytes are lost.
    std::function<void(int number, int error, std::size_t lost)> failed;
    // All have been made; comes once after WhenIdle.
    std::function<void()> idle;
  };
  AsyncWriter(Loop& loop, Hooks hooks);
  ~AsyncWriter();
  AsyncWriter(const AsyncWriter&) = delete;
  AsyncWriter& operator=(const AsyncWriter&) = delete;
  AsyncWriter(AsyncWriter&&) = delete;
  AsyncWriter& operator=(AsyncWriter&&) = delete;

  // `number`: as the process has it. After one that has failed nothing is
  // written to it until Forgive. Writes that wait share one descriptor.
  void Write(int number, std::optional<std::uint64_t> offset,
             std::span<const std::byte> data);
  void Forgive(int number);
  // All have been made, and the loop has heard of each that has failed.
  [[nodiscard]] bool Idle() const;
  void WhenIdle();

 private:
  struct State;

  std::shared_ptr<State> state_;
  std::map<int, std::weak_ptr<const Result<UniqueFd>>> files_;
  std::thread thread_;
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_ASYNC_WRITER_H_
