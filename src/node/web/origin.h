// Host and Origin header checks for web::Server. Another site can make a
// browser send requests here (CSRF), and can point its own name at 127.0.0.1
// (DNS rebinding).
#ifndef SSI_NODE_WEB_ORIGIN_H_
#define SSI_NODE_WEB_ORIGIN_H_

#include <string_view>

namespace ssi::web {

// Accepts "localhost", "127.0.0.1" and "[::1]" with any port, because `ssh -L`
// can change the port.
bool IsLoopbackHost(std::string_view host);
// Whether a page at `origin` ("http://HOST") was loaded from `host`.
bool IsSameOrigin(std::string_view origin, std::string_view host);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_ORIGIN_H_
