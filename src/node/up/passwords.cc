#include "node/up/passwords.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace ssi::up {

namespace {

// Matches the password prompts of OpenSSH and PAM. ssh prefixes a server's
// prompts with "(USER@HOST) ", so a server cannot imitate another server's
// prompt or a key passphrase prompt.
bool IsPassword(const std::string& prompt) {
  return prompt.starts_with('(') ? prompt.ends_with(") Password: ")
                                 : prompt.ends_with("'s password: ");
}

}  // namespace

void Passwords::Expect(std::vector<std::string> hosts) {
  sharing_ = std::move(hosts);
  shared_.reset();
}

std::string Passwords::KeyOf(const Question& question) {
  if (question.prompt.starts_with("Enter passphrase for key ")) {
    return question.prompt;
  }
  // Include the host: machines behind different ports of one address have the
  // same prompt.
  return IsPassword(question.prompt) ? question.host + " " + question.prompt
                                     : "";
}

bool Passwords::MayShare(const Question& question) const {
  return sharing_.size() > 1 && IsPassword(question.prompt) &&
         std::ranges::contains(sharing_, question.host);
}

Passwords::Step Passwords::Asked(const Question& question) {
  const std::string key = KeyOf(question);
  const bool is_first = !tried_.contains({question.ssh, key});
  asks_for_all_ = false;
  if (auto known = kept_.find(key); is_first && known != kept_.end()) {
    return Answer(question, known->second);
  }
  if (MayShare(question) && is_first && shared_) {
    return Answer(question, *shared_);
  }
  // If the first host rejects the shared password, assume a typo and ask again.
  if (MayShare(question) && (!shared_ || shared_for_ == question.ssh)) {
    asks_for_all_ = true;
    return {.prompt = fmt::format("{}Password for {} (empty to ask per host): ",
                                  is_first ? "" : "That was refused. ",
                                  fmt::join(sharing_, ", "))};
  }
  return {.prompt = question.prompt};
}

Passwords::Step Passwords::Typed(const Question& question,
                                 const std::string& text) {
  if (std::exchange(asks_for_all_, false)) {
    if (text.empty()) {
      Expect({});
      return {.prompt = question.prompt};
    }
    shared_ = text;
    shared_for_ = question.ssh;
  }
  return Answer(question, text);
}

Passwords::Step Passwords::Answer(const Question& question,
                                  const std::string& text) {
  Step step{.answer = text};
  if (const std::string key = KeyOf(question); !key.empty()) {
    kept_[key] = text;
    tried_.emplace(question.ssh, key);
  }
  return step;
}

}  // namespace ssi::up
