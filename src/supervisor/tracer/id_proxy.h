// Makes the calls that name users and groups outside a task's user namespace,
// which maps only the user's own ids (user_namespaces(7)). The task's init
// passes a file descriptor to the task host, and waits for the result.
#ifndef SSI_SUPERVISOR_TRACER_ID_PROXY_H_
#define SSI_SUPERVISOR_TRACER_ID_PROXY_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi {

struct IdCall {
  enum class Kind : std::uint32_t {
    kGetOwner,
    kSetOwner,
    kGetAcl,
    kSetAcl,
    kGetGroups
  };
  struct Head {
    Kind kind = Kind::kGetOwner;
    uid_t owner = 0;
    gid_t group = 0;
    std::uint32_t is_default_acl = 0;
    int flags = 0;  // of setxattr(2)
    int error = 0;  // in the reply
  };
  Head head;
  std::string data{};  // an ACL, or an array of gid_t
};

inline constexpr const char* kAccessAcl = "system.posix_acl_access";
inline constexpr const char* kDefaultAcl = "system.posix_acl_default";

// What a user namespace shows for the ids that it does not map.
inline constexpr unsigned kOverflowId = 65534;

std::string EncodeIdCall(const IdCall& call);
Result<IdCall> DecodeIdCall(std::string_view bytes);
// Makes the call in this process, and returns the reply.
IdCall AnswerIdCall(IdCall call, int file);

// `file` may be open with O_PATH. It is -1 for kGetGroups.
Result<IdCall> CallIdProxy(int socket, const IdCall& call, int file);

// Answers one call.
Status ServeIdCall(int socket);

}  // namespace ssi

#endif  // SSI_SUPERVISOR_TRACER_ID_PROXY_H_
