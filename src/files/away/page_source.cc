#include "files/away/page_source.h"

#include <utility>

namespace ssi {

PageSource::PageSource(std::function<void()> broken)
    : broken_(std::move(broken)) {}

PageSource::~PageSource() {
  Stop();
}

void PageSource::Ask(const migration::WantedPages& wanted, Take take) {
  const std::scoped_lock lock(mutex_);
  asked_.push_back({wanted, std::move(take)});
  changed_.notify_all();
}

bool PageSource::Connected() const {
  const std::scoped_lock lock(mutex_);
  return connected_;
}

void PageSource::Use(std::shared_ptr<migration::BulkLink> link) {
  Stop();
  link_ = std::move(link);
  link_->WhenGood([this] {
    std::uint64_t turn = 0;
    {
      const std::scoped_lock lock(mutex_);
      turn = turn_;
      connected_ = true;
    }
    link_->Run([this, turn](proto::BulkStream& stream) { Fetch(stream, turn); },
               [] {});
  });
}

void PageSource::Stop() {
  {
    const std::scoped_lock lock(mutex_);
    ++turn_;
    connected_ = false;
    changed_.notify_all();
  }
  if (link_) {
    link_->WhenGood(nullptr);
    link_->Stop();
  }
}

std::optional<PageSource::Asked> PageSource::Next(std::uint64_t turn) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return turn != turn_ || !asked_.empty(); });
  if (turn != turn_) {
    return std::nullopt;
  }
  Asked next = std::move(asked_.front());
  asked_.pop_front();
  return next;
}

void PageSource::Fetch(proto::BulkStream& stream, std::uint64_t turn) {
  while (auto next = Next(turn)) {
    auto pages = migration::FetchPages(stream, next->wanted);
    if (pages || stream.Good()) {
      next->take(std::move(pages));
      continue;
    }
    {
      const std::scoped_lock lock(mutex_);
      asked_.push_front(*std::move(next));
      connected_ = connected_ && turn != turn_;
    }
    broken_();
    return;
  }
}

}  // namespace ssi
