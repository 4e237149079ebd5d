#include "fs/mount/mount_state.h"

#include <algorithm>
#include <utility>

namespace ssi::mfs {

std::shared_ptr<FileHostClient> MountState::FilesOf(const std::string& node) {
  const std::scoped_lock lock(mutex_);
  if (auto known = nodes_.find(node); known != nodes_.end()) {
    return known->second;
  }
  const auto names = NodeNames();
  if (!names || !std::ranges::contains(*names, node)) {
    return nullptr;
  }
  auto open = [ask = ask_, node]() -> Result<wire::SessionOpened> {
    wire::Request request;
    request.set_at(node);
    request.mutable_files();
    SSI_ASSIGN(auto response, ask(request));
    return response.session();
  };
  return nodes_[node] = std::make_shared<FileHostClient>(
             node, std::move(open),
             std::bind_front(&WaitReporter::Add, &waits_, node));
}

}  // namespace ssi::mfs
