// Responder side of a file inquiry (file_inquiry.h). Checks whether the paths
// in another node's query lead to the same files on this node. Used for shared
// directories, and by the job host before a whole job migrates.
#ifndef SSI_FS_SHARED_ANSWER_QUESTION_H_
#define SSI_FS_SHARED_ANSWER_QUESTION_H_

#include <chrono>

#include "base/result.h"
#include "fs/shared/file_question.pb.h"

namespace ssi {

// Checks the files with the mounts and permissions of the calling process.
//
// On file systems that show other nodes' changes late (NFS), a missing file is
// polled for some seconds. Hashing takes at most half of `limit`, and the
// hashes are cached for next time.
//
// Threads: any.
// Errors:  kRetry if a file system does not respond in time.
Result<FileAnswer> AnswerFileQuestion(const FileQuestion& question,
                                      std::chrono::milliseconds limit);

}  // namespace ssi

#endif  // SSI_FS_SHARED_ANSWER_QUESTION_H_
