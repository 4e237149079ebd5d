#include "fs/home/async_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "base/worker_threads.h"
#include "process/relay_queries.h"

namespace ssi {

namespace {

constexpr std::chrono::milliseconds kRecordRetryDelay{1};

// No other pipe gets write-behind. Unlike fstat(2), this flushes nothing on
// NFS.
bool IsRelayPipe(int fd) {
  return HasRelay() && ::fcntl(fd, F_GETPIPE_SZ) > 0;
}

// In the pipe itself, writes that the node has merged would not be atomic.
int WriteThroughRelay(int pipe, std::span<const std::byte> data) {
  const auto answer =
      AskRelay(RelayQuery::kWriteOutput,
               {reinterpret_cast<const char*>(data.data()), data.size()}, pipe);
  return answer && *answer == kRelayYes ? 0 : EPIPE;
}

}  // namespace

struct AsyncWriter::State {
  State(Loop& its_loop, Hooks its_hooks)
      : loop(its_loop), hooks(std::move(its_hooks)) {}

  void Work();
  // `lock` must hold `mutex`.
  void WriteNext(std::unique_lock<std::mutex>& lock);
  // Returns 0 or an errno. On error, the remaining `left` bytes are lost.
  static int Make(const Job& job, std::size_t& left);
  void PostToLoop(std::function<void()> what);

  Loop& loop;
  const Hooks hooks;
  std::shared_ptr<bool> alive = std::make_shared<bool>(true);

  std::mutex mutex;
  std::condition_variable changed;
  std::deque<Job> jobs;       // guarded by mutex; includes the running job
  bool asked = false;         // guarded by mutex; WhenIdle is pending
  bool over = false;          // guarded by mutex
  unsigned unreported = 0;    // guarded by mutex; failures not yet reported
  std::map<int, int> failed;  // guarded by mutex; fd -> errno
};

AsyncWriter::AsyncWriter(Loop& loop, Hooks hooks)
    : state_(std::make_shared<State>(loop, std::move(hooks))),
      retry_timer_(loop) {}

AsyncWriter::~AsyncWriter() {
  while (!unrecorded_.empty()) {
    std::this_thread::sleep_for(kRecordRetryDelay);
    RecordWaiting();
  }
  *state_->alive = false;
  {
    const std::scoped_lock lock(state_->mutex);
    state_->over = true;
  }
  state_->changed.notify_one();
  if (thread_.joinable()) {
    thread_.join();
  }
}

// No call of the process runs while writes are queued, so the fd keeps
// referring to the same file.
void AsyncWriter::Write(int fd, std::optional<std::uint64_t> offset,
                        std::span<const std::byte> data) {
  auto file = files_[fd].lock();
  if (!file) {
    file = std::make_shared<const Result<UniqueFd>>(state_->hooks.file(fd));
    files_[fd] = file;
  }
  unrecorded_.push_back(
      {std::move(file), fd, offset, {data.begin(), data.end()}});
  RecordWaiting();
}

void AsyncWriter::RecordWaiting() {
  for (; !unrecorded_.empty(); unrecorded_.pop_front()) {
    if (!Record(unrecorded_.front())) {
      retry_timer_.Start(kRecordRetryDelay, [this] { RecordWaiting(); });
      return;
    }
    Enqueue(std::move(unrecorded_.front()));
  }
}

// After a failure, the thread reports the rest of the data as lost.
bool AsyncWriter::Record(Job& job) {
  ChangeRecorder* recorder = state_->hooks.recorder;
  if (!IsRecording(recorder) ||
      (*job.file && IsRelayPipe((*job.file)->get()))) {
    return true;
  }
  const std::scoped_lock lock(state_->mutex);
  if (!*job.file) {
    state_->failed.try_emplace(job.fd, job.file->error().sys_errno);
  }
  while (!job.data.empty() && !state_->failed.contains(job.fd)) {
    const auto count =
        recorder->Write((*job.file)->get(), job.offset, job.data);
    if (!count) {
      return false;
    }
    if (*count >= 0) {
      job.data.erase(job.data.begin(), job.data.begin() + *count);
      if (job.offset) {
        *job.offset += static_cast<std::uint64_t>(*count);
      }
    } else if (*count != -EINTR) {
      state_->failed[job.fd] = static_cast<int>(-*count);
    }
  }
  return true;
}

void AsyncWriter::Enqueue(Job job) {
  {
    const std::scoped_lock lock(state_->mutex);
    state_->jobs.push_back(std::move(job));
  }
  state_->changed.notify_one();
  if (!thread_.joinable()) {
    if (auto thread = StartThreadWithSignalsBlocked(
            [state = state_] { state->Work(); })) {
      thread_ = *std::move(thread);
    } else {
      std::unique_lock lock(state_->mutex);
      state_->WriteNext(lock);
    }
  }
}

void AsyncWriter::ClearError(int fd) {
  const std::scoped_lock lock(state_->mutex);
  state_->failed.erase(fd);
}

bool AsyncWriter::Idle() const {
  const std::scoped_lock lock(state_->mutex);
  return unrecorded_.empty() && state_->jobs.empty() && state_->unreported == 0;
}

void AsyncWriter::WhenIdle() {
  const std::scoped_lock lock(state_->mutex);
  if (unrecorded_.empty() && state_->jobs.empty()) {
    state_->PostToLoop(state_->hooks.idle);
  } else {
    state_->asked = true;
  }
}

void AsyncWriter::State::PostToLoop(std::function<void()> what) {
  loop.Post([still = alive, what = std::move(what)] {
    if (*still) {
      what();
    }
  });
}

int AsyncWriter::State::Make(const Job& job, std::size_t& left) {
  if (!*job.file) {
    return job.file->error().sys_errno;
  }
  const int file = (*job.file)->get();
  if (!job.offset && IsRelayPipe(file)) {
    return WriteThroughRelay(file, job.data);
  }
  while (left > 0) {
    const std::size_t done = job.data.size() - left;
    const ssize_t n = job.offset
                          ? ::pwrite(file, job.data.data() + done, left,
                                     static_cast<off_t>(*job.offset + done))
                          : ::write(file, job.data.data() + done, left);
    if (n < 0 && errno != EINTR) {
      return errno;
    }
    left -= n > 0 ? static_cast<std::size_t>(n) : 0;
  }
  return 0;
}

void AsyncWriter::State::WriteNext(std::unique_lock<std::mutex>& lock) {
  Job& job = jobs.front();
  const auto known = failed.find(job.fd);
  int error = known == failed.end() ? 0 : known->second;
  std::size_t left = job.data.size();
  if (error == 0) {
    lock.unlock();
    error = Make(job, left);
    job.file.reset();
    lock.lock();
  }
  if (error != 0) {
    failed[job.fd] = error;
    ++unreported;
    PostToLoop([this, fd = job.fd, error, left] {
      {
        const std::scoped_lock told(mutex);
        --unreported;
      }
      hooks.failed(fd, error, left);
    });
  }
  jobs.pop_front();
  if (jobs.empty() && std::exchange(asked, false)) {
    PostToLoop(hooks.idle);
  }
}

void AsyncWriter::State::Work() {
  std::unique_lock lock(mutex);
  for (;;) {
    changed.wait(lock, [this] { return !jobs.empty() || over; });
    if (jobs.empty()) {
      return;
    }
    WriteNext(lock);
  }
}

}  // namespace ssi
