#include "node/hosting/replica_sender.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "balancer/events.h"
#include "base/unique_fd.h"
#include "checkpoint/files/sparse_files.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/store.h"
#include "node/control/job_router.h"

namespace ssi {

namespace {

constexpr std::size_t kReplicaPart = std::size_t{1} << 20;

// Returns a readable name that is the same for all checkpoints in `directory`.
std::string NameFor(const std::string& home, const std::string& directory) {
  std::string name = std::filesystem::path(directory).filename();
  std::replace_if(
      name.begin(), name.end(),
      [](unsigned char c) { return std::isalnum(c) == 0; }, '-');
  return fmt::format("{}-{:016x}", name.substr(0, 40),
                     Raw(balancer::IdOf(home + ":" + directory)));
}

}  // namespace

struct ReplicaSender::Transfer {
  struct File {
    std::string source;
    std::string name;  // path in the replica
  };
  wire::CopyRequest wanted;
  Respond respond;
  std::string name;
  std::vector<std::string> nodes;  // stack of nodes still to try
  std::string node;                // the current receiver
  std::vector<File> files;         // stack of files still to send
  UniqueFd file;                   // open fd of files.back()
  std::uint64_t offset = 0;
  wire::Response response;
};

void ReplicaSender::Copy(const wire::CopyRequest& wanted, Respond respond) {
  auto transfer = std::make_shared<Transfer>();
  transfer->wanted = wanted;
  transfer->respond = std::move(respond);
  transfer->name = NameFor(home_, wanted.directory());
  transfer->nodes = hooks_.nodes(transfer->name);
  std::reverse(transfer->nodes.begin(), transfer->nodes.end());
  transfer->response.mutable_copy();
  if (wanted.number() == 0) {
    Forget(transfer);
  } else {
    NextNode(transfer);
  }
}

// Nodes that are down keep their replica until the user removes it.
void ReplicaSender::Forget(const Shared& transfer) {
  for (const auto& node : transfer->nodes) {
    wire::Request request;
    request.mutable_replica()->set_job(transfer->name);
    request.mutable_replica()->mutable_forget();
    hooks_.ask(node, std::move(request), [](const auto& /*response*/) {});
  }
  transfer->respond(std::move(transfer->response));
}

void ReplicaSender::NextNode(const Shared& transfer) {
  auto& done = *transfer->response.mutable_copy();
  const auto wanted = static_cast<int>(transfer->wanted.nodes());
  if (done.nodes_size() >= wanted) {
    done.clear_failure();
  } else if (!transfer->nodes.empty()) {
    transfer->node = std::move(transfer->nodes.back());
    transfer->nodes.pop_back();
    Begin(transfer);
    return;
  } else if (done.failure().empty()) {
    done.set_failure(fmt::format("only {} of {} nodes can store it",
                                 done.nodes_size(), wanted));
  }
  transfer->respond(std::move(transfer->response));
}

void ReplicaSender::Leave(const Shared& transfer, const std::string& failure) {
  transfer->file.Reset();
  transfer->response.mutable_copy()->set_failure(
      fmt::format("{}: {}", transfer->node, failure));
  NextNode(transfer);
}

void ReplicaSender::Ask(
    const Shared& transfer, wire::ReplicaRequest request,
    std::function<void(const wire::ReplicaResponse&)> then) {
  request.set_job(transfer->name);
  request.set_number(transfer->wanted.number());
  wire::Request message;
  *message.mutable_replica() = std::move(request);
  hooks_.ask(transfer->node, std::move(message),
             [this, transfer,
              then = std::move(then)](const Result<wire::Response>& response) {
               if (!response) {
                 Leave(transfer, response.error().message);
               } else if (!response->error().empty()) {
                 Leave(transfer, response->error());
               } else {
                 then(response->replica());
               }
             });
}

void ReplicaSender::Begin(const Shared& transfer) {
  const std::string directory = transfer->wanted.directory();
  auto store = checkpoint::Store::OpenToRead(directory);
  auto manifest = store ? store->Read(transfer->wanted.number())
                        : std::unexpected(store.error());
  auto below =
      manifest
          ? checkpoint::FilesBelow(store->PathOf(transfer->wanted.number()))
          : std::unexpected(manifest.error());
  if (!below) {
    Leave(transfer, below.error().message);
    return;
  }
  transfer->files.clear();
  for (const auto& path : *below) {
    transfer->files.push_back(
        {store->PathOf(transfer->wanted.number()) + "/" + path, path});
  }
  wire::ReplicaRequest request;
  for (const auto& program : manifest->programs()) {
    if (!program.sha256().empty()) {
      request.mutable_begin()->add_programs(
          std::filesystem::path(store->programs().PathOf(program)).filename());
    }
  }
  request.mutable_begin();
  Ask(transfer, std::move(request),
      [this, transfer, directory](const wire::ReplicaResponse& response) {
        for (const auto& program : response.missing()) {
          const std::string name = "kept/" + program;
          transfer->files.push_back({directory + "/" + name, name});
        }
        NextPart(transfer);
      });
}

void ReplicaSender::NextPart(const Shared& transfer) {
  if (transfer->files.empty()) {
    End(transfer);
    return;
  }
  const Transfer::File& next = transfer->files.back();
  if (!transfer->file.valid()) {
    auto file = Open(next.source, O_RDONLY);
    if (!file) {
      Leave(transfer, file.error().message);  // possibly pruned meanwhile
      return;
    }
    transfer->file = *std::move(file);
    transfer->offset = 0;
  }
  // Holes are skipped, but for their last byte, which sets the copy's length.
  transfer->offset =
      std::max(transfer->offset + 1,
               checkpoint::NextData(transfer->file.get(), transfer->offset)) -
      1;
  std::string data(kReplicaPart, '\0');
  ssize_t size = ::pread(transfer->file.get(), data.data(), data.size(),
                         static_cast<off_t>(transfer->offset));
  if (size < 0) {
    Leave(transfer, SystemError(errno, "read " + next.source).message);
    return;
  }
  data.resize(static_cast<std::size_t>(size));
  wire::ReplicaRequest request;
  request.mutable_part()->set_path(next.name);
  request.mutable_part()->set_offset(transfer->offset);
  *request.mutable_part()->mutable_data() = std::move(data);
  transfer->offset += static_cast<std::uint64_t>(size);
  if (static_cast<std::size_t>(size) < kReplicaPart) {
    transfer->file.Reset();
    transfer->files.pop_back();
  }
  Ask(transfer, std::move(request),
      [this, transfer](const auto& /*response*/) { NextPart(transfer); });
}

void ReplicaSender::End(const Shared& transfer) {
  wire::ReplicaRequest request;
  request.mutable_end()->set_keep(transfer->wanted.keep());
  Ask(transfer, std::move(request), [this, transfer](const auto& /*response*/) {
    transfer->response.mutable_copy()->add_nodes(transfer->node);
    NextNode(transfer);
  });
}

}  // namespace ssi
