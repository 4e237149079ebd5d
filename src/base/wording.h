// Words advice for the command that the user typed. The code that finds a
// problem states the fact and names a remedy; only this file knows the options.
#ifndef SSI_BASE_WORDING_H_
#define SSI_BASE_WORDING_H_

#include <cstdint>
#include <string>
#include <string_view>

namespace ssi {

enum class TypedCommand : std::uint8_t { kSsirun, kSsirunDirect, kSsibatch };

// Like the locale, it is set once for a process, before any thread starts.
void SetTypedCommand(TypedCommand typed);
TypedCommand GetTypedCommand();

// "job" or "task".
const char* JobWord(TypedCommand typed = GetTypedCommand());

enum class Remedy : std::uint8_t {
  // These follow a fact, and are empty for a command that lacks them.
  kAcceptFiles,
  kRollBackKnown,
  kRollBackOthers,
  kRecreateFile,
  kAnyCpu,
  kNoIoUring,
  kReconnect,
  kRealCommands,
  kRunAtHome,
  // These are instructions.
  kResume,
  kResumeAsIs,
  kResumeFailed,
  kStartOver,
  kSaveItself,
  // These name options.
  kRequeue,
  kCpus,
  kEvery,
  kMoreRuns,
  kStateDirectory,
};

std::string_view AdviceFor(Remedy remedy,
                           TypedCommand typed = GetTypedCommand());

// Says how to ask for `ranks` of `cpus` each.
std::string AdviceForSize(unsigned ranks, unsigned cpus,
                          TypedCommand typed = GetTypedCommand());

}  // namespace ssi

#endif  // SSI_BASE_WORDING_H_
