#include "fs/away/served_file.h"

#include <algorithm>
#include <utility>

namespace ssi {

ServedFile::ServedFile(Callbacks& callbacks, std::uint64_t size,
                       std::string begin)
    : callbacks_(callbacks), size_(size) {
  const FileRange known{0, begin.size()};
  window_.Put(known, std::move(begin));
}

void ServedFile::Ask(Question question, Request by) {
  question.id = ++questions_;
  asked_[question.id] = {question, by};
  callbacks_.Ask(question);
}

void ServedFile::Read(Request by, const FileRange& range, bool outsider) {
  window_.Begin(range);
  waiting_.push_back({by, range, outsider});
  Serve();
}

void ServedFile::FailOutsiders(int error) {
  std::erase_if(waiting_, [&](const Waiting& one) {
    if (one.outsider) {
      callbacks_.Fail(one.by, error);
    }
    return one.outsider;
  });
}

void ServedFile::Seek(Request by, std::uint64_t from, int whence) {
  Ask({Question::Kind::kSeek, 0, {from, 0}, whence}, by);
}

void ServedFile::Serve() {
  std::vector<FileRange> wanted;
  std::erase_if(waiting_, [&](const Waiting& one) {
    const std::uint64_t end = std::min(one.range.end(), size_);
    const FileRange read{one.range.offset,
                         end - std::min(end, one.range.offset)};
    const auto found = window_.Find(read);
    if (found) {
      callbacks_.Give(one.by, *found);
      window_.Drop(read);
    }
    const auto more =
        window_.Want(found ? FileRange{read.end(), 0} : read, size_);
    wanted.insert(wanted.end(), more.begin(), more.end());
    return found.has_value();
  });
  for (const FileRange& range : wanted) {
    Ask({Question::Kind::kBytes, 0, range}, 0);
  }
}

void ServedFile::Reply(std::uint64_t question, Answer answer) {
  auto found = asked_.find(question);
  if (found == asked_.end()) {
    return;
  }
  const Asked asked = found->second;
  asked_.erase(found);
  const FileRange& range = asked.question.range;
  if (asked.question.kind == Question::Kind::kSeek) {
    answer.error == 0 ? callbacks_.GivePosition(asked.by, answer.position)
                      : callbacks_.Fail(asked.by, answer.error);
    return;
  }
  if (answer.error == 0 && answer.bytes.size() < range.size) {
    size_ = std::min(size_, range.offset + answer.bytes.size());
  }
  window_.Put(range, std::move(answer.bytes));
  if (answer.error != 0) {
    FailOverlapping(range, answer.error);
  }
  Serve();
}

void ServedFile::FailOverlapping(const FileRange& range, int error) {
  std::erase_if(waiting_, [&](const Waiting& one) {
    const bool meant =
        one.range.offset < range.end() && range.offset < one.range.end();
    if (meant) {
      callbacks_.Fail(one.by, error);
    }
    return meant;
  });
}

std::uint64_t ServedFile::TrimBuffer(std::uint64_t limit) {
  if (window_.size() > limit && waiting_.empty()) {
    window_.Clear();
  }
  return window_.size();
}

void ServedFile::End(int error) {
  for (const auto& one : std::exchange(waiting_, {})) {
    callbacks_.Fail(one.by, error);
  }
  for (const auto& [id, asked] : std::exchange(asked_, {})) {
    if (asked.question.kind == Question::Kind::kSeek) {
      callbacks_.Fail(asked.by, error);
    }
  }
}

}  // namespace ssi
