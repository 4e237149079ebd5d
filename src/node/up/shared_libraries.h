// Lets dynamically linked programs run on a host that lacks their libraries:
// lists the libraries with ldd(1), and wraps a program and its libraries into a
// self-extracting shell script. Used by Programs for builds from conda-forge.
#ifndef SSI_NODE_UP_SHARED_LIBRARIES_H_
#define SSI_NODE_UP_SHARED_LIBRARIES_H_

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::up {

// Maps a library's soname to its path, or to its contents.
using Libraries = std::map<std::string, std::string>;

// Returns the paths of the libraries that the dynamically linked `program`
// loads, except those of glibc, which every host has.
Result<Libraries> LibrariesOf(const std::string& program);
// The same, from the output of ldd(1).
Result<Libraries> ParseLdd(std::string_view output);

// Returns a shell script that writes the library `contents` into the directory
// `lib` next to it, replaces itself with `program`, and executes that with its
// own arguments. The program's RPATH must include $ORIGIN/lib.
std::string WrapWithLibraries(std::string_view program,
                              const Libraries& contents);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_SHARED_LIBRARIES_H_
