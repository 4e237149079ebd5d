#ifndef SSI_REMOTE_GUEST_OWN_FILES_H_
#define SSI_REMOTE_GUEST_OWN_FILES_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "process/image.h"
#include "process/procfs/memory_text.h"
#include "remote/body/body.h"
#include "remote/guest/own_file_access.h"

namespace ssi {

// Reads and writes the files of /proc in which a guest finds its own memory
// (process/procfs/own_file.h), after home has allowed it: the truth about the memory
// that it has here, under the names of home, and without what is not the
// program's.
//
// Owner:   the guest. Borrows all that it is made from.
// Threads: the tracer's.
class OwnFiles final : public OwnFileAccess {
 public:
  struct Parts {
    const Body& body;
    const ProcessImage& followed;
    // CPU time used away by a thread, or by all of them.
    std::function<CpuTime(std::int32_t thread)> used;
  };
  explicit OwnFiles(Parts parts) : parts_(std::move(parts)) {}

  std::int64_t Read(const AskedOwnFile& asked, std::string_view home,
                    std::span<std::byte> out) override;
  [[nodiscard]] std::int64_t Write(
      const AskedOwnFile& asked,
      std::span<const std::byte> data) const override;

 private:
  // A text that is read piece by piece stays as it was at the first one.
  struct Text {
    OwnFile file = OwnFile::kNone;
    std::int32_t thread = 0;
    std::int64_t next = 0;  // where the next piece begins
    std::string text;
  };

  std::int64_t ReadText(const AskedOwnFile& asked, std::string_view home,
                        std::span<std::byte> out);
  [[nodiscard]] std::int64_t ReadPages(std::int64_t position,
                                       std::span<std::byte> out) const;
  [[nodiscard]] Result<std::string> MakeText(const AskedOwnFile& asked,
                                             std::string_view home) const;
  [[nodiscard]] Result<std::string> MakeAreas(OwnFile file) const;
  [[nodiscard]] Result<std::string> MakeNumbers(const AskedOwnFile& asked,
                                                std::string_view home) const;
  [[nodiscard]] std::vector<ShownArea> Shown(
      const std::vector<Vma>& vmas) const;
  void NameAsAtHome(Vma& vma) const;
  [[nodiscard]] std::size_t Reachable(std::int64_t position,
                                      std::size_t size) const;
  [[nodiscard]] std::string PathOf(std::string_view name) const;

  Parts parts_;
  std::deque<Text> texts_;  // the newest last
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_OWN_FILES_H_
