// Tells what a connection that leaves the job means for a rollback. Pure.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_CONNECTION_KIND_H_
#define SSI_CHECKPOINT_UNDO_RECORD_CONNECTION_KIND_H_

#include <cstdint>
#include <string>
#include <vector>

namespace ssi::undo {

enum class ConnectionKind : std::uint8_t {
  kQuery,  // it tells nobody of the job's files
  kEffect,
  kSubmission,
  // The program then asks again and again whether the new job has ended.
  kAwaitedSubmission,
};

// `program` is the name of the process, and `port` that of the server.
ConnectionKind ClassifyConnection(const std::string& program,
                                  const std::vector<std::string>& arguments,
                                  std::uint16_t port);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_CONNECTION_KIND_H_
