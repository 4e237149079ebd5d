// The frames of the calls connection between a home supervisor and a guest
// supervisor, for all processes of a job that are or will be there.
#ifndef SSI_PROTO_SESSION_FRAMES_H_
#define SSI_PROTO_SESSION_FRAMES_H_

#include <cstdint>

#include "proto/frame.h"

namespace ssi::proto::session {

// H: home sends it, G: the guest supervisor does. The payload is a message of
// session.proto unless said otherwise.
inline constexpr FrameType kMove{16};    // H G  Move
inline constexpr FrameType kCall{17};    // G    call_payload.h; id: call
inline constexpr FrameType kReply{18};   // H    call_payload.h; id: call
inline constexpr FrameType kCancel{19};  // G    empty; id: call
inline constexpr FrameType kChange{20};  // G    process/change.h; id: call
inline constexpr FrameType kSignal{21};  // H    SignalOffer
inline constexpr FrameType kSignalAnswer{22};  // G    SignalAnswer
inline constexpr FrameType kStop{23};          // H    empty: group-stop
inline constexpr FrameType kContinue{24};      // H    empty: and its end
inline constexpr FrameType kExit{25};          // G    Exit
inline constexpr FrameType kEnd{26};           // H    empty: destroy it
inline constexpr FrameType kEnded{27};         // G    Usage: nothing is left
inline constexpr FrameType kComeHome{28};      // G    ComeHome
inline constexpr FrameType kMapFile{29};       // G    MapFileRequest
inline constexpr FrameType kMapFileReply{30};  // H    MapFileReply
inline constexpr FrameType kUsage{31};         // G    Usage; id: bytes of its
                                               //      image that a third node
                                               //      has by now
inline constexpr FrameType kSettled{32};  // G    empty: frozen, and all that
                                          //      it did has been said

inline constexpr FrameType kAskCpu{33};     // H    empty: Usage, CPU times only
inline constexpr FrameType kLife{34};       // G    LifeRequest
inline constexpr FrameType kLifeReply{35};  // H    LifeReply
inline constexpr FrameType kOnward{36};     // H    SessionOpened: connect
                                            //      to it for memory
inline constexpr FrameType kOnwardReady{37};  // G    OnwardReady

// Of the camp itself, which is stay 0; in the order in which they are sent.
inline constexpr FrameType kEnter{38};  // H    Enter; id: the new stay
inline constexpr FrameType kLeave{39};  // H    empty; id: a stay that is over
inline constexpr FrameType kDropMemory{40};  // H    empty; id: a connection for
                                             //      memory, of no use any more
inline constexpr FrameType kBorn{44};        // H    Born; id: the new stay
inline constexpr FrameType kPages{55};       // H    empty; id: a connection for
                                             //      memory, for pages of files
inline constexpr FrameType kInvalidate{57};  // H    empty; id: a stale
                                             //      MappedFile::version, or:
inline constexpr std::uint32_t kMountsChanged = 0;
// And of a stay.
inline constexpr FrameType kMemory{41};   // H    empty; id: the connection for
                                          //      memory that it has from now on
inline constexpr FrameType kEntered{42};  // G    Entered
inline constexpr FrameType kLeft{43};     // G    Left
// Of a stay again.
inline constexpr FrameType kSharedFile{45};  // H    SharedFile: the call whose
                                             //      reply is next has opened it
inline constexpr FrameType kLeaseBegin{46};   // H    its first bytes; id: a lent
                                             //      file that is offered next
inline constexpr FrameType kLeaseRevoked{47};    // H    empty; id: a lent file that
                                             //      somebody else may change
inline constexpr FrameType kAskToPost{48};   // G    empty; id: a descriptor
inline constexpr FrameType kMayPost{49};     // H    empty; id: a descriptor:
                                             //      writes need not wait
inline constexpr FrameType kMustWait{50};    // H    empty; id: the same again
inline constexpr FrameType kWrite{51};       // G    process/descriptors/async_write.h
inline constexpr FrameType kOpenDirectory{52};  // H    OpenDirectory
inline constexpr FrameType kAskNames{53};    // G    empty
inline constexpr FrameType kNames{54};       // H    Names
inline constexpr FrameType kUnmapped{56};    // G    empty; id: a MappedFile
inline constexpr FrameType kAskNumbers{58};  // G    empty
inline constexpr FrameType kTakenNumbers{59};  // H    TakenNumbers
inline constexpr FrameType kOpenedThere{60};   // G H  OpenedThere
inline constexpr FrameType kRemoteAccess{61};         // G    process/tracing/remote_access.h; id: call
// Of the camp again.
inline constexpr FrameType kNeedBytes{
    62};                               // G    empty; id: a file, for as long
                                       //      as a process has it
inline constexpr FrameType kOwnership{63};  // H G  migration/memory_ownership.h
inline constexpr FrameType kLast = kOwnership;  // with none between unused

// The id of a call, and of what is told: the thread (its number at home), and
// its own count.
constexpr std::uint64_t CallId(std::int32_t thread, std::uint32_t count) {
  return std::uint64_t{static_cast<std::uint32_t>(thread)} << 32 | count;
}
constexpr std::int32_t ThreadOfCall(std::uint64_t id) {
  return static_cast<std::int32_t>(id >> 32);
}

// Flag of kCall: part of what an earlier one began, which is carried on even
// while the process is about to come home: the next piece, or an undo.
inline constexpr std::uint16_t kFollowing = 1;

// Flag of kChange: a kReply with the same id is wanted when it is done.
inline constexpr std::uint16_t kAnswerWanted = 1;

// Frames of the connection between two daemons.
inline constexpr FrameType kHello{64};     // NodeInfo
inline constexpr FrameType kGossip{65};    // Gossip, where UDP is blocked
inline constexpr FrameType kRequest{66};   // Request of control.proto
inline constexpr FrameType kResponse{67};  // Response
inline constexpr FrameType kState{68};     // ClusterState, or a part of it
inline constexpr FrameType kGoodbye{69};  // empty: the sender, who has made the
                                          // connection, needs it no more

// Flag of the last kState: the receiver is to send its own.
inline constexpr std::uint16_t kYoursToo = 1;

}  // namespace ssi::proto::session

#endif  // SSI_PROTO_SESSION_FRAMES_H_
