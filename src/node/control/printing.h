// What ssictl prints for people, and as JSON.
#ifndef SSI_NODE_CONTROL_PRINTING_H_
#define SSI_NODE_CONTROL_PRINTING_H_

#include <cstdint>
#include <string>

#include <google/protobuf/message.h>

#include "proto/control.pb.h"

namespace ssi {

// Every field, also those that are empty, with the names of the .proto files.
std::string AsJson(const google::protobuf::Message& message);
// The same on one line.
std::string AsJsonLine(const google::protobuf::Message& message);

std::string NodesTable(const wire::NodesResponse& nodes);
// A line for each.
std::string EventsText(const wire::EventsResponse& events);
// Among those of all nodes a process is called PID@HOME.
enum class Names : std::uint8_t { kOfThisNode, kOfAllNodes };
std::string ProcessesTable(const wire::ProcessesResponse& processes,
                           Names names);
// A paragraph for each.
std::string ProcessesText(const wire::ProcessesResponse& processes,
                          Names names);
// And of the batches.
std::string JobsTable(const wire::JobsResponse& jobs, Names names);
std::string WhyText(const wire::WhyResponse& why);

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_PRINTING_H_
