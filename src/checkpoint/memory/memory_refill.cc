#include "checkpoint/memory/memory_refill.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "base/clock.h"
#include "base/files.h"
#include "checkpoint/criu/pagemap.h"
#include "checkpoint/memory/saved_processes.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/draft.h"

namespace ssi::checkpoint {

namespace {

using Route = RefillPart::Route;

std::optional<unsigned> NumberOfPagesImage(std::string_view name) {
  constexpr std::string_view kPrefix = "pages-";
  return name.starts_with(kPrefix)
             ? ParseNumber<unsigned>(
                   name.substr(kPrefix.size(), name.find('.') - kPrefix.size()))
             : std::nullopt;
}

// Anybody can connect to an abstract socket. The pids of processes outside the
// job's namespace read as 0.
bool IsInJobNamespace(const UniqueFd& client) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(client.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) ==
             0 &&
         peer.pid != 0 && peer.uid == ::geteuid();
}

Status SendToClient(int client, std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const ssize_t sent =
        ::send(client, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) {
      return FailErrno(errno, "send pages to criu");
    }
    bytes = bytes.subspan(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
  }
  return {};
}

}  // namespace

Status MemoryRefill::Prepare(const std::string& images) {
  const std::string prefix = fmt::format("{}/", kImagesName);
  for (const auto& [path, file] : reader_.files()) {
    if (!path.starts_with(prefix)) {
      continue;
    }
    const std::string name = path.substr(prefix.size());
    if (const auto number = NumberOfPagesImage(name)) {
      const Route route =
          file.size < kMinRefillBytes ? Route::kImage : Route::kServed;
      images_[*number] = {.file = &file, .parts = {{route, 0, file.size, 0}}};
    } else {
      SSI_TRY(reader_.Extract(path, fmt::format("{}/{}", images, name)));
    }
  }
  SSI_TRY(images_.empty() ? Status() : PlanProcesses(images));
  bool serves = false;
  for (auto& [number, image] : images_) {
    SSI_TRY(WriteImageFile(images + "/" + NameOfPagesImage(number), image));
    serves |=
        std::ranges::contains(image.parts, Route::kServed, &RefillPart::route);
  }
  return serves ? Listen() : Status();
}

Status MemoryRefill::PlanProcesses(const std::string& images) {
  SSI_ASSIGN(const auto processes, ReadSavedProcesses(images));
  std::vector<SavedMemory> memories;
  for (const SavedProcess& process : processes) {
    const auto image = images_.find(process.image);
    if (image == images_.end()) {
      return Fail(ErrorCode::kInvalid, "the manifest has no {}",
                  NameOfPagesImage(process.image));
    }
    memories.emplace_back(process.memory).pages = &image->second.file->runs;
  }
  auto plans = PlanRefill(memories);
  for (std::size_t i = 0; i < processes.size(); ++i) {
    SSI_TRY(AdaptImagesToPlan(images, processes[i], plans[i]));
    Image& image = images_[processes[i].image];
    image.process = processes[i].pid;
    image.parts = std::move(plans[i].parts);
  }
  return {};
}

Status MemoryRefill::WriteImageFile(const std::string& path, Image& image) {
  SSI_ASSIGN(const UniqueFd file,
             Open(path, O_WRONLY | O_CREAT | O_EXCL, 0600));
  image.was_served.resize(image.parts.size());
  std::uint64_t offset = 0;
  for (std::size_t i = 0; i < image.parts.size(); ++i) {
    const RefillPart& part = image.parts[i];
    if (part.route == Route::kImage) {
      SSI_TRY(reader_.CopyTo(*image.file, {part.source, part.size}, file.get(),
                             offset));
    }
    if (part.route != Route::kInstalled) {
      image.visible[offset] = i;
      offset += part.size;
    }
  }
  if (::ftruncate(file.get(), static_cast<off_t>(offset)) != 0) {
    return FailErrno(errno, "write {}", path);
  }
  return FlushFile(file.get());
}

Status MemoryRefill::Listen() {
  name_ = fmt::format("ssi-pages-{:016x}", RandomId());
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name_.copy(&address.sun_path[1], name_.size());
  listener_.Reset(
      ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (::bind(listener_.get(), reinterpret_cast<const sockaddr*>(&address),
             static_cast<socklen_t>(sizeof address.sun_family + 1 +
                                    name_.size())) != 0 ||
      ::listen(listener_.get(), SOMAXCONN) != 0) {
    return FailErrno(errno, "listen for criu");
  }
  return {};
}

Status MemoryRefill::Serve() {
  const UniqueFd client(
      ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!client.valid() && errno != EAGAIN && errno != EINTR) {
    return FailErrno(errno, "accept a request of criu");
  }
  if (!client.valid() || !IsInJobNamespace(client)) {
    return {};
  }
  PageRequest request{};
  SSI_TRY(ReadAll(client.get(), &request, sizeof request));
  return Answer(request, client.get());
}

// The reply ends with its part, so the library never reads ahead into a mapping
// that CRIU fills in another way.
Status MemoryRefill::Answer(const PageRequest& request, int client) {
  constexpr std::uint64_t kChunk = std::uint64_t{128} << 10;
  const auto found = images_.find(request.image);
  if (found == images_.end()) {
    return Fail(ErrorCode::kProtocol, "criu reads an unknown image");
  }
  Image& image = found->second;
  const auto [start, index] =
      *std::prev(image.visible.upper_bound(request.offset));
  const RefillPart& part = image.parts[index];
  const std::uint64_t skipped = std::min(request.offset - start, part.size);
  image.was_served[index] = true;
  std::uint64_t at = part.source + skipped;
  const std::uint64_t end = at + std::min(request.size, part.size - skipped);
  for (std::vector<std::byte> chunk; at < end; at += chunk.size()) {
    chunk.assign(std::min(kChunk, end - at), {});
    SSI_TRY(reader_.Read(*image.file, {at, chunk.size()},
                         [&](std::uint64_t offset, auto bytes) {
                           std::ranges::copy(bytes, &chunk[offset - at]);
                           return Status();
                         }));
    SSI_TRY(SendToClient(client, chunk));
  }
  return {};
}

Status MemoryRefill::OnMapped() {
  std::vector<PageReader::Request> requests;
  for (const auto& [number, image] : images_) {
    for (std::size_t i = 0; i < image.parts.size(); ++i) {
      const RefillPart& part = image.parts[i];
      if (part.route == Route::kImage || image.was_served[i]) {
        continue;
      }
      if (!image.process) {
        return Fail(ErrorCode::kUnsupported,
                    "this criu has not loaded ssi's library, which it needs "
                    "for the job's shared memory");
      }
      requests.push_back(
          {image.file,
           {part.source, part.size},
           [&part, pid = *image.process](std::uint64_t offset, auto bytes) {
             return WriteMemory(
                 pid, RemoteAddr{part.address + offset - part.source}, bytes);
           }});
    }
  }
  return reader_.ReadInParallel(requests);
}

}  // namespace ssi::checkpoint
