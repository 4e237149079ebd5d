// Secret keys: the cluster key and one-time session keys, with key file I/O and
// HKDF derivation (OpenSSL). Used by the daemon, the supervisors and ssictl,
// and as input to tls.h and datagram.h.
#ifndef SSI_PROTO_KEY_H_
#define SSI_PROTO_KEY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::proto {

inline constexpr std::size_t kKeySize = 32;

// 32 secret bytes. Wiped when destroyed or moved from; copied only by Copy().
//
// A key file holds 64 hex digits and a newline (written by Generate(), easy to
// copy to another node by hand), or 32 raw bytes.
class Key {
 public:
  // Fails with kDenied if other users own or can access the file, and with
  // kInvalid if it is not a key. Follows symlinks and checks their target.
  static Result<Key> Load(const std::string& path);
  // Writes a new key to a new file with mode 0600. Fails with kInvalid if
  // `path` exists.
  static Result<Key> Generate(const std::string& path);
  static Result<Key> Random();
  static Key FromBytes(std::span<const std::byte, kKeySize> bytes);

  Key(Key&& other) noexcept;
  Key& operator=(Key&& other) noexcept;
  Key(const Key&) = delete;
  Key& operator=(const Key&) = delete;
  ~Key();

  [[nodiscard]] Key Copy() const;
  // Derives an independent key for `label` with HKDF-SHA256 (RFC 5869). The
  // result reveals neither this key nor the keys of other labels.
  [[nodiscard]] Key Derive(std::string_view label) const;
  [[nodiscard]] std::span<const std::byte, kKeySize> bytes() const {
    return bytes_;
  }

 private:
  Key() = default;
  void Wipe();

  std::array<std::byte, kKeySize> bytes_{};
};

// Derives from a remote job's key the key that lets another node send one
// image, for the remote process `stream`.
Key KeyForImage(const Key& remote_job, std::uint64_t stream);

// HKDF-SHA256, extract and expand. `out` at most 255 * 32 bytes.
void Hkdf(std::span<const std::byte> secret, std::span<const std::byte> salt,
          std::span<const std::byte> info, std::span<std::byte> out);

}  // namespace ssi::proto

#endif  // SSI_PROTO_KEY_H_
