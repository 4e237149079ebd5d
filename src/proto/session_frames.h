// Frame types and flags of the syscall channel between a home supervisor and a
// guest supervisor, which all of a job's processes on that node share. Also
// lists the frame types between daemons. Used by deputy, remote, files and
// node.
#ifndef SSI_PROTO_SESSION_FRAMES_H_
#define SSI_PROTO_SESSION_FRAMES_H_

#include <cstdint>

#include "proto/frame.h"

namespace ssi::proto::session {

// Each entry gives the sender (H: home, G: the guest supervisor), the payload,
// and the meaning of FrameHeader::id. The payload is a session.proto message
// unless noted otherwise.
inline constexpr FrameType kMove{16};    // H G  Move
inline constexpr FrameType kCall{17};    // G    call_payload.h; id: call
inline constexpr FrameType kReply{18};   // H    call_payload.h; id: call
inline constexpr FrameType kCancel{19};  // G    empty; id: call
inline constexpr FrameType kChange{20};  // G    process/change.h; id: call
inline constexpr FrameType kSignal{21};  // H    SignalOffer
inline constexpr FrameType kSignalAnswer{22};  // G    SignalAnswer
inline constexpr FrameType kStop{23};          // H    empty: group-stop
inline constexpr FrameType kContinue{24};      // H    empty: end of group-stop
inline constexpr FrameType kExit{25};          // G    Exit
inline constexpr FrameType kEnd{26};           // H    empty: kill the guest
inline constexpr FrameType kEnded{27};         // G    Usage: the guest is gone
inline constexpr FrameType kComeHome{28};      // G    ComeHome
inline constexpr FrameType kMapFile{29};       // G    MapFileRequest
inline constexpr FrameType kMapFileReply{30};  // H    MapFileReply
// G    Usage; id: bytes of the image that a third node has received so far
inline constexpr FrameType kUsage{31};
// G    empty: the process is frozen, and all its effects have been reported
inline constexpr FrameType kSettled{32};

inline constexpr FrameType kAskCpu{33};     // H    empty: asks for CPU times
inline constexpr FrameType kLife{34};       // G    LifeRequest
inline constexpr FrameType kLifeReply{35};  // H    LifeReply
// H    SessionOpened: open a bulk connection to this session
inline constexpr FrameType kOnward{36};
inline constexpr FrameType kOnwardReady{37};  // G    OnwardReady

// ---- frames of the remote job itself (stream 0), delivered in order ---------
inline constexpr FrameType kEnter{38};  // H    Enter; id: the new stream
inline constexpr FrameType kLeave{39};  // H    empty; id: a finished stream
// H    empty; id: a bulk connection that is no longer needed
inline constexpr FrameType kDropBulk{40};
inline constexpr FrameType kBorn{44};  // H    Born; id: the new stream
// H    empty; id: the bulk connection for file pages
inline constexpr FrameType kPages{55};
// H    empty; id: a stale version of a file, or kMountsChanged
inline constexpr FrameType kInvalidate{57};
inline constexpr std::uint32_t kMountsChanged = 0;
// ---- frames of one remote process -------------------------------------------
// H    empty; id: the bulk connection to use from now on
inline constexpr FrameType kMemory{41};
inline constexpr FrameType kEntered{42};  // G    Entered
inline constexpr FrameType kLeft{43};     // G    Left
// H    SharedFile, opened by the call whose reply follows
inline constexpr FrameType kSharedFile{45};
// H    the file's first bytes; id: the version that is offered next
inline constexpr FrameType kFirstBytes{46};
// G    empty; id: an fd for which write-behind is requested
inline constexpr FrameType kAskWriteBehind{48};
// H    empty; id: an fd for which write-behind is allowed
inline constexpr FrameType kWriteBehindAllowed{49};
// H    empty; id: an fd whose writes must be synchronous
inline constexpr FrameType kWriteBehindDenied{50};
// G    process/descriptors/async_write.h
inline constexpr FrameType kWrite{51};
inline constexpr FrameType kOpenDirectory{52};  // H    OpenDirectory
inline constexpr FrameType kAskNames{53};       // G    empty
inline constexpr FrameType kNames{54};          // H    Names
inline constexpr FrameType kUnmapped{56};       // G    empty; id: a MappedFile
inline constexpr FrameType kAskUsedFds{58};     // G    empty
inline constexpr FrameType kTakenNumbers{59};   // H    TakenNumbers
inline constexpr FrameType kOpenedThere{60};    // G H  OpenedThere
// G    a directory that the node does not share; id: a SeenFile::State
inline constexpr FrameType kRefusedDirectory{62};
// G    process/tracing/remote_access.h; id: call
inline constexpr FrameType kRemoteAccess{61};
// ---- more frames of the remote job itself -----------------------------------
inline constexpr FrameType kOwnership{47};  // H G  migration/memory_ownership.h
inline constexpr FrameType kLast = kRefusedDirectory;  // of the gapless range
// H    empty: write back the shared directories; id: request
// G    an error message, or empty; id: that request
inline constexpr FrameType kSyncFiles{82};

// Returns the frame id of a call or a change: the tid at home and a per-thread
// counter.
constexpr std::uint64_t CallId(std::int32_t thread, std::uint32_t count) {
  return std::uint64_t{static_cast<std::uint32_t>(thread)} << 32 | count;
}
constexpr std::int32_t ThreadOfCall(std::uint64_t id) {
  return static_cast<std::int32_t>(id >> 32);
}

// Flag of kCall: the next piece, or the undo, of an earlier call. It is
// executed even if the process is about to migrate home.
inline constexpr std::uint16_t kFollowing = 1;

// Flag of kChange: requests a kReply with the same id on completion.
inline constexpr std::uint16_t kAnswerWanted = 1;

// Frames of the connection between two daemons.
inline constexpr FrameType kHello{64};     // NodeInfo
inline constexpr FrameType kGossip{65};    // Gossip, if UDP is blocked
inline constexpr FrameType kRequest{66};   // Request of control.proto
inline constexpr FrameType kResponse{67};  // Response
inline constexpr FrameType kState{68};     // ClusterState, or a part of it
// Empty. The side that opened the connection no longer needs it.
inline constexpr FrameType kGoodbye{69};

// Flag of the last kState: asks the receiver to reply with its own state.
inline constexpr std::uint16_t kStateWanted = 1;

}  // namespace ssi::proto::session

#endif  // SSI_PROTO_SESSION_FRAMES_H_
