// What the daemon does for every session that another node asks for, whoever
// serves it.
#ifndef SSI_NODE_HOSTING_SESSIONS_H_
#define SSI_NODE_HOSTING_SESSIONS_H_

#include <sys/types.h>

#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "node/options.h"
#include "proto/control.pb.h"
#include "proto/greeting.h"
#include "proto/preamble.h"

namespace ssi {

// With a new id and key; where it is reached is for who asked to find out.
Result<wire::SessionOpened> NewSession();
std::string TextOf(const proto::SessionId& session);
// How long its home may be out of reach: home must find it ended then.
double GraceFor(const DaemonOptions& options, const wire::OpenSession& request);

// What tells who serves a session of a connection for it, whose socket goes
// along.
wire::GuestMessage ConnectionOf(const proto::Greeted& greeted);

// This program again, as `role`, with `socket`.
Result<pid_t> StartOwn(const char* role, UniqueFd socket);

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_SESSIONS_H_
