#include "tasks/batch/output.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/standard_streams.h"

namespace ssi::batch {

const Error* JobOutput::BlockedReason() const {
  for (const Spool* spool : {out.get(), error.get()}) {
    if (!ended && spool != nullptr && spool->full()) {
      return &*spool->full();
    }
  }
  return nullptr;
}

void JobOutput::TryAgain() const {
  for (Spool* spool : {out.get(), error.get()}) {
    if (spool != nullptr) {
      spool->TryAgain();
    }
  }
}

void JobOutput::End(const std::string& message) {
  ended = true;
  for (Spool* spool : {out.get(), error.get()}) {
    if (spool != nullptr) {
      spool->EndOfJob();
      size += spool->size();
      memory += spool->memory();
    }
  }
  if (error && !message.empty()) {
    error->Append(message);
  }
}

bool JobOutput::ResumeReading() const {
  bool any = false;
  for (Spool* spool : {out.get(), error.get()}) {
    any = (spool != nullptr && spool->ResumeReading()) || any;
  }
  return any;
}

void JobOutput::Release(std::vector<UniqueFd>& pipes) const {
  for (Spool* spool : {out.get(), error.get()}) {
    if (spool != nullptr) {
      pipes.push_back(spool->Release());
    }
  }
}

Output::Target::Target(Loop& loop, int number)
    : fd(number), descriptor(loop.context()), terminal(::isatty(number) == 1) {
  if (WasStreamOpen(fd)) {
    descriptor.assign(fd);
    was_blocking = (::fcntl(fd, F_GETFL) & O_NONBLOCK) == 0;
  }
}

Output::Target::~Target() {
  if (descriptor.is_open()) {
    if (was_blocking && descriptor.native_non_blocking()) {
      (void)SetNonBlocking(fd, false);
    }
    (void)descriptor.release();  // not ours to close
  }
}

Output::Output(Loop& loop, Hooks hooks)
    : loop_(loop), hooks_(std::move(hooks)), out_(loop, 1), error_(loop, 2) {}

void Output::Add(const Job& job) {
  if (!job->queued && (job->ended || job->BlockedReason() != nullptr)) {
    job->queued = true;
    jobs_.push_back(job);
  }
  Go();
}

void Output::Go() {
  while (state_ == State::kIdle && !jobs_.empty()) {
    JobOutput& job = *jobs_.front();
    if (!begun_ && !job.ended && job.BlockedReason() == nullptr) {
      job.queued = false;
      jobs_.pop_front();  // unblocked; added again when it exits
    } else if (Target* target = NextTarget(job)) {
      Await(*target);
    } else if (job.ended) {
      EndFirst();
    } else {
      return;  // until it prints more
    }
  }
}

Spool& Output::SpoolOf(JobOutput& job, const Target& target) const {
  return &target == &out_ ? *job.out : *job.error;
}

// stderr is written after stdout, unless the job is blocked on stderr.
Output::Target* Output::NextTarget(JobOutput& job) {
  if (job.out && !job.out->Next(1).empty()) {
    return &out_;
  }
  bool turn = job.error && (job.ended || job.error->full());
  return turn && !job.error->Next(1).empty() ? &error_ : nullptr;
}

void Output::Await(Target& target) {
  state_ = State::kAwaits;
  if (!target.waits || target.lost) {
    loop_.Post([this, &target, alive = alive_] {
      if (*alive) {
        WriteSome(target);
      }
    });
    return;
  }
  target.descriptor.async_wait(
      asio::posix::descriptor_base::wait_write,
      [this, &target, alive = alive_](const boost::system::error_code& error) {
        if (*alive) {
          // epoll does not support regular files.
          target.waits = !error;
          WriteSome(target);
        }
      });
}

void Output::WriteSome(Target& target) {
  state_ = State::kIdle;
  JobOutput& job = *jobs_.front();
  Spool& spool = SpoolOf(job, target);
  // A writable pipe accepts PIPE_BUF bytes without blocking; see pipe(7).
  auto bytes = spool.Next(target.waits ? PIPE_BUF : std::size_t{256} << 10);
  begun_ = true;
  if (target.lost) {
    job.whole = false;
    spool.Drop(bytes.size());
  } else if (!bytes.empty()) {
    if (target.terminal) {
      hooks_.before_terminal(bytes.back() == '\n');
    }
    ssize_t written = ::write(target.fd, bytes.data(), bytes.size());
    if (written >= 0) {
      if (&target == &out_) {
        hooks_.on_written(job.id,
                          bytes.substr(0, static_cast<std::size_t>(written)));
      }
      spool.Drop(static_cast<std::size_t>(written));
      job.size += job.ended ? 0 : static_cast<std::size_t>(written);
    } else if (errno != EAGAIN && errno != EINTR) {
      target.lost = true;
      hooks_.on_lost(errno);
    }
  }
  Go();
}

void Output::EndFirst() {
  Job job = std::move(jobs_.front());
  jobs_.pop_front();
  begun_ = false;
  job->queued = false;
  job->whole = job->whole && !(job->out && job->out->broken()) &&
               !(job->error && job->error->broken());
  hooks_.on_printed(job);
  if (jobs_.empty()) {
    hooks_.on_empty();
  }
}

}  // namespace ssi::batch
