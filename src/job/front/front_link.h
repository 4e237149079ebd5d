// The home supervisor's end of the SOCK_SEQPACKET socket to the front end or
// relay. Sends and receives FrontMessage (front.h). The supervisor's parts
// reach it through Job.
#ifndef SSI_JOB_FRONT_FRONT_LINK_H_
#define SSI_JOB_FRONT_FRONT_LINK_H_

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "base/loop.h"
#include "base/message_socket.h"
#include "job/front/front.h"

namespace ssi {

// Owner:   Job.
// Threads: event loop thread only.
class FrontLink {
 public:
  struct Hooks {
    std::function<void(const FrontMessage&, std::string_view text,
                       const std::vector<UniqueFd>&)>
        heard;
    std::function<void()> gone;
  };
  // If `socket` is invalid, SendLog() writes to this process's stderr.
  FrontLink(Loop& loop, UniqueFd socket, const Hooks& hooks);

  [[nodiscard]] bool Exists() const { return socket_ != nullptr; }
  void Tell(FrontMessage::Kind kind, int value);
  void SendText(FrontMessage::Kind kind, std::string_view text);
  void SendLog(std::string_view text);

 private:
  std::unique_ptr<MessageSocket> socket_;
};

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_LINK_H_
