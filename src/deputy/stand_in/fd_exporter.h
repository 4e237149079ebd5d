// Lets the job's processes open the home supervisor's fds through /proc, by
// running an idle thread without capabilities. StandIn::Refill uses these paths
// to map files again; RunHomeSupervisor starts the thread.
#ifndef SSI_DEPUTY_STAND_IN_FD_EXPORTER_H_
#define SSI_DEPUTY_STAND_IN_FD_EXPORTER_H_

#include <string>
#include <thread>

namespace ssi {

// /proc shows a thread's fds only to processes that have all its capabilities
// (ptrace(2), "Ptrace access mode checking"). In the job's namespaces this
// process has the capabilities that criu needs, and CMD has none. The extra
// thread has none either, and shares the fd table.
//
// Owner:   RunHomeSupervisor, for a job in its own namespaces.
// Threads: starts one idle thread, which later forks do not inherit.
class FdExporter {
 public:
  FdExporter();
  ~FdExporter();
  FdExporter(const FdExporter&) = delete;
  FdExporter& operator=(const FdExporter&) = delete;
  FdExporter(FdExporter&&) = delete;
  FdExporter& operator=(FdExporter&&) = delete;

  // Returns the path by which the job can open `fd`, with or without the
  // thread.
  static std::string PathOf(int fd);

 private:
  int end_ = -1;  // an eventfd
  std::thread thread_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_STAND_IN_FD_EXPORTER_H_
