#include "files/away/borrowed_files.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "proto/message.h"
#include "proto/session_frames.h"

namespace ssi {

BorrowedFiles::~BorrowedFiles() {
  for (const auto& [lent, name] : served_) {
    server_->Remove(name);
  }
}

Result<UniqueFd> BorrowedFiles::Open(const SharedFile& file) {
  const auto server = guest_.sandbox().Server();
  if (!server_) {
    server_ = server;
  }
  if (!server_ || server_ != server) {
    return Fail(ErrorCode::kUnsupported, "this node cannot serve files");
  }
  std::string begin = std::exchange(begins_, {})[file.lent];
  auto found = served_.find(file.lent);
  if (found == served_.end()) {
    FileServer::Hooks hooks;
    hooks.ask = [this, lent = file.lent](const auto& question) {
      Ask(lent, question);
    };
    hooks.closed = [this, lent = file.lent] {
      OnClosed(lent);
    };
    const std::uint64_t name =
        server_->Add(file.lent_size, std::move(begin), std::move(hooks));
    found = served_.emplace(file.lent, name).first;
  }
  auto opened = guest_.sandbox().OpenServed(found->second);
  server_->OnOpened(found->second);
  return opened;
}

void BorrowedFiles::OnClosed(std::uint32_t lent) {
  auto found = served_.find(lent);
  if (found != served_.end() && server_->RemoveIfClosed(found->second)) {
    served_.erase(found);
  }
}

void BorrowedFiles::Ask(std::uint32_t lent,
                        const ServedFile::Question& question) {
  using Kind = ServedFile::Question::Kind;
  wire::ReadLent read;
  read.set_file(lent);
  read.set_question(question.id);
  read.set_offset(question.range.offset);
  read.set_size(static_cast<std::uint32_t>(question.range.size));
  if (question.kind == Kind::kSeek) {
    read.set_seek(question.whence == SEEK_HOLE ? wire::ReadLent::HOLE
                                               : wire::ReadLent::DATA);
  }
  if (auto bytes = proto::EncodeMessage(read)) {
    guest_.Send(proto::session::kReadLent, 0, {*bytes});
  }
}

void BorrowedFiles::OnPart(const LentPart& part,
                           std::span<const std::byte> bytes) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): as text
  std::string text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  if (part.kind == LentPart::Kind::kBegin) {
    begins_[part.file] = std::move(text);
    return;
  }
  auto found = served_.find(part.file);
  if (found != served_.end()) {
    constexpr int kMostError = 4095;
    server_->Reply(found->second, part.question,
                   {std::clamp(part.error, 0, kMostError), std::move(text),
                    part.position});
  }
}

}  // namespace ssi
