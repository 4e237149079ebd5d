// Formats the daemon's responses as tables, text and JSON. Used by ssictl,
// ssimon, the control tree of src/fs/mount and MigrationLogFile.
#ifndef SSI_NODE_CONTROL_PRINTING_H_
#define SSI_NODE_CONTROL_PRINTING_H_

#include <cstdint>
#include <string>

#include <google/protobuf/message.h>

#include "proto/control.pb.h"

namespace ssi {

// Prints all fields, including empty ones, under their .proto names.
std::string AsJson(const google::protobuf::Message& message);
// The same on one line.
std::string AsJsonLine(const google::protobuf::Message& message);

// Formats seconds since the epoch as local time.
std::string ClockTime(double seconds);

std::string NodesTable(const wire::NodesResponse& nodes);
// One line per event.
std::string EventsText(const wire::EventsResponse& events);
// In cluster-wide listings, a process is named PID@HOME.
enum class Names : std::uint8_t { kOfThisNode, kOfAllNodes };
std::string ProcessesTable(const wire::ProcessesResponse& processes,
                           Names names);
// One paragraph per process.
std::string ProcessesText(const wire::ProcessesResponse& processes,
                          Names names);
// Includes the table of batches.
std::string JobsTable(const wire::JobsResponse& jobs, Names names);
// Where a process runs and why, whether it can migrate, and its history.
std::string WhyText(const wire::WhyResponse& why);
// The balancer's estimate and decisions, for `ssictl why -v`.
std::string BalancerText(const wire::WhyResponse& why);

}  // namespace ssi

#endif  // SSI_NODE_CONTROL_PRINTING_H_
