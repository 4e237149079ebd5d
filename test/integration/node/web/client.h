// A raw HTTP client that can send requests that no browser would. Used by the
// web server tests in this directory.
#ifndef SSI_TEST_INTEGRATION_NODE_WEB_CLIENT_H_
#define SSI_TEST_INTEGRATION_NODE_WEB_CLIENT_H_

#include <cstdint>
#include <string>

#include "base/unique_fd.h"

namespace ssi::test {

UniqueFd ConnectTo(std::uint16_t port);
// Reads until the peer closes. Fails after 10 s of silence.
std::string ReadToEnd(const UniqueFd& socket);

struct ClientResponse {
  int status = 0;  // 0: no answer
  std::string head;
  std::string body;
};
ClientResponse Parse(const std::string& answer);

struct ClientRequest {
  std::string method = "GET";
  std::string path = "/";
  std::string secret{};
  std::string host = "127.0.0.1:80";
  std::string more{};  // header lines, each with its line ending
  std::string body{};
};
// Sends one request on a new connection.
ClientResponse Say(std::uint16_t port, const ClientRequest& said);

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_NODE_WEB_CLIENT_H_
