#include "fs/away/home_file_fetcher.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "fs/away/local_files.h"

namespace ssi {

HomeFileFetcher::HomeFileFetcher(Loop& loop, SandboxInterface& sandbox)
    : loop_(loop), sandbox_(sandbox), pages_([this] { OnBroken(); }) {}

HomeFileFetcher::~HomeFileFetcher() {
  for (const Mapped& one : mapped_) {
    one.server->Remove(one.name);
  }
}

void HomeFileFetcher::Fill(std::uint32_t file, const MemoryRun& part,
                           const std::shared_ptr<const UniqueFd>& to,
                           const std::function<void(const Status&)>& done) {
  const auto status = std::make_shared<Status>();
  const std::uint64_t end = part.address + part.size;
  for (std::uint64_t at = part.address; at < end;
       at += FileDataRequest::kMaxSize) {
    const auto size = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(FileDataRequest::kMaxSize, end - at));
    pages_.Ask({file, size, at}, [=, this](const auto& answer, bool) {
      if (*status) {
        *status =
            answer.error != 0
                ? FailErrno(answer.error,
                            "fetch a mapped file from the home node")
                : LocalFiles::WriteAt(to->get(), at,
                                      std::as_bytes(std::span(answer.bytes)));
      }
      if (at + size == end) {
        loop_.Post([done, status] { done(*status); });
      }
    });
  }
}

void HomeFileFetcher::WhenReachable(std::uint32_t file,
                                    const std::function<void()>& done) {
  pages_.Ask({file, 1, 0},
             [this, done](const auto&, bool) { loop_.Post(done); });
}

FileServer::Fetch HomeFileFetcher::FetchOf(Source source) {
  return std::bind_front(&HomeFileFetcher::Fetch, this, std::move(source));
}

void HomeFileFetcher::Fetch(const Source& source, std::uint64_t name,
                            const ServedFile::Question& question) {
  auto reply = [weak = source.server, name,
                id = question.id](ServedFile::Answer answer) {
    if (const auto server = weak.lock()) {
      server->Reply(name, id, std::move(answer));
    }
  };
  const std::uint64_t opens = source.opens ? source.opens->load() : 0;
  auto take = [=, this](ServedFile::Answer answer, bool has_changed) {
    if (answer.error == EBADF && source.opens && *source.opens != opens) {
      // Readahead outlived its reader, and the next one may be waiting for it.
      Fetch(source, name, question);
    } else if (has_changed && source.changed) {
      loop_.Post([reply, changed = source.changed, answer = std::move(answer)] {
        changed();
        reply(answer);
      });
    } else {
      misses_ += answer.error == ESTALE ? 1U : 0U;
      reply(std::move(answer));
    }
  };
  pages_.Ask({source.version, static_cast<std::uint32_t>(question.range.size),
              question.range.offset, question.whence},
             std::move(take));
}

Result<UniqueFd> HomeFileFetcher::ServeMapped(const MappedFile& file) {
  const auto server = sandbox_.Server();
  if (!server) {
    return Fail(ErrorCode::kUnsupported, "this node cannot serve files");
  }
  auto reachable = [this] {
    const bool connected = pages_.Connected();
    misses_ += connected ? 0U : 1U;
    return connected;
  };
  const std::uint64_t name =
      server->Add(file.size, "", {FetchOf({file.version, server}), reachable});
  SSI_ASSIGN(UniqueFd opened, sandbox_.OpenServed(name));
  server->OnOpened(name);
  const std::scoped_lock lock(mutex_);
  mapped_.push_back({server, name});
  return opened;
}

// The event loop may be blocked on a page, and would then never accept the next
// connection.
void HomeFileFetcher::OnBroken() {
  ++misses_;
  const std::scoped_lock lock(mutex_);
  for (const Mapped& one : mapped_) {
    one.server->FailOutsiders(one.name);
  }
}

}  // namespace ssi
