#include "proto/key_line.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>

#include <openssl/crypto.h>

namespace ssi::proto {

namespace {

constexpr std::size_t kDigits = 2 * kKeySize;

struct Wiped {
  std::array<unsigned char, kKeySize> bytes{};
  std::string line{};
  Wiped() = default;
  Wiped(const Wiped&) = delete;
  Wiped& operator=(const Wiped&) = delete;
  Wiped(Wiped&&) = delete;
  Wiped& operator=(Wiped&&) = delete;
  ~Wiped() {
    OPENSSL_cleanse(bytes.data(), bytes.size());
    OPENSSL_cleanse(line.data(), line.size());
  }
};

}  // namespace

std::string KeyLine(const Key& key) {
  std::array<char, kDigits + 1> text{};
  OPENSSL_buf2hexstr_ex(
      text.data(), text.size(), nullptr,
      reinterpret_cast<const unsigned char*>(key.bytes().data()), kKeySize,
      '\0');
  std::string line(text.data(), kDigits);
  OPENSSL_cleanse(text.data(), text.size());
  return line + "\n";
}

Result<Key> ReadKeyLine(int fd, const std::string& name) {
  Wiped read;
  read.line.reserve(kDigits + 1);
  char next = 0;
  while (read.line.size() <= kDigits) {
    ssize_t size = ::read(fd, &next, 1);
    if (size < 0 && errno == EINTR) {
      continue;
    }
    if (size < 0) {
      return FailErrno(errno, "{}", name);
    }
    if (size == 0 || next == '\n') {
      break;
    }
    read.line.push_back(next);
  }
  if (read.line.ends_with('\r')) {
    read.line.pop_back();
  }
  std::size_t size = 0;
  const bool is_key =
      read.line.size() == kDigits &&
      OPENSSL_hexstr2buf_ex(read.bytes.data(), read.bytes.size(), &size,
                            read.line.c_str(), '\0') == 1 &&
      size == kKeySize;
  if (!is_key) {
    return Fail(ErrorCode::kInvalid,
                "no key in {}: expected a line of {} hexadecimal digits", name,
                kDigits);
  }
  return Key::FromBytes(std::as_bytes(std::span(read.bytes)));
}

}  // namespace ssi::proto
