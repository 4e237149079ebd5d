#include "job/job.h"

#include <utility>

#include <fmt/format.h>

#include "proto/message.h"

namespace ssi {

Job::Job(Loop& its_loop, JobOptions its_options)
    : loop(its_loop),
      options(std::move(its_options)),
      pids(options.node_proc),
      id(fmt::format("{:016x}",
                     options.begun ? options.begun->job : RandomId())) {}

void Job::Respond(const wire::Request& request, wire::Response response) const {
  if (request.id() == 0) {
    return;  // no reply is expected
  }
  if ((request.id() & kFromHome) != 0) {
    response.set_id(request.id() & ~kFromHome);
    front->SendText(FrontMessage::Kind::kResponse, proto::Serialize(response));
    return;
  }
  response.set_id(request.id());
  if (link) {
    link->Respond(response);
  }
}

}  // namespace ssi
