#include "job/relay/restarted_input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <vector>

#include <xxhash.h>

#include "base/files.h"
#include "checkpoint/files/restore_programs.h"
#include "job/front/front.h"

namespace ssi {
namespace {

using checkpoint::KeptProgram;

constexpr const char* kGivenInput = "/proc/self/fd/0";

// Other signals stay queued for the job.
bool IsToldToEnd(const UniqueFd& front) {
  FrontMessage message;
  const ssize_t size =
      ::recv(front.get(), &message, sizeof message, MSG_PEEK | MSG_DONTWAIT);
  return size == 0 ||
         (size > 0 && (message.value == SIGINT || message.value == SIGTERM ||
                       message.value == SIGHUP || message.value == SIGQUIT));
}

// Until `digest` has `size` bytes, or the input ends.
Status ReadInto(InputDigest& digest, std::uint64_t size,
                const UniqueFd& front) {
  constexpr int kPollMs = 200;
  auto notice_at = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  std::vector<char> buffer(std::size_t{1} << 20);
  for (std::uint64_t done = 0; done < size;) {
    std::array<pollfd, 2> waits{
        {{STDIN_FILENO, POLLIN, 0}, {front.get(), 0, 0}}};
    ::poll(waits.data(), waits.size(), kPollMs);
    if (waits[1].revents != 0 || IsToldToEnd(front)) {
      return Fail(ErrorCode::kGone, "the restart was interrupted");
    }
    if (std::chrono::steady_clock::now() > notice_at) {
      notice_at += std::chrono::minutes(1);
      PrintViaFront(
          front,
          fmt::format(
              "ssirun: skipping the input that the job has read: {} of {}\n",
              FormatSize(done), FormatSize(size)));
    }
    if (waits[0].revents == 0) {
      continue;
    }
    const ssize_t got = ::read(STDIN_FILENO, buffer.data(),
                               std::min(buffer.size(), size - done));
    if (got > 0) {
      digest.Add({buffer.data(), static_cast<std::size_t>(got)});
      done += static_cast<std::uint64_t>(got);
    } else if (got == 0 || (errno != EINTR && errno != EAGAIN)) {
      break;
    }
  }
  return {};
}

}  // namespace

struct InputDigest::State {
  std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> hash{
      XXH3_createState(), &XXH3_freeState};
  std::uint64_t size = 0;
};

InputDigest::InputDigest() : state_(std::make_shared<State>()) {
  XXH3_64bits_reset(state_->hash.get());
}

void InputDigest::Add(std::string_view bytes) {
  XXH3_64bits_update(state_->hash.get(), bytes.data(), bytes.size());
  state_->size += bytes.size();
}

checkpoint::TakenInput InputDigest::Taken() const {
  return {state_->size, XXH3_64bits_digest(state_->hash.get())};
}

Status SkipTakenInput(const checkpoint::Manifest& manifest, InputDigest& digest,
                      const UniqueFd& front, const NoticePrinter& say) {
  const checkpoint::Stream* stream = StreamOf(manifest, STDIN_FILENO);
  if (manifest.input_ended() || stream == nullptr) {
    return {};
  }
  if (!manifest.has_pipe_input()) {
    if (!manifest.knows_inputs() && stream->path().empty() &&
        stream->key().starts_with("pipe:")) {
      say("this checkpoint does not record how much input the job has read: "
          "treating standard input as the remainder");
    }
    return {};
  }
  const checkpoint::PipeInput& input = manifest.pipe_input();
  constexpr const char* kAdvice =
      "Give it the same input again, as in `COMMAND | ssirun --restart DIR`. "
      "With --new-input, standard input is treated as the remainder";
  if (IsUnredirected(STDIN_FILENO)) {
    // srun and ssh give a pipe to programs that never read it.
    if (input.size() == 0 && !input.is_awaited()) {
      say("the job's input was a pipe that had delivered nothing yet; it now "
          "reads ssirun's standard input");
      return {};
    }
    return Fail(
        ErrorCode::kInvalid,
        "the job was reading from a pipe, and had received {} bytes. {}",
        input.size(), kAdvice);
  }
  SSI_TRY(ReadInto(digest, input.size(), front));
  if (digest.Taken() != checkpoint::TakenInput{input.size(), input.digest()}) {
    return Fail(ErrorCode::kInvalid,
                "standard input does not begin with the {} bytes that the job "
                "had received. {}",
                input.size(), kAdvice);
  }
  return {};
}

Result<std::string> FindInputFile(const checkpoint::Store& store,
                                  const checkpoint::Manifest& manifest,
                                  const FilePlan& plan) {
  const auto& files = manifest.programs();
  const auto file =
      std::find_if(files.begin(), files.end(), [](const KeptProgram& one) {
        return one.use() == KeptProgram::STANDARD_INPUT;
      });
  const checkpoint::Stream* stream = StreamOf(manifest, STDIN_FILENO);
  if (file == files.end() || stream == nullptr) {
    return std::string();
  }
  if (plan.Restored().contains(file->path())) {
    return file->path();
  }
  const std::string given =
      checkpoint::Streams::IsFile(STDIN_FILENO) ? kGivenInput : "";
  for (const std::string& path :
       {given, file->path(), store.programs().PathOf(*file)}) {
    if (IsUsable(*file, path)) {
      return path;
    }
  }
  for (const std::string& path : {given, file->path()}) {
    if (plan.accepts_changes && ::access(path.c_str(), R_OK) == 0) {
      return path;
    }
  }
  if (stream->length() >= file->size()) {
    return std::string("/dev/null");
  }
  return Fail(ErrorCode::kInvalid,
              "the job's input {} has changed or is gone, and is too large to "
              "be in the checkpoint: supply a copy, as in `ssirun --restart "
              "DIR <FILE`. --as-is skips the comparison",
              file->path());
}

Status ResumeInputFile(const checkpoint::Manifest& manifest,
                       const std::string& path) {
  // Keep an inherited fd, so that the caller continues at the job's offset.
  if (path != kGivenInput) {
    SSI_ASSIGN(const UniqueFd file, Open(path, O_RDONLY));
    ::dup2(file.get(), STDIN_FILENO);
  }
  const auto position =
      static_cast<off_t>(StreamOf(manifest, STDIN_FILENO)->length());
  return ::lseek(STDIN_FILENO, position, SEEK_SET) >= 0
             ? Status()
             : FailErrno(errno, "seek in {}", path);
}

}  // namespace ssi
