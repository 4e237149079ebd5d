// The files of a queue (docs/reference/stored-files.md). Clients on any host
// add jobs and requests; only the holder of its lease changes the rest.
#ifndef SSI_TASKS_QUEUE_STORE_H_
#define SSI_TASKS_QUEUE_STORE_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "slurm/workers/pool.pb.h"
#include "tasks/queue/queue.pb.h"

namespace ssi::queue {

class Store {
 public:
  // The directories with an entry for each job.
  static constexpr const char* kAll = "jobs";
  static constexpr const char* kActive = "active";
  static constexpr const char* kBlocked = "blocked";

  explicit Store(std::string path) : path_(std::move(path)) {}
  // Creates the queue for new jobs, if need be.
  static Result<Store> Current();
  static std::vector<Store> All();

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string File(const std::string& name) const {
    return fmt::format("{}/{}", path_, name);
  }
  [[nodiscard]] std::string Entry(const char* list, std::uint32_t id) const {
    return fmt::format("{}/{}/{}", path_, list, id);
  }
  [[nodiscard]] std::string Directory(std::uint32_t id) const {
    return Entry(kAll, id);
  }
  [[nodiscard]] std::string Script(std::uint32_t id) const {
    return Directory(id) + "/slurm_script";
  }
  [[nodiscard]] std::string Lease() const { return File("owner"); }
  [[nodiscard]] bool IsHandedOver() const;

  [[nodiscard]] std::set<std::uint32_t> Ids(const char* list) const;
  // Durably.
  Status List(const char* list, std::uint32_t id) const;
  void Unlist(const char* list, std::uint32_t id) const;

  // Durably. The job counts once it is listed as active.
  Status WriteJob(const Job& job, const std::string& script) const;
  [[nodiscard]] Result<Job> ReadJob(std::uint32_t id) const;

  struct Template {
    PoolTemplate facts;
    workers::Settings settings;
  };
  Status WriteTemplate(Template pool) const;
  [[nodiscard]] Result<Template> ReadTemplate(const std::string& name) const;

  // Returns its path, which exists until the request has been carried out.
  [[nodiscard]] Result<std::string> AddRequest(const std::string& text) const;
  // Their paths, oldest first.
  [[nodiscard]] std::vector<std::string> Requests() const;
  [[nodiscard]] bool HasWork() const;

 private:
  std::string path_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_STORE_H_
