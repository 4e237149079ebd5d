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
  if (!names || std::ranges::find(*names, node) == names->end()) {
    return nullptr;
  }
  auto open = [ask = ask_, node]() -> Result<wire::SessionOpened> {
    wire::Request request;
    request.set_at(node);
    request.mutable_files();
    SSI_ASSIGN(auto response, ask(request));
    return response.session();
  };
  return nodes_[node] = std::make_shared<FileHostClient>(node, std::move(open));
}

Place SplitMountPath(std::string_view path) {
  path.remove_prefix(std::min<std::size_t>(path.size(), 1));
  const auto slash = std::min(path.find('/'), path.size());
  return {std::string(path.substr(0, slash)),
          std::string(path.substr(std::min(slash + 1, path.size())))};
}

}  // namespace ssi::mfs
