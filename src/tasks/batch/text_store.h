// An append-only array of strings, compressed in blocks. The lines of a task
// file resemble each other, so a million take a few megabytes.
#ifndef SSI_TASKS_BATCH_TEXT_STORE_H_
#define SSI_TASKS_BATCH_TEXT_STORE_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::batch {

class TextStore {
 public:
  // `text` must not contain NUL.
  void Append(std::string_view text);
  // Fastest in sequence.
  [[nodiscard]] std::string At(std::size_t index) const;
  // Removes the strings in order, and frees their memory as it goes.
  void Drain(const std::function<void(std::string)>& take);

 private:
  struct Block {
    std::size_t first = 0;  // index
    std::size_t size = 0;   // before compression
    std::string bytes;
  };
  void Seal();
  void Unpack(const Block& block) const;

  std::vector<Block> blocks_;
  std::size_t sealed_ = 0;  // strings in blocks_
  std::vector<std::string> newest_;
  std::size_t newest_size_ = 0;
  mutable std::size_t unpacked_first_ = 0;
  mutable std::vector<std::string> unpacked_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_TEXT_STORE_H_
