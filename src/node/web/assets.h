// Static files of the web UI, embedded in the executable by page_blob.S. Served
// by web::Server.
#ifndef SSI_NODE_WEB_ASSETS_H_
#define SSI_NODE_WEB_ASSETS_H_

#include <optional>
#include <string_view>

namespace ssi::web {

struct Asset {
  std::string_view type;
  std::string_view contents;
};

// Looks up a file by URL path. "/" is index.html.
std::optional<Asset> FindAsset(std::string_view path);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_ASSETS_H_
