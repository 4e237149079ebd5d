#include "job/relay/stream_log.h"

#include <utility>

namespace ssi {

void StreamLog::AddTo(std::optional<std::string>& log,
                      std::string_view text) const {
  if (log && log->size() + text.size() <= limit_) {
    *log += text;
  } else {
    log.reset();
  }
}

void StreamLog::Add(std::string_view text) {
  AddTo(since_saved_, text);
  AddTo(since_settled_, text);
}

void StreamLog::OnSettled(std::string still) {
  since_settled_ = std::move(still);
}

void StreamLog::OnSaved() {
  since_saved_ = std::exchange(since_settled_, std::nullopt);
}

}  // namespace ssi
