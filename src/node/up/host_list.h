// Parses host lists: command-line arguments, Slurm-style ranges and host files.
// Used by `ssictl up`, `ssictl down` and `ssid --ends-with`.
#ifndef SSI_NODE_UP_HOST_LIST_H_
#define SSI_NODE_UP_HOST_LIST_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::up {

// A host as specified by the user. Unset fields use ssh's defaults.
struct Host {
  std::string user{};
  std::string name{};  // or an address (IPv6 without brackets)
  std::uint16_t port = 0;
  unsigned slots = 0;  // maximum number of guests; 0: unspecified

  // Compares all fields except `slots`.
  [[nodiscard]] bool SameAs(const Host& other) const {
    return user == other.user && name == other.name && port == other.port;
  }
};

// Returns "user@name:port", omitting unset parts.
std::string FormatHost(const Host& host);

// Expands a Slurm-style range: "n[01-03,7]-ib" gives n01-ib, n02-ib, n03-ib and
// n7-ib. Several brackets give their cross product. Text without brackets is
// returned as is.
Result<std::vector<std::string>> ExpandHostRange(std::string_view text);

// Parses a comma-separated list of hosts, each in one of these forms:
//   NAME  USER@NAME  USER@NAME:PORT  [V6-ADDRESS]:PORT  ssh://USER@NAME:PORT
//   NAME:NUMBER      slots (as in MPI) if below 1024, otherwise the port
Result<std::vector<Host>> ParseHosts(std::string_view word);

// Parses a file with one host per line, handwritten or in the format of MPI,
// PBS, SGE or GNU parallel:
//   NAME slots=4 max_slots=8
//   ^NAME                      (excluded)
//   @GROUP/4/ssh -p 2222 NAME
//   NAME 4 queue@NAME <NULL>
//   NAME                       (repeated once per slot)
// Returns each host once, in file order. Errors include the line number.
Result<std::vector<Host>> ParseHostFile(std::string_view bytes);

// Appends the entries of `more` that are not yet in `hosts`.
void AddHosts(const std::vector<Host>& more, std::vector<Host>& hosts);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_HOST_LIST_H_
