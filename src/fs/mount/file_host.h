// The file host: a process that ssid starts to serve this node's files to one
// `ssictl mount`, with a thread per connection. Unrelated to the FUSE file
// system of a sandbox (fs/away/file_server.h).
#ifndef SSI_FS_MOUNT_FILE_HOST_H_
#define SSI_FS_MOUNT_FILE_HOST_H_

namespace ssi::mfs {

// Main function. ssid sends the session and its connections over `socket`.
// Exits once it has had no connection for a minute, or when ssid is gone.
int RunFileHost(int socket);

}  // namespace ssi::mfs

#endif  // SSI_FS_MOUNT_FILE_HOST_H_
