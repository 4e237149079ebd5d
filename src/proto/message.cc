#include "proto/message.h"

#include <memory>

#include <google/protobuf/message.h>

#include "base/utf8.h"
#include "proto/protobuf_versions.h"

namespace ssi::proto {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

void RepairText(Message& message, const FieldDescriptor* field) {
  const auto& access = *message.GetReflection();
  if (!field->is_repeated()) {
    access.SetString(&message, field,
                     ValidUtf8(access.GetString(message, field)));
    return;
  }
  for (int i = 0; i < access.FieldSize(message, field); ++i) {
    access.SetRepeatedString(
        &message, field, i,
        ValidUtf8(access.GetRepeatedString(message, field, i)));
  }
}

void RepairTexts(Message& top) {
  for (std::vector<Message*> left = {&top}; !left.empty();) {
    Message& message = *left.back();
    left.pop_back();
    const auto& access = *message.GetReflection();
    std::vector<const FieldDescriptor*> fields;
    access.ListFields(message, &fields);
    for (const FieldDescriptor* field : fields) {
      if (field->type() == FieldDescriptor::TYPE_STRING) {
        RepairText(message, field);
      } else if (field->message_type() != nullptr && !field->is_repeated()) {
        left.push_back(access.MutableMessage(&message, field));
      } else if (field->message_type() != nullptr) {
        for (int i = 0; i < access.FieldSize(message, field); ++i) {
          left.push_back(access.MutableRepeatedMessage(&message, field, i));
        }
      }
    }
  }
}

}  // namespace

// The first use of reflection takes milliseconds, so a trial parse comes first.
std::string Serialize(const google::protobuf::MessageLite& message) {
  const LogSilencer quiet;
  std::string bytes = message.SerializeAsString();
  const std::unique_ptr<google::protobuf::MessageLite> copy(message.New());
  auto* repaired = dynamic_cast<Message*>(copy.get());
  if (repaired == nullptr || copy->ParseFromString(bytes)) {
    return bytes;
  }
  copy->Clear();
  copy->CheckTypeAndMergeFrom(message);
  RepairTexts(*repaired);
  return repaired->SerializeAsString();
}

Result<std::vector<std::byte>> EncodeMessage(
    const google::protobuf::MessageLite& message, std::size_t limit) {
  std::size_t size = message.ByteSizeLong();
  if (size > limit) {
    return Fail(ErrorCode::kInvalid, "{} of {} bytes, over the limit of {}",
                message.GetTypeName(), size, limit);
  }
  const std::string encoded = Serialize(message);
  const auto bytes = std::as_bytes(std::span(encoded));
  return std::vector(bytes.begin(), bytes.end());
}

Status DecodeMessage(std::span<const std::byte> bytes,
                     google::protobuf::MessageLite& message,
                     std::size_t limit) {
  message.Clear();
  if (bytes.size() > limit) {
    return Fail(ErrorCode::kProtocol, "{} of {} bytes, over the limit of {}",
                message.GetTypeName(), bytes.size(), limit);
  }
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    message.Clear();
    return Fail(ErrorCode::kProtocol, "malformed {}", message.GetTypeName());
  }
  return {};
}

}  // namespace ssi::proto
