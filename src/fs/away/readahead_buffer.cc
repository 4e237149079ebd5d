#include "fs/away/readahead_buffer.h"

#include <algorithm>
#include <utility>

namespace ssi {

namespace {

constexpr std::uint64_t kMinReadahead = 256 << 10;
constexpr std::uint64_t kMaxReadahead = 512 << 10;
constexpr std::uint64_t kMaxRequestSize = 128 << 10;
// Tolerance for sequential access: the kernel issues several reads at a time,
// not always in order.
constexpr std::uint64_t kSequentialSlack = 512 << 10;
// Limit on data that was fetched but never read.
constexpr std::uint64_t kMaxBuffered = 4 << 20;

}  // namespace

void ReadaheadBuffer::Begin(const FileRange& read) {
  const bool in_order = read.offset <= next_ + kSequentialSlack &&
                        next_ <= read.end() + kSequentialSlack;
  ahead_ = in_order ? std::clamp(2 * ahead_, kMinReadahead, kMaxReadahead) : 0;
  next_ = in_order ? std::max(next_, read.end()) : read.end();
}

// Returns the parts of `range` that are neither buffered nor requested, sorted.
std::vector<FileRange> ReadaheadBuffer::Missing(const FileRange& range) const {
  std::vector<FileRange> known;
  for (const auto& [offset, piece] : pieces_) {
    known.push_back({offset, piece.size()});
  }
  for (const auto& [offset, size] : asked_) {
    known.push_back({offset, size});
  }
  std::ranges::sort(known, {}, &FileRange::offset);
  std::vector<FileRange> missing;
  std::uint64_t at = range.offset;
  for (const auto& one : known) {
    if (one.offset > at && at < range.end()) {
      missing.push_back({at, std::min(one.offset, range.end()) - at});
    }
    at = std::max(at, one.end());
  }
  if (at < range.end()) {
    missing.push_back({at, range.end() - at});
  }
  return missing;
}

std::vector<FileRange> ReadaheadBuffer::Want(const FileRange& read,
                                             std::uint64_t end) {
  if (bytes_ > kMaxBuffered) {
    Clear();
  }
  std::vector<FileRange> wanted = Missing(read);
  const std::uint64_t from = read.end();
  const std::uint64_t to = std::max(from, std::min(next_ + ahead_, end));
  // Batches readahead instead of requesting a few bytes with every read.
  const auto later = Missing({from, to - from});
  std::uint64_t bytes = 0;
  for (const auto& one : later) {
    bytes += one.size;
  }
  if (!wanted.empty() || 2 * bytes >= ahead_ || to == end) {
    wanted.insert(wanted.end(), later.begin(), later.end());
  }
  std::vector<FileRange> asked;
  for (FileRange one : wanted) {
    while (one.size > 0) {
      const FileRange part{one.offset, std::min(one.size, kMaxRequestSize)};
      asked.push_back(part);
      asked_[part.offset] = part.size;
      one = {part.end(), one.size - part.size};
    }
  }
  return asked;
}

void ReadaheadBuffer::Put(const FileRange& asked, std::string bytes) {
  asked_.erase(asked.offset);
  if (!bytes.empty()) {
    bytes_ += bytes.size();
    pieces_[asked.offset] = std::move(bytes);
  }
}

std::optional<std::vector<std::string_view>> ReadaheadBuffer::Find(
    const FileRange& read) const {
  std::vector<std::string_view> found;
  std::uint64_t at = read.offset;
  auto piece = pieces_.upper_bound(at);
  if (piece != pieces_.begin()) {
    --piece;
  }
  for (; piece != pieces_.end() && at < read.end(); ++piece) {
    const std::uint64_t end = piece->first + piece->second.size();
    if (piece->first > at) {
      return std::nullopt;
    }
    if (end > at) {
      found.push_back(std::string_view(piece->second)
                          .substr(at - piece->first, read.end() - at));
      at += found.back().size();
    }
  }
  return at < read.end() ? std::nullopt : std::optional(std::move(found));
}

void ReadaheadBuffer::Drop(const FileRange& read) {
  for (auto at = pieces_.begin();
       at != pieces_.end() && at->first < read.end();) {
    const std::uint64_t end = at->first + at->second.size();
    if (read.offset < end && end <= read.end()) {  // to its last byte
      bytes_ -= at->second.size();
      at = pieces_.erase(at);
    } else {
      ++at;
    }
  }
}

void ReadaheadBuffer::Clear() {
  pieces_.clear();
  bytes_ = 0;
}

}  // namespace ssi
