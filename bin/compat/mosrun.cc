#include <algorithm>
#include <cctype>

#include "base/files.h"
#include "compat/mosix.h"

namespace ssi::compat {

namespace {

// Ignored options: they request ssi's default behavior, or give hints that the
// balancer does not need because it measures.
constexpr std::string_view kWithoutEffect = "efGklnqQstTuwz";

bool IsNumber(const std::string& text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char letter) {
    return std::isdigit(letter) != 0;
  });
}

// Parses and translates the options of mosrun.
class MosrunOptions {
 public:
  MosrunOptions(const std::vector<std::string>& words, const Nodes& nodes,
                std::size_t random)
      : words_(words), nodes_(nodes), random_(random) {}

  Result<Command> Translate() {
    for (; at_ < words_.size() && words_[at_].size() > 1 &&
           words_[at_][0] == '-' && words_[at_] != "--";
         ++at_) {
      SSI_TRY(Take(words_[at_]));
    }
    return Finish();
  }

 private:
  // Returns an option's value: the rest of `word`, or the next argument.
  std::string ValueOf(const std::string& word) {
    constexpr std::size_t kLetter = 2;
    if (word.size() > kLetter) {
      return word.substr(kLetter);
    }
    return at_ + 1 < words_.size() ? words_[++at_] : "";
  }

  void Add(std::initializer_list<std::string> words) {
    command_.insert(command_.end(), words);
  }

  Status GoTo(const std::string& what) {
    const Node* node = nodes_.Find(what);
    if (node == nullptr) {
      return Fail(ErrorCode::kInvalid, "no node {} (see ssictl nodes)", what);
    }
    place_ = *node;
    return {};
  }

  Status Take(const std::string& word) {
    const char letter = word[1];
    if (letter == '-') {  // an option of ssirun, such as --help
      Add({word});
      return {};
    }
    if (std::isdigit(static_cast<unsigned char>(letter)) != 0) {
      return GoTo(word.substr(1));
    }
    if (auto done = TakePlace(letter, word)) {
      return *done;
    }
    return TakeProgramOption(letter, word);
  }

  // Handles the placement options; returns nullopt for others.
  std::optional<Status> TakePlace(char letter, const std::string& word) {
    switch (letter) {
      case 'r':
        return GoTo(ValueOf(word));
      case 'h':
        Add({"--home"});
        return Status();
      case 'b':
        Add({"--best"});
        return Status();
      case 'L':
        stays_ = true;
        return Status();
      case 'F':
        anywhere_ = true;
        return Status();
      case 'j': {
        auto names = nodes_.InList(ValueOf(word));
        if (!names) {
          return std::unexpected(names.error());
        }
        return names->empty() ? Status()
                              : GoTo((*names)[random_ % names->size()]);
      }
      default:
        return std::nullopt;
    }
  }

  Status TakeProgramOption(char letter, const std::string& word) {
    switch (letter) {
      case 'm':
        Add({"--mem", ValueOf(word) + "M"});
        return {};
      case 'c':
        Add({"--cpu-bound"});
        return {};
      case 'i':
        Add({"--io-bound"});
        return {};
      case 'S':
        Add({"-S", ValueOf(word)});
        lines_ = true;
        return {};
      case 'C':
        Add({"--checkpoint", ValueOf(word)});
        return {};
      case 'A':
        Add({"--every", ValueOf(word) + "m"});
        return {};
      case 'N':
        Add({"--keep", ValueOf(word)});
        return {};
      case 'R':
        Add({"--restart", ValueOf(word)});
        return {};
      case 'd':
        (void)ValueOf(word);
        return {};
      default:
        break;
    }
    if (kWithoutEffect.find(letter) == std::string_view::npos) {
      return Fail(ErrorCode::kInvalid,
                  "mosrun's {} has no counterpart in ssi; see `ssirun --help`",
                  word);
    }
    // Accept both openMosix's "-t 30" and MOSIX's "-t": no program is named 30.
    if (at_ + 1 < words_.size() && IsNumber(words_[at_ + 1])) {
      ++at_;
    }
    return {};
  }

  Result<Command> Finish() {
    if (place_ && (place_->up || !anywhere_)) {
      Add({"--on", place_->name});
    }
    if (stays_) {
      Add({"--near", place_ ? place_->name : nodes_.home()});
    }
    Command rest(words_.begin() + static_cast<std::ptrdiff_t>(at_),
                 words_.end());
    // "FILE,FAILED"
    const auto comma = rest.empty() ? std::string::npos : rest[0].rfind(',');
    if (lines_ && comma != std::string::npos) {
      Add({"--failed", rest[0].substr(comma + 1)});
      rest[0].resize(comma);
    }
    command_.insert(command_.end(), rest.begin(), rest.end());
    return std::move(command_);
  }

  const std::vector<std::string>& words_;
  const Nodes& nodes_;
  std::size_t random_;
  std::size_t at_ = 0;
  Command command_ = {"ssirun"};
  std::optional<Node> place_;
  bool stays_ = false;     // -L
  bool anywhere_ = false;  // -F: run even if that node is down
  bool lines_ = false;     // -S
};

}  // namespace

Result<Command> FromMosrun(const std::vector<std::string>& words,
                           const Nodes& nodes, std::size_t random) {
  return MosrunOptions(words, nodes, random).Translate();
}

}  // namespace ssi::compat
