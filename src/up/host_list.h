#ifndef SSI_UP_HOST_LIST_H_
#define SSI_UP_HOST_LIST_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::up {

// A machine as its user names it. What is not said is left to ssh.
struct Host {
  std::string user{};
  std::string name{};  // also an address, of IPv6 without brackets
  std::uint16_t port = 0;
  unsigned slots = 0;  // programs that it is to take at once; 0: not said

  // The same machine, whatever it is to take.
  [[nodiscard]] bool SameAs(const Host& other) const {
    return user == other.user && name == other.name && port == other.port;
  }
};

// "user@name:port", as far as it is said.
std::string FormatHost(const Host& host);

// The names that one stands for as Slurm and others write it: "n[01-03,7]-ib"
// is n01-ib, n02-ib, n03-ib and n7-ib; of several brackets each goes with each.
// A text without brackets is itself.
Result<std::vector<std::string>> ExpandHostRange(std::string_view text);

// One word of a command line: hosts with commas between them. Of each:
//   NAME  USER@NAME  USER@NAME:PORT  [V6-ADDRESS]:PORT  ssh://USER@NAME:PORT
//   NAME:NUMBER      below 1024 the slots, as MPI has it; else the port
Result<std::vector<Host>> ParseHosts(std::string_view word);

// A file with a host on each line, as MPI, PBS, SGE, GNU parallel and people
// write it:
//   NAME slots=4 max_slots=8
//   ^NAME, which is left out
//   @GROUP/4/ssh -p 2222 NAME
//   NAME 4 queue@NAME <NULL>
//   NAME, so many times as it has slots
// Each machine comes once, in the order of the file. Errors name the line.
Result<std::vector<Host>> ParseHostFile(std::string_view bytes);

// Adds those that are not there yet.
void AddHosts(const std::vector<Host>& more, std::vector<Host>& hosts);

}  // namespace ssi::up

#endif  // SSI_UP_HOST_LIST_H_
