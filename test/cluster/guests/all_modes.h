// Runs guest programs natively, at home in a cluster, on a remote node, and
// hopping. Every mode must match the native run. Used by the tests in
// cluster/guests.
#ifndef SSI_TEST_CLUSTER_GUESTS_ALL_MODES_H_
#define SSI_TEST_CLUSTER_GUESTS_ALL_MODES_H_

#include <vector>

#include "cluster/guests/guest_run.h"

namespace ssi::test {

// Uses Catch2 assertions.
void CheckGuests(const std::vector<GuestRun>& guests, const GuestPace& pace);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_GUESTS_ALL_MODES_H_
