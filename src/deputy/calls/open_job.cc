#include "deputy/calls/open_job.h"

#include <fcntl.h>
#include <limits.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstring>

#include "process/kernel.h"

namespace ssi {

std::size_t OpenJob::Prepare(AgentWindow& window) {
  auto open = [&window](const std::string& path, int flags) {
    std::memcpy(window.data().data(), path.c_str(),
                std::min<std::size_t>(path.size(), PATH_MAX) + 1);
    return AgentCall{
        SYS_open, {Raw(window.remote_data()), static_cast<unsigned>(flags)}, 0};
  };
  if (step_ == Step::kFill && wanted_.copy_of) {
    window.calls()[0] = {SYS_dup3,
                         {static_cast<unsigned>(*wanted_.copy_of),
                          static_cast<unsigned>(wanted_.number),
                          static_cast<unsigned>(wanted_.flags)},
                         0};
    return 1;
  }
  if (step_ == Step::kFill) {
    window.calls()[0] = open("/", O_PATH | O_CLOEXEC);
    return 1;
  }
  window.calls()[0] = {SYS_close, {to_close_.back()}, 0};
  to_close_.pop_back();
  if (step_ == Step::kClose) {
    return 1;
  }
  window.calls()[1] = open(wanted_.path, wanted_.flags);
  return 2;
}

void OpenJob::Finished(AgentWindow& window) {
  const std::int64_t made = window.calls()[step_ == Step::kOpen ? 1 : 0].result;
  if (step_ == Step::kOpen || wanted_.copy_of) {
    opened_ = made == wanted_.number && wanted_.is_right();
  }
  if (step_ != Step::kClose && made >= 0 && !opened_) {
    to_close_.push_back(static_cast<std::uint64_t>(made));
  }
  if (step_ != Step::kFill || opened_ || made < 0 || made > wanted_.number) {
    step_ = to_close_.empty() ? Step::kOver : Step::kClose;
  } else if (made == wanted_.number) {
    step_ = Step::kOpen;
  }
  if (step_ != Step::kOver) {
    agent_.Submit(*this);
    return;
  }
  const auto done = std::move(wanted_.done);
  done(opened_);
}

}  // namespace ssi
