#ifndef SSI_MFS_FILE_HOST_H_
#define SSI_MFS_FILE_HOST_H_

namespace ssi::mfs {

// The process that has this node's files for one mount elsewhere. `socket` is
// that to its ssid, which sends the session and its connections. Ends with the
// last of these; the exit status.
//
// That ssid starts it, and it makes each call of the mount. The FUSE file
// system of `ssictl mount` has nothing to do with the one of a sandbox
// (files/away/file_server.h).
int RunFileHost(int socket);

}  // namespace ssi::mfs

#endif  // SSI_MFS_FILE_HOST_H_
