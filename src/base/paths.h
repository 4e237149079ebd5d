// Locations of ssi's own files: runtime directory, control socket, cluster key
// and state directory. Used by the daemon and the command-line tools.
#ifndef SSI_BASE_PATHS_H_
#define SSI_BASE_PATHS_H_

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

// Returns the candidate runtime directories of this user's ssid, likeliest
// first: only $SSI_RUNTIME_DIR if that is set, else $XDG_RUNTIME_DIR/ssi,
// /run/user/UID/ssi and /tmp/ssi-UID. There are several because a cron job,
// which has none of these variables, must find the ssid of a login session, and
// vice versa. A login session's directory is only listed if this user can use
// it: `su` and `sudo` pass on another user's.
//
// Inside a Slurm job the only candidate is SlurmJobDir(). Each Slurm job has
// its own ssid on each machine, because other jobs of the user may run there
// too.
std::vector<std::string> RuntimeDirs();
// Returns the first of RuntimeDirs(), which a newly started ssid uses.
std::string RuntimeDir();

// Returns /tmp/ssi-UID-slurm-JOB-NODE on a machine of a Slurm job, else "". The
// ssid removes this directory when it exits, since nothing uses it after the
// job.
std::string SlurmJobDir();

// Returns the candidate paths of the control socket of this user's ssid:
// $SSI_CONTROL, or `control` in each of the RuntimeDirs().
std::vector<std::string> ControlSocketPaths();
// Returns the first of ControlSocketPaths(), which a newly started ssid uses.
std::string ControlSocketPath();

// Returns $HOME, or the directory in the user's passwd entry; kInvalid if there
// is neither.
Result<std::string> HomeDir();
// Returns a note for messages about a file below HomeDir() that explains the
// fallback to the passwd entry, or "" if $HOME is set.
std::string HomeNote();
// The cluster key: $SSI_KEY, or $XDG_CONFIG_HOME/ssi/key, or
// ~/.config/ssi/key.
Result<std::string> DefaultKeyPath();
// A node's persistent state: $XDG_STATE_HOME/ssi, or ~/.local/state/ssi.
Result<std::string> StateDir();

// Files that can be made again: $XDG_CACHE_HOME/ssi, or ~/.cache/ssi.
Result<std::string> CacheDir();

// Like `mkdir -p`. The last component is created with mode 0700.
Status MakeMissingDirectories(const std::string& path);
// MakeMissingDirectories() followed by CheckPrivateDir().
Status MakePrivateDir(const std::string& path);
// Fails unless `path` is a directory that this user owns and nobody else can
// access. Only then can its contents be trusted.
Status CheckPrivateDir(const std::string& path);
// Fails unless only this user can change the file or directory `path`. State
// that names commands or holds programs must pass this before each use, since
// whoever can write to a directory above it can replace it. A file system that
// keeps no owners or modes passes. The error is kDenied if `path` belongs to
// someone else, and kInvalid if only its mode is wrong.
Status CheckTrusted(const std::string& path);

// Returns the directory of this executable, which also holds the other ssi
// programs. lib/ssi and share/ssi are in its parent.
std::string ProgramDirectory();

// Returns the directory of the CRIU that is installed with the programs in
// `programs` (scripts/bundle-criu), if there is one.
std::optional<std::string> BundledCriuDirectory(const std::string& programs);

}  // namespace ssi

#endif  // SSI_BASE_PATHS_H_
