#include "fs/away/file_data_client.h"

#include <cerrno>
#include <iterator>
#include <utility>
#include <vector>

namespace ssi {

namespace {

Result<ServedFile::Answer> Receive(proto::BulkStream& stream,
                                   const FileDataRequest& wanted,
                                   FileDataReply& given) {
  constexpr std::int64_t kMaxErrno = 4095;
  SSI_TRY(stream.Read(std::as_writable_bytes(std::span(&given, 1))));
  const auto result = static_cast<std::uint64_t>(given.result);
  if (given.result < 0) {
    return ServedFile::Answer{
        given.result < -kMaxErrno ? EIO : static_cast<int>(-given.result)};
  }
  if (wanted.whence != 0) {
    return ServedFile::Answer{0, "", result};
  }
  if (result > wanted.size) {
    return Fail(ErrorCode::kProtocol, "{} bytes of a file", result);
  }
  ServedFile::Answer answer{0, std::string(result, '\0')};
  SSI_TRY(stream.Read(std::as_writable_bytes(std::span(answer.bytes))));
  return answer;
}

}  // namespace

FileDataClient::FileDataClient(std::function<void()> broken)
    : broken_(std::move(broken)) {}

FileDataClient::~FileDataClient() {
  Stop();
}

void FileDataClient::Ask(const FileDataRequest& wanted, Take take) {
  const std::scoped_lock lock(mutex_);
  asked_.push_back({wanted, std::move(take)});
  changed_.notify_all();
}

bool FileDataClient::Connected() const {
  const std::scoped_lock lock(mutex_);
  return connected_;
}

void FileDataClient::Use(std::shared_ptr<migration::BulkLink> link,
                         const Failed& failed) {
  Stop();
  link_ = std::move(link);
  link_->WhenGood([this, failed] {
    std::uint64_t generation = 0;
    {
      const std::scoped_lock lock(mutex_);
      generation = generation_;
      connected_ = true;
    }
    const Status started = link_->RunInThread(
        [this, generation](proto::BulkStream& stream) {
          Fetch(stream, generation);
        },
        [] {});
    if (!started) {
      Stop();
      failed(started.error());
    }
  });
}

void FileDataClient::Stop() {
  {
    const std::scoped_lock lock(mutex_);
    ++generation_;
    connected_ = false;
    changed_.notify_all();
  }
  if (link_) {
    link_->WhenGood(nullptr);
    link_->Stop();
  }
}

// Limits the requests in flight so that they fit in the socket buffer while
// home is blocked writing replies.
bool FileDataClient::TakeRequests(std::uint64_t generation,
                                  std::deque<Asked>& out) {
  constexpr std::size_t kMaxInFlight = 64;
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] {
    return generation != generation_ || !asked_.empty() || !out.empty();
  });
  for (; !asked_.empty() && out.size() < kMaxInFlight; asked_.pop_front()) {
    out.push_back(std::move(asked_.front()));
  }
  return generation == generation_;
}

void FileDataClient::Fetch(proto::BulkStream& stream,
                           std::uint64_t generation) {
  std::deque<Asked> out;
  for (std::size_t sent = 0; TakeRequests(generation, out); sent = out.size()) {
    std::vector<FileDataRequest> more;
    for (; sent < out.size(); ++sent) {
      more.push_back(out[sent].wanted);
    }
    if (!more.empty() && !stream.Write(std::as_bytes(std::span(more)))) {
      break;
    }
    FileDataReply given;
    auto answer = Receive(stream, out.front().wanted, given);
    if (!answer) {
      break;
    }
    out.front().take(*std::move(answer), given.has_changed != 0);
    out.pop_front();
  }
  {
    const std::scoped_lock lock(mutex_);
    asked_.insert(asked_.begin(), std::make_move_iterator(out.begin()),
                  std::make_move_iterator(out.end()));
    connected_ = connected_ && generation != generation_;
  }
  broken_();
}

}  // namespace ssi
