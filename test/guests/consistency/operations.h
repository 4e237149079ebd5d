// The operations and token channels of the consistency test, which main.cc
// draws at random for the process that holds the token.
#ifndef SSI_TEST_GUESTS_CONSISTENCY_OPERATIONS_H_
#define SSI_TEST_GUESTS_CONSISTENCY_OPERATIONS_H_

#include <array>
#include <string>

#include "model.h"

namespace consistency {

// Each operation updates the model in all processes. To add one, give it a
// Feature and a case in one of the Operate functions.

// ---- descriptors.cc ----
void OperateOnDescriptors(Feature what);
// Reads it through a descriptor that is already open, preferably the newest.
void CheckLastWrite();
// Reads through a new descriptor, so that the node caches the file again.
void PrimeCache();
// Closes the slot's previous descriptor.
void SetSlot(int slot, Description* description, long fd);
int OpenSlot(int slot, int flags);
// Returns an existing or new slot whose descriptor permits `flags`.
int SomeSlot(int flags);
// Sends the slot's descriptor and closes it, so that it exists only in a
// socket.
void SendAndClose(int slot);
// The program that kExec runs: checks position and contents of an inherited
// descriptor.
int VerifyAfterExec(int fd, std::uint64_t last_stamp);

// ---- memory.cc ----
void OperateOnMemory(Feature what);
// Anonymous memory if `fd` is negative.
void Map(Feature how, File* file, int fd);

// ---- names.cc ----
// A test shares "top" and "tree". Setting a directory aside renames it to the
// one two places on.
constexpr std::array kDirectories = {"top", "tree/sub", "top.old",
                                     "tree/sub.old"};
constexpr const char* kMountPoint = "tree/mount";
void OperateOnNames(Feature what);
int SomeName();
// Absolute or relative, in turns.
std::string PathOf(int name);
void Create(int name);
// The tree "../static" is the same for all seeds, and only the first writes it.
void CreateStaticFiles();
int OpenStaticFile(int slot);

// ---- channels.cc ----
// Before the launched processes fork; process 0 has no such memory.
void MapChannelMemory();
void OpenChannelFiles();
// The named objects of the channels exist until all have opened them.
void CreateChannelObjects();
void UnlinkChannelObjects();
void Notify(int pairs, int process);
void AwaitNotice(int pairs);
// Called before the turn. Nothing but Give may follow its operations: any other
// call could flush what is to be tested.
void PrepareToGive(Feature channel, int to);
void Give(Feature channel, int to);
void Take(Feature channel);

// ---- rendezvous.cc ----
// Returns a name for this run's objects that is unique on the machine.
std::string RunName();
// In the first process: creates the pipes and sockets of the channels.
void CreatePairs();
void SendPairs();
void ReceivePairs();
// Reports this process to the first, and waits for StartAll.
void Join();
void AwaitAll();
void StartAll();

}  // namespace consistency

#endif  // SSI_TEST_GUESTS_CONSISTENCY_OPERATIONS_H_
