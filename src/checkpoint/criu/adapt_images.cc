#include "checkpoint/criu/adapt_images.h"

#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/container_paths.h"
#include "base/files.h"
#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {
namespace {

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
  if (const auto found = substitutes.find(OutsideOfContainer(file.path()));
      found != substitutes.end()) {
    file.set_path(found->second);
  } else if (OutsideOfContainer(file.path()).starts_with("/sys/fs/cgroup/") &&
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

void AdaptSocketName(criu::UnixSocket& socket) {
  // CRIU 4.2 saves an uninitialised owner for these, and fails to restore it.
  if (socket.is_unlinked()) {
    socket.clear_permissions();
  }
  // CRIU does not bind a connected socket. Yet it removes the path, which may
  // be another listener's by now, and crashes if path and peer are gone.
  if (socket.type() != SOCK_DGRAM && socket.state() == TCP_ESTABLISHED) {
    socket.set_name("");
    socket.clear_directory();
    socket.clear_is_unlinked();
  }
}

// Makes CRIU restore the socket as if its peer had closed.
void DetachSocket(criu::UnixSocket& socket, const KernelObjects& objects) {
  constexpr unsigned kBothDirections = 3;
  for (const DetachedSocket& saved : objects.detached_sockets()) {
    if (saved.inode() == socket.inode()) {
      socket.set_peer(0);
      if (saved.kind() == DetachedSocket::NAME_SERVICE) {
        socket.set_shutdown(kBothDirections);
      }
    }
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
        if (entry.has_socket()) {
          AdaptSocketName(*entry.mutable_socket());
          DetachSocket(*entry.mutable_socket(), manifest.objects());
        }
        if (entry.has_named()) {
          AdaptFile(*entry.mutable_named(), manifest, substitutes);
        }
      });
}

Result<std::vector<pid_t>> FindHighExitStatuses(const std::string& images) {
  SSI_ASSIGN(const auto tree,
             ReadImage<criu::TreeEntry>(images + "/pstree.img"));
  std::vector<pid_t> zombies;
  for (const criu::TreeEntry& process : tree.entries) {
    SSI_ASSIGN(const auto image, ReadImage<criu::CoreEntry>(fmt::format(
                                     "{}/core-{}.img", images, process.pid())));
    for (const criu::CoreEntry& core : image.entries) {
      if (!core.has_thread() && WEXITSTATUS(core.task().wait_status()) >= 128) {
        zombies.push_back(process.pid());
      }
    }
  }
  return zombies;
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
