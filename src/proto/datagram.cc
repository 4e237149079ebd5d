#include "proto/datagram.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <memory>
#include <optional>

#include <openssl/err.h>
#include <openssl/evp.h>

#include "base/check.h"
#include "proto/version.h"

namespace ssi::proto {

namespace {

constexpr std::array<unsigned char, 4> kDatagramMagic = {0xf5, 's', 's', 'd'};
constexpr std::size_t kTagSize = 16;
constexpr std::size_t kNonceSize = 12;
// The clocks of two machines drift apart by less than one part in this many.
constexpr std::int64_t kDriftPart = 1000;

struct DatagramHeader {
  std::array<unsigned char, 4> magic;
  std::uint16_t version;
  std::uint16_t zero;
  std::uint64_t sender;
  std::uint64_t incarnation;
  std::array<std::byte, 8> salt;
  std::uint64_t counter;
  std::int64_t sent;
};
static_assert(sizeof(DatagramHeader) == kDatagramHeader);
static_assert(std::endian::native == std::endian::little);

Key BaseKey(const Key& cluster_key) {
  return cluster_key.Derive("datagrams");
}

Key StreamKey(const Key& base, std::uint64_t sender, std::uint64_t incarnation,
              const std::array<std::byte, 8>& salt) {
  std::array<char, 24> name{};
  std::memcpy(name.data(), &sender, 8);
  std::memcpy(name.data() + 8, &incarnation, 8);
  std::memcpy(name.data() + 16, salt.data(), 8);
  return base.Derive({name.data(), name.size()});
}

// Encrypts or decrypts one message with AES-256-GCM. For decryption, `tag` is
// the received tag, and false means that authentication failed.
bool Crypt(bool seal, const Key& key, const DatagramHeader& header,
           std::span<const std::byte> in, std::byte* out, std::byte* tag) {
  using Context =
      std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;
  Context context(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  SSI_CHECK(context != nullptr, "no memory for a cipher");
  auto bytes = [](const void* at) {
    return static_cast<const unsigned char*>(at);
  };
  std::array<unsigned char, kNonceSize> nonce{};
  std::memcpy(nonce.data(), &header.counter, 8);
  std::memcpy(nonce.data() + 8, &header.sent, 4);
  int size = 0;
  auto* to = reinterpret_cast<unsigned char*>(out);
  bool done = EVP_CipherInit_ex(context.get(), EVP_aes_256_gcm(), nullptr,
                                bytes(key.bytes().data()), nonce.data(),
                                seal ? 1 : 0) == 1 &&
              (seal || EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG,
                                           kTagSize, tag) == 1) &&
              EVP_CipherUpdate(context.get(), nullptr, &size, bytes(&header),
                               sizeof header) == 1 &&
              EVP_CipherUpdate(context.get(), to, &size, bytes(in.data()),
                               static_cast<int>(in.size())) == 1 &&
              EVP_CipherFinal_ex(context.get(), to + size, &size) == 1 &&
              (!seal || EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG,
                                            kTagSize, tag) == 1);
  ERR_clear_error();
  return done;
}

}  // namespace

DatagramSealer::DatagramSealer(const Key& cluster_key, std::uint64_t sender,
                               std::uint64_t incarnation)
    : sender_(sender),
      incarnation_(incarnation),
      salt_([] {
        std::uint64_t random = RandomId();
        return std::bit_cast<std::array<std::byte, 8>>(random);
      }()),
      key_(StreamKey(BaseKey(cluster_key), sender, incarnation, salt_)) {}

std::vector<std::byte> DatagramSealer::Seal(std::span<const std::byte> message,
                                            Nanos now) {
  SSI_CHECK(message.size() <= kMaxDatagramMessage, "a datagram of {} bytes",
            message.size());
  DatagramHeader header{kDatagramMagic, kVersion, 0,          sender_,
                        incarnation_,   salt_,    ++counter_, now.count()};
  std::vector<std::byte> datagram(kDatagramHeader + message.size() + kTagSize);
  std::memcpy(datagram.data(), &header, sizeof header);
  std::byte* text = datagram.data() + kDatagramHeader;
  bool sealed = Crypt(true, key_, header, message, text, text + message.size());
  SSI_CHECK(sealed, "OpenSSL has no AES-256-GCM");
  return datagram;
}

DatagramOpener::DatagramOpener(const Key& cluster_key, Nanos silence)
    : key_(BaseKey(cluster_key)), silence_(silence) {}

std::expected<DatagramOpener::Opened, DatagramFault> DatagramOpener::Open(
    std::span<const std::byte> datagram, Nanos now) {
  DatagramHeader header{};
  if (datagram.size() < kDatagramHeader + kTagSize) {
    return std::unexpected(DatagramFault::kForeign);
  }
  std::memcpy(&header, datagram.data(), sizeof header);
  if (header.magic != kDatagramMagic || header.zero != 0) {
    return std::unexpected(DatagramFault::kForeign);
  }
  if (header.version != kVersion) {
    return std::unexpected(DatagramFault::kProtocol);
  }
  auto known = streams_.find(header.sender);
  Stream* stream = known == streams_.end() ? nullptr : &known->second;
  bool same = stream != nullptr && stream->salt == header.salt &&
              stream->incarnation == header.incarnation;
  std::optional<Key> new_key;
  if (!same) {
    new_key = StreamKey(key_, header.sender, header.incarnation, header.salt);
  }
  auto sealed = datagram.subspan(kDatagramHeader);
  auto text = sealed.first(sealed.size() - kTagSize);
  std::array<std::byte, kTagSize> tag{};
  std::ranges::copy(sealed.last(kTagSize), tag.begin());
  Opened opened{header.sender, header.incarnation, {}, {}};
  opened.message.resize(text.size());
  if (!Crypt(false, same ? stream->key : *new_key, header, text,
             opened.message.data(), tag.data())) {
    return std::unexpected(DatagramFault::kForged);
  }
  // A cluster node created this datagram, but another sender may have relayed
  // or replayed it.
  if (!same) {
    if (stream != nullptr && header.incarnation <= stream->incarnation &&
        now - stream->at < silence_) {
      return std::unexpected(DatagramFault::kOld);
    }
    Stream next(*std::move(new_key));
    next.incarnation = header.incarnation;
    next.salt = header.salt;
    next.fastest = now - Nanos(header.sent);
    next.at = now;
    stream = &streams_.insert_or_assign(header.sender, std::move(next))
                  .first->second;
  }
  if (!stream->IsNew(header.counter)) {
    return std::unexpected(DatagramFault::kReplayed);
  }
  stream->Note(header.counter);
  opened.delay = stream->DelayOf(Nanos(header.sent), now);
  return opened;
}

bool DatagramOpener::Stream::IsNew(std::uint64_t counter) const {
  return counter > newest ||
         (newest - counter < kWindow && !seen[newest - counter]);
}

void DatagramOpener::Stream::Note(std::uint64_t counter) {
  if (counter > newest) {
    seen <<= std::min<std::uint64_t>(counter - newest, kWindow);
    newest = counter;
  }
  seen.set(newest - counter);
}

Nanos DatagramOpener::Stream::DelayOf(Nanos sent, Nanos now) {
  Nanos took = now - sent;
  fastest = std::min(took, fastest + (now - at) / kDriftPart);
  at = now;
  return took - fastest;
}

}  // namespace ssi::proto
