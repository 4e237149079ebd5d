// Where the files of a node live.
#ifndef SSI_BASE_PATHS_H_
#define SSI_BASE_PATHS_H_

#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

// The folders in which the ssid of this user may have its files, likeliest
// first: $SSI_RUNTIME_DIR alone if that is set, else $XDG_RUNTIME_DIR/ssi,
// /run/user/UID/ssi and /tmp/ssi-UID. A job of cron has none of these variables
// and must find the ssid of a login session, and a session one that cron has
// started. The folder of a login session is only named while it is there and
// this user's: `su` and `sudo` hand on that of somebody else.
// A job of Slurm has an ssid of its own on each of its machines, since others
// of this user's may be there, too: JobDir() alone.
std::vector<std::string> RuntimeDirs();
// The first of them: for an ssid that starts here.
std::string RuntimeDir();

// /tmp/ssi-UID-slurm-JOB-NODE on a machine of a job of Slurm; else empty. The
// ssid that has it removes it at its end: nobody else comes after the job.
std::string JobDir();

// Where the ssid of this user may have its control socket: $SSI_CONTROL, or
// `control` in each of the RuntimeDirs().
std::vector<std::string> ControlSocketPaths();
// The first of them: for an ssid that starts here.
std::string ControlSocketPath();

// $HOME, or the home of the password file. kInvalid where neither is there.
Result<std::string> HomeDir();
// For messages about a file below HomeDir(): "" or why it is there.
std::string HomeNote();
// The cluster key: $SSI_KEY, or $XDG_CONFIG_HOME/ssi/key, or
// ~/.config/ssi/key.
Result<std::string> DefaultKeyPath();
// What a node keeps for long: $XDG_STATE_HOME/ssi, or ~/.local/state/ssi.
Result<std::string> StateDir();

// Makes `path` and its parents, where they are missing; the last with mode
// 0700.
Status MakeMissingDirectories(const std::string& path);
// The same, and refuses a last one that belongs to someone else or that others
// can enter.
Status MakePrivateDir(const std::string& path);
// Whether it is such a folder: only then what is in it can be trusted.
Status CheckPrivateDir(const std::string& path);

// The folder with this program, where the others are, too; beside it are
// lib/ssi and share/ssi.
std::string ProgramDirectory();

}  // namespace ssi

#endif  // SSI_BASE_PATHS_H_
