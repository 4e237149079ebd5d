#include "checkpoint/criu/hidden_areas.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

extern "C" {
// hidden_areas_blob.S
extern const std::byte ssi_hidden_areas[];      // NOLINT: assembler names
extern const std::byte ssi_hidden_areas_end[];  // NOLINT
}

namespace ssi::checkpoint {

Result<HiddenAreas> HiddenAreas::Make() {
  SSI_ASSIGN(UniqueFd module, MakeMemFd("ssi-hidden-areas"));
  SSI_TRY(WriteAll(
      module.get(), static_cast<const std::byte*>(ssi_hidden_areas),
      static_cast<std::size_t>(ssi_hidden_areas_end - ssi_hidden_areas)));
  SSI_ASSIGN(UniqueFd shared, MakeMemFd("ssi-hidden-list"));
  if (::ftruncate(shared.get(), sizeof(HiddenList)) != 0) {
    return FailErrno(errno, "create the mapping list for criu");
  }
  void* list = ::mmap(nullptr, sizeof(HiddenList), PROT_READ | PROT_WRITE,
                      MAP_SHARED, shared.get(), 0);
  if (list == MAP_FAILED) {
    return FailErrno(errno, "map a list for criu");
  }
  return HiddenAreas(std::move(module), std::move(shared),
                     static_cast<HiddenList*>(list));
}

HiddenAreas::HiddenAreas(HiddenAreas&& other) noexcept
    : module_(std::move(other.module_)),
      shared_(std::move(other.shared_)),
      list_(std::exchange(other.list_, nullptr)) {}

HiddenAreas::~HiddenAreas() {
  if (list_ != nullptr) {
    ::munmap(list_, sizeof(HiddenList));
  }
}

std::string HiddenAreas::module() const {
  return fmt::format("/proc/self/fd/{}", module_.get());
}

std::string HiddenAreas::list() const {
  return std::to_string(shared_.get());
}

void HiddenAreas::Hide(HostPid process, const std::vector<MemoryRun>& runs) {
  for (const auto& run : runs) {
    if (list_->count < HiddenList::kMaxEntries) {
      list_->entries[list_->count] = {Raw(process), run.address,
                                      run.address + run.size};
      ++list_->count;
    }
  }
}

Status HiddenAreas::ReplaceSmaps(HostPid process, std::string_view text) {
  const SmapsHeader header{Raw(process), std::ssize(text)};
  ::lseek(shared_.get(), 0, SEEK_END);
  SSI_TRY(WriteAll(shared_.get(), &header, sizeof header));
  return WriteAll(shared_.get(), text.data(), text.size());
}

}  // namespace ssi::checkpoint
