// Detects a program that runs on two nodes at once, by sampling CPU time in
// /proc. Used by FaultRun.
#ifndef SSI_TEST_CLUSTER_FAULTS_DOUBLE_RUN_DETECTOR_H_
#define SSI_TEST_CLUSTER_FAULTS_DOUBLE_RUN_DETECTOR_H_

#include <sys/types.h>

#include <atomic>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

namespace ssi::test {

class DoubleRunDetector {
 public:
  // `bodies` lists the guest processes. A thread calls it repeatedly.
  explicit DoubleRunDetector(std::function<std::vector<pid_t>()> bodies);
  ~DoubleRunDetector();
  DoubleRunDetector(const DoubleRunDetector&) = delete;
  DoubleRunDetector& operator=(const DoubleRunDetector&) = delete;
  DoubleRunDetector(DoubleRunDetector&&) = delete;
  DoubleRunDetector& operator=(DoubleRunDetector&&) = delete;

  // Stops sampling. Describes two processes that ran alternately, or returns
  // "". Once a successor has run, its predecessor must never run again.
  std::string Stop();

 private:
  struct Growth {
    unsigned look;
    pid_t pid;
  };
  void Look();

  std::function<std::vector<pid_t>()> bodies_;
  std::map<pid_t, unsigned long> ticks_;
  std::vector<Growth> growths_;
  unsigned looks_ = 0;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_FAULTS_DOUBLE_RUN_DETECTOR_H_
