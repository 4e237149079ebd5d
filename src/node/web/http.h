// HTTP request and response types that do not depend on Boost.Beast. They are
// the interface between Connections and Server.
#ifndef SSI_NODE_WEB_HTTP_H_
#define SSI_NODE_WEB_HTTP_H_

#include <functional>
#include <string>

namespace ssi::web {

struct HttpRequest {
  std::string method;
  std::string path;    // without the query string
  std::string host;    // Host header
  std::string origin;  // Origin header; empty if absent
  std::string secret;  // "Authorization: Bearer SECRET"
  std::string accept;
  std::string body;
};

struct HttpAnswer {
  unsigned status = 200;
  std::string type = "application/json";
  std::string body{};
};

using HttpRespond = std::function<void(HttpAnswer)>;

// Returns a response with the body {"error": text}.
HttpAnswer HttpError(unsigned status, const std::string& text);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_HTTP_H_
