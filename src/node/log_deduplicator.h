// Suppresses repeated log messages, so that an error that recurs every second
// is logged once. Used by the daemon and its membership code.
#ifndef SSI_NODE_LOG_DEDUPLICATOR_H_
#define SSI_NODE_LOG_DEDUPLICATOR_H_

#include <algorithm>
#include <deque>
#include <string>

namespace ssi {

class LogDeduplicator {
 public:
  // Returns false if `text` is one of the last few distinct messages.
  bool IsNew(const std::string& text) {
    if (std::find(last_.begin(), last_.end(), text) != last_.end()) {
      return false;
    }
    last_.push_back(text);
    if (last_.size() > kMaxEntries) {
      last_.pop_front();
    }
    return true;
  }
  void Forget() { last_.clear(); }

 private:
  static constexpr std::size_t kMaxEntries = 16;
  std::deque<std::string> last_;
};

}  // namespace ssi

#endif  // SSI_NODE_LOG_DEDUPLICATOR_H_
