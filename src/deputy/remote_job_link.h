#ifndef SSI_DEPUTY_REMOTE_JOB_LINK_H_
#define SSI_DEPUTY_REMOTE_JOB_LINK_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "deputy/reconnector.h"
#include "deputy/shared_memory_owners.h"
#include "files/home/page_giver.h"
#include "migration/outbound.h"
#include "proto/control.pb.h"
#include "proto/shared_channel.h"

namespace ssi {

// Home's end of a camp, which is what the job has on another node: the
// connection for calls (reconnector.h), and connections for memory that wait for
// the next move.
//
// A camp stays for 10 s after the last process has left. Who comes meanwhile
// finds all of it there: home announces the stay on the connection for calls,
// on which stays take turns (proto/turns.h), the guest supervisor asks its own
// daemon whether the node takes one more, and a connection for memory that an
// earlier move has left is used again. Those are not resumed when they break:
// they are made anew for the next moves.
//
// Owner:   RemoteJobLinks, and each session there.
// Threads: the loop's.
class RemoteJobLink : public std::enable_shared_from_this<RemoteJobLink> {
 public:
  // Asks the daemon for a camp on another node.
  using Ask =
      std::function<void(const wire::OpenSession&,
                         std::function<void(Result<wire::SessionOpened>)>)>;
  struct Places {
    Loop& loop;
    const Clock& clock;
    Nanos grace{};
    Ask ask;
    std::shared_ptr<const FileVersions> mapped =
        std::make_shared<FileVersions>();
    std::shared_ptr<MemoryUsers> users = std::make_shared<MemoryUsers>();
  };

  // One process there. It is told from the loop, and may leave meanwhile.
  class Member {
   public:
    Member() = default;
    virtual ~Member() = default;
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;
    Member(Member&&) = delete;
    Member& operator=(Member&&) = delete;

    // Connections to the camp can be made.
    virtual void OnReachable() = 0;
    // An attempt to make the page connection has ended.
    virtual void OnPageConnection(const Status& status) = 0;
    virtual void OnLost(const Error& error) = 0;
    virtual void OnBack(Nanos after) = 0;
    // There will be no camp: the node or a daemon says why.
    virtual void OnRefused(const Error& error) = 0;
    // It is over: all that was there is dead, or cannot be reached before it
    // is.
    virtual void OnOver(const Error& error) = 0;
    // HomeFiles::ToGive.
    [[nodiscard]] virtual GivenFile ToGive(std::uint32_t file) const = 0;
  };

  // A connection for memory, with the number that both ends know it by.
  struct Memory {
    std::uint64_t number = 0;
    std::unique_ptr<migration::Outbound> way;
  };

  // `empty`: nobody was there for a while, or it is over.
  RemoteJobLink(Places places, std::string node, std::function<void()> empty);
  ~RemoteJobLink() = default;
  RemoteJobLink(const RemoteJobLink&) = delete;
  RemoteJobLink& operator=(const RemoteJobLink&) = delete;
  RemoteJobLink(RemoteJobLink&&) = delete;
  RemoteJobLink& operator=(RemoteJobLink&&) = delete;

  // Once, first.
  void Open(const wire::OpenSession& request);

  void Join(Member& member);
  void Part(Member& member);

  [[nodiscard]] const std::string& node() const { return node_; }
  [[nodiscard]] Nanos grace() const { return places_.grace; }
  [[nodiscard]] proto::SharedChannel& channel() { return channel_; }
  [[nodiscard]] SharedMemoryOwners& ownerships() { return ownerships_; }
  [[nodiscard]] bool Reachable() const {
    return line_.state() != Reconnector::State::kNowhere &&
           line_.state() != Reconnector::State::kOver;
  }
  [[nodiscard]] bool Connected() const {
    return line_.state() == Reconnector::State::kOpen;
  }

  // No process moves there before this holds. New connections go through the
  // node's daemon, and a guest's page fault must not depend on that.
  [[nodiscard]] bool ServesPages() const {
    return pages_way_ && pages_way_->way->link().Good();
  }

  // It has been asked which of home's folders are there, too.
  [[nodiscard]] bool knows_directories() const { return knows_directories_; }
  void NoteDirectories() { knows_directories_ = true; }
  // Its node can read files that home lends.
  [[nodiscard]] bool borrows() const { return borrows_; }
  void NoteBorrows(bool borrows) { borrows_ = borrows; }

  // What another node needs to send one image to a stay there, and nothing
  // else.
  [[nodiscard]] wire::SessionOpened WhereForImage(std::uint64_t stream) const;

  // One that waits, or else a new one, of which `ready` tells.
  std::optional<Memory> TakeMemory();
  Memory MakeMemory(std::function<void(Status)> ready);
  // It is of use for the next move, or of none.
  void KeepMemory(Memory memory);
  void DropMemory(Memory memory);

 private:
  Reconnector::Hooks LineHooks();
  proto::SharedChannel::Callbacks ChannelCallbacks();
  void OnAsked(const Result<wire::SessionOpened>& where);
  void OnLost(const Error& error);
  void OnNeedBytes(std::uint32_t file);
  void ConnectPages();
  Status ServePages();
  void OnPagesLost();
  void End();
  void WatchEmptiness();
  // Each one that is still there when its turn comes.
  void Tell(const std::function<void(Member&)>& what);

  Places places_;
  std::string node_;
  std::function<void()> empty_;
  Reconnector line_;
  proto::SharedChannel channel_;
  SharedMemoryOwners ownerships_;
  std::set<Member*> members_;
  bool knows_directories_ = false;
  bool borrows_ = false;
  std::uint64_t memories_ = 0;  // made so far
  std::vector<Memory> idle_;
  std::shared_ptr<PageGiver> pages_;
  std::optional<Memory> pages_way_;
  Timer pages_timer_;
  Timer empty_timer_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REMOTE_JOB_LINK_H_
