// A fault-injecting TCP proxy between two nodes. It can cut, throttle and pause
// connections. Tests use it through BehindProxy.
#ifndef SSI_TEST_CLUSTER_CHANNEL_PROXY_H_
#define SSI_TEST_CLUSTER_CHANNEL_PROXY_H_

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <mutex>
#include <random>
#include <string>
#include <thread>

namespace ssi::test {

// The proxy parses only the preamble, which gives a connection's purpose
// (src/proto/preamble.h). By default it cuts only syscall channels.
//
// Owner:   a test, which starts a node that advertises address().
// Threads: an internal thread copies the bytes; methods are for the test's.
class Proxy {
 public:
  Proxy();
  ~Proxy();
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;
  Proxy(Proxy&&) = delete;
  Proxy& operator=(Proxy&&) = delete;

  [[nodiscard]] const std::string& address() const { return address_; }
  // Sets the upstream HOST:PORT. Earlier connections wait until it is set.
  void LeadTo(const std::string& address);

  // Cuts syscall channels `cuts` times in total, each after a byte count (both
  // directions together) drawn from `seed`: either within the handshake, or up
  // to `far`.
  void CutAtRandom(unsigned cuts, std::uint64_t seed, std::uint64_t far = 4000);
  // Also cuts the bulk connections that are opened from now on.
  void AlsoMemory() { memory_too_ = true; }
  [[nodiscard]] unsigned cuts_left() const { return cuts_left_; }
  // Limits each connection to `rate` bytes a second per direction; 0: no limit.
  void Slow(std::uint64_t rate) { rate_ = rate; }
  // Silently holds back all data while `on`.
  void Pause(bool on) { paused_ = on; }

 private:
  struct Side {
    int fd = -1;
    std::string waiting;        // bytes to send to it
    std::uint64_t allowed = 0;  // bytes to accept from it when throttled
  };
  struct Connection {
    Side client;
    Side server;
    bool calls = false;
    std::uint64_t budget = 0;  // bytes until the cut, 0: none is planned
    std::string first;         // the client's bytes, until the purpose is known
    bool known = false;
    bool over = false;
  };

  void Run();
  void Accept();
  void Move(Connection& connection, Side& from, Side& to);
  void Learn(Connection& connection, const char* bytes, std::size_t size);
  std::size_t Allowed(Connection& connection, std::size_t size);
  void PlanCut(Connection& connection, std::uint64_t greeting);
  void Allow(std::chrono::steady_clock::duration time);
  [[nodiscard]] short EventsOf(const Side& side) const;
  static void Flush(Connection& connection, Side& side);
  static void Close(Connection& connection, bool reset);

  int listener_ = -1;
  std::string address_;
  std::mutex mutex_;
  int port_ = 0;                       // guarded by mutex_
  std::list<Connection> connections_;  // guarded by mutex_
  std::mt19937_64 random_;             // guarded by mutex_
  std::uint64_t far_ = 0;              // guarded by mutex_
  std::atomic<unsigned> cuts_left_{0};
  std::atomic<std::uint64_t> rate_{0};
  std::atomic<bool> paused_{false};
  std::atomic<bool> memory_too_{false};
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_CHANNEL_PROXY_H_
