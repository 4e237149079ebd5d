#include "checkpoint/criu/adapt_images.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/files.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/image_file.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {
namespace {

template <typename Entry, typename Edit>
Status EditImage(const std::string& path, Edit edit) {
  SSI_ASSIGN(const std::string image, ReadFile(path));
  ImageReader reader(image);
  if (reader.Number() != kImageMagic || !reader.Number()) {
    return UnknownImage();
  }
  std::string edited = image.substr(0, 2 * sizeof kImageMagic);
  while (!reader.AtEnd()) {
    auto entry = reader.Next<Entry>();
    if (!entry) {
      return UnknownImage();
    }
    edit(*entry);
    AppendMessage(*entry, edited);
  }
  SSI_ASSIGN(const UniqueFd file, Open(path, O_WRONLY | O_TRUNC));
  SSI_TRY(WriteAll(file.get(), edited.data(), edited.size()));
  return FlushFile(file.get());
}

// Calls `edit` for each living thread's core-TID.img.
template <typename Edit>
Status EditThreads(const std::string& images, Edit edit) {
  constexpr std::string_view kPrefix = "core-";
  SSI_ASSIGN(const auto names, FilesBelow(images));
  for (const std::string& name : names) {
    if (!name.starts_with(kPrefix)) {
      continue;
    }
    const auto tid = ParseNumber<pid_t>(
        name.substr(kPrefix.size(), name.find('.') - kPrefix.size()));
    if (!tid) {
      return UnknownImage();
    }
    SSI_TRY(EditImage<criu::CoreEntry>(fmt::format("{}/{}", images, name),
                                       [&](criu::CoreEntry& core) {
                                         if (core.has_thread()) {
                                           edit(HostPid{*tid}, core);
                                         }
                                       }));
  }
  return {};
}

void AdaptFile(criu::NamedFile& file, const Manifest& manifest,
               const std::map<std::string, std::string>& substitutes) {
  if (const auto found = substitutes.find(file.path());
      found != substitutes.end()) {
    file.set_path(found->second);
  } else if (file.path().starts_with("/sys/fs/cgroup/") &&
             ::access(file.path().c_str(), F_OK) != 0) {
    // Go keeps its CPU quota file open, and each batch job has its own cgroup.
    file.set_path(S_ISDIR(file.mode()) ? "/sys/fs/cgroup" : "/dev/null");
  }
  file.clear_mode();
  // In older checkpoints these are the only checks of inputs.
  if (manifest.knows_inputs()) {
    file.clear_size();
    file.clear_build_id();
  }
}

}  // namespace

Status AdaptImages(const std::string& images, const Manifest& manifest,
                   const std::map<std::string, std::string>& substitutes) {
  // Without a list CRIU leaves the inherited groups alone.
  SSI_TRY(EditThreads(images, [](HostPid /*thread*/, criu::CoreEntry& core) {
    if (core.thread().has_credentials()) {
      core.mutable_thread()->mutable_credentials()->clear_groups();
    }
  }));
  return EditImage<criu::FileEntry>(
      images + "/files.img", [&](criu::FileEntry& entry) {
        // CRIU 4.2 saves an uninitialised owner for these, and fails to restore
        // it.
        if (entry.socket().is_unlinked()) {
          entry.mutable_socket()->clear_permissions();
        }
        if (entry.has_named()) {
          AdaptFile(*entry.mutable_named(), manifest, substitutes);
        }
      });
}

Result<SignalMasks> BlockSignalsInImages(const std::string& images,
                                         std::uint64_t signals) {
  SignalMasks masks;
  SSI_TRY(EditThreads(images, [&](HostPid thread, criu::CoreEntry& core) {
    if (core.has_task()) {
      masks[thread] = core.task().blocked_signals();
      core.mutable_task()->set_blocked_signals(masks[thread] | signals);
    } else {
      masks[thread] = core.thread().blocked_signals();
      core.mutable_thread()->set_blocked_signals(masks[thread] | signals);
    }
  }));
  return masks;
}

}  // namespace ssi::checkpoint
