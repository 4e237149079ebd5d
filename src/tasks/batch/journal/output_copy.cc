#include "tasks/batch/journal/output_copy.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "base/files.h"

namespace ssi::batch {

namespace {

constexpr const char* kStdoutPath = "/proc/self/fd/1";

std::uint64_t SizeOfStdout() {
  struct stat info {};
  ::fstat(STDOUT_FILENO, &info);
  return static_cast<std::uint64_t>(info.st_size);
}

std::uint64_t OffsetOfStdout() {
  return static_cast<std::uint64_t>(
      std::max<off_t>(::lseek(STDOUT_FILENO, 0, SEEK_CUR), 0));
}

// A file that was moved away still has its results. Device numbers and paths
// differ between login nodes, so the inode and the name must do.
std::string NameOfStdout() {
  struct stat info {};
  std::error_code error;
  if (::fstat(STDOUT_FILENO, &info) != 0 || !S_ISREG(info.st_mode)) {
    return "";
  }
  return fmt::format(
      "{} {}", info.st_ino,
      std::filesystem::read_symlink(kStdoutPath, error).filename().native());
}

// A record cannot contain NUL.
std::string EscapeNul(std::string_view text) {
  std::string escaped;
  escaped.reserve(text.size());
  for (const char c : text) {
    if (c == '\0' || c == '\\') {
      escaped += '\\';
    }
    escaped += c == '\0' ? '0' : c;
  }
  return escaped;
}

std::string UnescapeNul(std::string_view escaped) {
  std::string text;
  for (std::size_t i = 0; i < escaped.size(); ++i) {
    const bool is_escape = escaped[i] == '\\' && i + 1 < escaped.size();
    i += is_escape ? 1 : 0;
    text += is_escape && escaped[i] == '0' ? '\0' : escaped[i];
  }
  return text;
}

template <typename Number>
Number TakeNumber(std::string_view& record) {
  const std::string_view field = record.substr(0, record.find(' '));
  record.remove_prefix(std::min(field.size() + 1, record.size()));
  return ParseNumber<Number>(field).value_or(0);
}

bool EndsAt(const UniqueFd& file, std::uint64_t end, const std::string& text) {
  std::string found(text.size(), '\0');
  return end >= text.size() &&
         ::pread(file.get(), found.data(), found.size(),
                 static_cast<off_t>(end - text.size())) == std::ssize(text) &&
         found == text;
}

}  // namespace

OutputCopy::OutputCopy(const std::string& journal, const History& history)
    : stdout_name_(NameOfStdout()), initial_size_(SizeOfStdout()) {
  std::error_code error;  // the journal may be a link to a common one
  path_ =
      std::filesystem::weakly_canonical(journal, error).native() + ".output";
  if (history.runs() == 0) {
    ::unlink(path_.c_str());
  }
  // A stranger may have put one into a common directory.
  if (struct stat info{};
      ::lstat(path_.c_str(), &info) == 0 && info.st_uid == ::geteuid()) {
    file_ = JournalFile::Open(path_).value_or(nullptr);
  }
  const auto count = [this](bool, const std::string&, const Piece& piece) {
    bytes_ += piece.text.size();
  };
  if (stdout_name_.empty() || (file_ && !ForEachPiece(history, count))) {
    stdout_name_.clear();
    file_.reset();
  }
}

// Visits those of the attempts that have made their lines done.
Status OutputCopy::ForEachPiece(const History& history, const Visit& visit) {
  std::string name;
  return file_->Read([&](std::string_view record) {
    if (record.starts_with("file ")) {
      name = record.substr(record.find(' ') + 1);
      return true;
    }
    Piece piece;
    piece.id = TakeNumber<std::uint32_t>(record);
    piece.attempt = TakeNumber<std::uint32_t>(record);
    piece.end = TakeNumber<std::uint64_t>(record);
    if (piece.id > 0 && piece.id <= history.lines() &&
        history.line(piece.id).done_in != 0 &&
        history.line(piece.id).attempts == piece.attempt + 1) {
      piece.text = UnescapeNul(record);
      visit(name == stdout_name_, name, std::move(piece));
    }
    return true;
  });
}

// The copy is written anew, with the new offsets and without the pieces of
// attempts that were not recorded, whose numbers are about to be used again.
Result<OutputCopy::Refill> OutputCopy::Restore(const History& history,
                                               bool refills) {
  Refill refill;
  if (!file_) {
    return refill;
  }
  bool is_shorter = false;
  SSI_TRY(ForEachPiece(
      history, [&](bool is_for_stdout, const std::string&, const Piece& piece) {
        is_shorter = is_shorter || (is_for_stdout && piece.end > initial_size_);
      }));
  const std::string draft = path_ + ".new";
  ::unlink(draft.c_str());
  auto next = JournalFile::Create(draft).value_or(nullptr);
  const UniqueFd earlier = Open(kStdoutPath, O_RDONLY).value_or(UniqueFd());
  Status printed;
  SSI_TRY(ForEachPiece(history, [&](bool is_for_stdout, const std::string& name,
                                    Piece piece) {
    const bool is_missing =
        refills && is_shorter && is_for_stdout &&
        (piece.end > initial_size_ ||
         (earlier.valid() && !EndsAt(earlier, piece.end, piece.text)));
    if (is_missing && piece.text.empty()) {
      refill.lost.insert(piece.id);
      return;  // it is reported once
    } else if (is_missing && printed) {
      printed = WriteAll(STDOUT_FILENO, piece.text.data(), piece.text.size());
      refill.restored.insert(piece.id);
      piece.end = OffsetOfStdout();
    }
    if (next) {
      Append(*next, name, piece);
    }
  }));
  if (printed && next && next->Sync() &&
      std::rename(draft.c_str(), path_.c_str()) == 0) {
    file_ = std::move(next);
  } else {
    ::unlink(draft.c_str());
    last_named_.clear();
  }
  initial_size_ = SizeOfStdout();
  SSI_TRY(printed);
  return refill;
}

void OutputCopy::Append(JournalFile& to, const std::string& file,
                        const Piece& piece) {
  if (std::exchange(last_named_, file) != file) {
    to.Append("file " + file);
  }
  to.Append(fmt::format("{} {} {} {}", piece.id, piece.attempt, piece.end,
                        EscapeNul(piece.text)));
}

void OutputCopy::Add(std::uint64_t id, std::uint32_t attempt,
                     std::string_view text) {
  if (stdout_name_.empty()) {
    return;
  }
  if (!file_) {
    file_ = JournalFile::Create(path_).value_or(nullptr);
  }
  if (!file_) {
    stdout_name_.clear();
    return;
  }
  bytes_ += text.size();
  Append(*file_, stdout_name_,
         {static_cast<std::uint32_t>(id), attempt, OffsetOfStdout(),
          std::string(bytes_ <= kMaxBytes ? text : "")});
}

void OutputCopy::AddUncopied(std::uint64_t id, std::uint32_t attempt) {
  if (!stdout_name_.empty() && SizeOfStdout() > initial_size_) {
    Add(id, attempt, "");
  }
}

void OutputCopy::Flush() {
  if (file_) {
    (void)file_->Flush();
  }
}

}  // namespace ssi::batch
