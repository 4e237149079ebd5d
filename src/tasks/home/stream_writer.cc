#include "tasks/home/stream_writer.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace ssi::tasks {

namespace {

constexpr Nanos kStalledReader = std::chrono::seconds(2);

// Returns -1 unless `fd` is a regular file.
off_t SizeOfOutput(int fd) {
  struct stat info {};
  return ::fstat(fd, &info) == 0 && S_ISREG(info.st_mode) ? info.st_size : -1;
}

bool Retract(int fd, StreamWriter::Range& range, off_t count) {
  const off_t end = *range.begin + range.size;
  if (*range.begin < 0 || count > range.size || SizeOfOutput(fd) != end ||
      ::ftruncate(fd, end - count) != 0) {
    return false;
  }
  range.size -= count;
  return ::lseek(fd, end - count, SEEK_SET) >= 0;
}

// Another program may have made the stream non-blocking.
Status WriteOutput(int fd, std::string_view data) {
  while (!data.empty()) {
    if (const ssize_t size = ::write(fd, data.data(), data.size()); size >= 0) {
      data.remove_prefix(static_cast<std::size_t>(size));
    } else if (errno == EAGAIN || errno == EINTR) {
      pollfd room{fd, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else {
      return FailErrno(errno, "cannot write the output");
    }
  }
  return {};
}

StreamWriter::Outcome Perform(const StreamWriter::Write& write) {
  StreamWriter::Outcome outcome;
  if (write.range) {
    if (!write.range->begin) {
      write.range->begin = SizeOfOutput(write.fd);
    }
    outcome.has_retracted =
        write.retracted > 0 &&
        Retract(write.fd, *write.range, static_cast<off_t>(write.retracted));
    write.range->size += static_cast<off_t>(write.data.size());
  }
  outcome.written = WriteOutput(write.fd, write.data);
  return outcome;
}

}  // namespace

void StreamWriter::Add(Write write, std::function<void(const Outcome&)> done) {
  queued_.push_back(std::move(write));
  waiting_.push_back(std::move(done));
  if (waiting_.size() == 1) {
    Proceed();
  }
}

void StreamWriter::LimitWaiting() {
  mode_ = std::max(mode_, Mode::kLimited);
  if (!empty()) {
    limit_.Start(mode_ == Mode::kLimited ? kStalledReader : Nanos(0),
                 [this] { Abandon(); });
  }
}

void StreamWriter::Abandon() {
  mode_ = Mode::kAbandoned;
  queued_.clear();
  Report(std::vector(waiting_.size(),
                     Outcome{FailErrno(ECANCELED, "cannot write the output")}));
}

void StreamWriter::Proceed() {
  if (mode_ != Mode::kPatient) {
    LimitWaiting();
  }
  if (mode_ == Mode::kAbandoned) {
    return;
  }
  threads_.Run<std::vector<Outcome>>(
      [writes =
           std::make_shared<std::vector<Write>>(std::exchange(queued_, {}))] {
        std::vector<Outcome> outcomes;
        for (const Write& write : *writes) {
          outcomes.push_back(Perform(write));
        }
        return outcomes;
      },
      [this](const std::vector<Outcome>& outcomes) {
        if (mode_ != Mode::kAbandoned) {
          Report(outcomes);
        }
      });
}

void StreamWriter::Report(const std::vector<Outcome>& outcomes) {
  limit_.Stop();
  for (const Outcome& outcome : outcomes) {
    waiting_.front()(outcome);  // may call Add()
    waiting_.pop_front();
  }
  empty() ? on_empty_() : Proceed();
}

}  // namespace ssi::tasks
