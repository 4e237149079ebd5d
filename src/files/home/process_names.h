// Where the names lead that a process uses, for a node that has the same
// folders.
#ifndef SSI_FILES_HOME_PROCESS_NAMES_H_
#define SSI_FILES_HOME_PROCESS_NAMES_H_

#include <optional>

#include "base/ids.h"
#include "fs/shared_directories.h"
#include "proto/session.pb.h"

namespace ssi {

// One that the process has just opened; nothing where it is no folder, or in
// none of `directories`. Waits for no file server.
std::optional<wire::OpenDirectory> LookAtOpenDirectory(HostPid pid, int number,
                                                 const SharedDirectories& directories);

// With no roots where that depends on more than can be told: the process has a
// root of its own, or shares its working folder. May wait for a file server.
wire::Names DescribeNames(HostPid pid, const SharedDirectories& directories);

// Which descriptors it has, if it may open more where it is.
wire::TakenNumbers DescribeNumbers(HostPid pid);

}  // namespace ssi

#endif  // SSI_FILES_HOME_PROCESS_NAMES_H_
