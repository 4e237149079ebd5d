#include "node/allocation/home_finder.h"

#include <fcntl.h>
#include <unistd.h>

#include <ranges>
#include <sstream>
#include <utility>

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "base/files.h"

namespace ssi {

void HomeFinder::Tick(Nanos now) {
  now_ = now;
  if (IsHomeUp()) {
    untried_.clear();
    failures_.clear();
  }
  const std::chrono::seconds pause(IsHomeUp() ? 15 : 2);
  if (!untried_.empty()) {
    Try(untried_.front());
    untried_.pop_front();
  } else if (now - pause >= read_at_) {
    read_at_ = Nanos::max();
    reader_.Run<Result<std::string>>(
        [path = path_] {
          // Opening the directory makes NFS notice that the file was replaced.
          const std::string directory = path.substr(0, path.rfind('/'));
          (void)Open(directory, O_RDONLY | O_DIRECTORY);
          return ReadFile(path, std::size_t{1} << 16);
        },
        std::bind_front(&HomeFinder::OnFile, this));
  }
}

void HomeFinder::OnFile(const Result<std::string>& text) {
  read_at_ = now_;
  if (!text) {
    OnFailure(path_, text.error().message);
    return;
  }
  std::istringstream words(*text);
  words >> home_;
  for (std::string address; words >> address;) {
    untried_.push_back(address);
  }
  if (untried_.empty()) {
    OnFailure(path_, path_ + " has no address");
    return;
  }
  failures_.erase(path_);
  Tick(now_);
}

void HomeFinder::Try(const std::string& address) {
  if (!trying_.insert(address).second) {
    return;
  }
  peers_.JoinOnce(address, [this, address](const Result<std::string>& node) {
    trying_.erase(address);
    if (!IsHomeUp() && node != home_) {
      OnFailure(address, fmt::format("{} at {}: {}", home_, address,
                                     node ? "the node there is " + *node
                                          : node.error().message));
    }
  });
}

void HomeFinder::OnFailure(const std::string& subject, const std::string& why) {
  if (std::exchange(failures_[subject], why) != why) {
    spdlog::warn("cannot join home: {}", why);
  }
}

std::string HomeFinder::Trouble() const {
  return failures_.empty()
             ? "no answer"
             : fmt::format("{}",
                           fmt::join(std::views::values(failures_), "; "));
}

}  // namespace ssi
