// Emulates the /proc/PID files that describe a guest's own memory (maps, smaps,
// mem, pagemap, status and others; process/procfs/own_file.h). Shows the real
// local memory, with home's paths and without the runtime's mappings. Forwarder
// calls it after home has authorized the access.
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

// Owner:   Guest. Borrows everything in Parts.
// Threads: tracer thread only.
class OwnFiles final : public OwnFileAccess {
 public:
  struct Parts {
    const Body& body;
    const ProcessImage& followed;
    // Returns the remote CPU time of a thread, or of the process for 0.
    std::function<CpuTime(std::int32_t thread)> used;
  };
  explicit OwnFiles(Parts parts) : parts_(std::move(parts)) {}

  std::int64_t Read(const OwnFileRequest& asked, std::string_view home,
                    std::span<std::byte> out) override;
  [[nodiscard]] std::int64_t Write(
      const OwnFileRequest& asked,
      std::span<const std::byte> data) const override;

 private:
  // Snapshot of a text file, so that sequential reads are consistent.
  struct Text {
    OwnFile file = OwnFile::kNone;
    std::int32_t thread = 0;
    std::int64_t next = 0;  // offset of the next read
    std::string text;
  };

  std::int64_t ReadText(const OwnFileRequest& asked, std::string_view home,
                        std::span<std::byte> out);
  [[nodiscard]] std::int64_t ReadPages(std::int64_t position,
                                       std::span<std::byte> out) const;
  [[nodiscard]] Result<std::string> MakeText(const OwnFileRequest& asked,
                                             std::string_view home) const;
  [[nodiscard]] Result<std::string> FormatMaps(OwnFile file) const;
  [[nodiscard]] Result<std::string> FormatStats(const OwnFileRequest& asked,
                                                std::string_view home) const;
  [[nodiscard]] std::vector<ShownArea> Shown(
      const std::vector<Vma>& vmas) const;
  void ApplyHomeIdentity(Vma& vma) const;
  [[nodiscard]] std::size_t Reachable(std::int64_t position,
                                      std::size_t size) const;
  [[nodiscard]] std::string PathOf(std::string_view name) const;

  Parts parts_;
  std::deque<Text> texts_;  // the newest last
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_OWN_FILES_H_
