// Answers the queries of a home supervisor, which cannot see the node's other
// processes and users from the job's namespaces. Used by Relay and JobHost.
#ifndef SSI_JOB_RELAY_ANSWER_QUERY_H_
#define SSI_JOB_RELAY_ANSWER_QUERY_H_

#include <span>

#include "base/ids.h"
#include "checkpoint/streams/pump.h"
#include "process/relay_queries.h"

namespace ssi {

// `outputs` are those that the caller copies for the job.
std::string AnswerTo(const ReceivedQuery& query, HostPid front,
                     std::span<checkpoint::Pump> outputs);

// Returns the names of the pipes for which kWriteOutput works.
std::vector<std::string> PipesToFiles(std::span<checkpoint::Pump> outputs);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_ANSWER_QUERY_H_
