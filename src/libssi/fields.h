/* Minimal protobuf encoder and decoder for a few fields of
   src/proto/control.proto. Used instead of libprotobuf by code that must stay
   small: libssi and ssirun. Valid as C and C++. */
#ifndef SSI_LIBSSI_FIELDS_H_
#define SSI_LIBSSI_FIELDS_H_

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The C++ style checks do not apply to C, and glibc has no memcpy_s. */
/* NOLINTBEGIN(*-identifier-naming, *-member-init, *UnsafeBufferHandling) */

enum { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };

struct text {
  const unsigned char* data;
  size_t size;
};

/* Output buffer. `overflow` stays set once a write does not fit. */
struct writer {
  unsigned char data[1024];
  size_t size;
  bool overflow;
};

static inline void put(struct writer* to, const void* data, size_t size) {
  if (to->overflow || size > sizeof to->data - to->size) {
    to->overflow = true;
    return;
  }
  if (size > 0) {
    memcpy(to->data + to->size, data, size);
    to->size += size;
  }
}

static inline void put_varint(struct writer* to, uint64_t value) {
  do {
    unsigned char byte = (unsigned char)(value & 0x7f);
    value >>= 7;
    byte = (unsigned char)(byte | (value != 0 ? 0x80 : 0));
    put(to, &byte, 1);
  } while (value != 0);
}

static inline void put_number(struct writer* to, unsigned field,
                              uint64_t value) {
  put_varint(to, field << 3 | kVarint);
  put_varint(to, value);
}

static inline void put_bytes(struct writer* to, unsigned field,
                             const void* data, size_t size) {
  put_varint(to, field << 3 | kBytes);
  put_varint(to, size);
  put(to, data, size);
}

static inline void put_message(struct writer* to, unsigned field,
                               const struct writer* message) {
  to->overflow = to->overflow || message->overflow;
  put_bytes(to, field, message->data, message->size);
}

struct field {
  unsigned number;
  uint64_t value;    /* kVarint, kFixed64 */
  struct text bytes; /* kBytes */
};

static inline bool take_varint(struct text* from, uint64_t* value) {
  *value = 0;
  for (unsigned shift = 0; shift < 64 && from->size > 0; shift += 7) {
    unsigned char byte = *from->data++;
    --from->size;
    *value |= (uint64_t)(byte & 0x7f) << shift;
    if ((byte & 0x80) == 0) {
      return true;
    }
  }
  return false;
}

/* Reads the next field. Returns false at the end or on malformed input. */
static inline bool take_field(struct text* from, struct field* field) {
  uint64_t tag = 0;
  uint64_t size = 0;
  memset(field, 0, sizeof *field);
  if (!take_varint(from, &tag)) {
    return false;
  }
  field->number = (unsigned)(tag >> 3);
  switch (tag & 7) {
    case kVarint:
      return take_varint(from, &field->value);
    case kFixed64:
      size = 8;
      break;
    case kFixed32:
      size = 4;
      break;
    case kBytes:
      if (!take_varint(from, &size)) {
        return false;
      }
      break;
    default:
      return false;
  }
  if (size > from->size) {
    return false;
  }
  field->bytes.data = from->data;
  field->bytes.size = (size_t)size;
  if ((tag & 7) == kFixed64) {
    memcpy(&field->value, from->data, sizeof field->value);
  }
  from->data += size;
  from->size -= (size_t)size;
  return true;
}

/* Returns the first field with `number`, or a zeroed field if there is none. */
static inline struct field find(struct text message, unsigned number) {
  struct field field;
  while (take_field(&message, &field)) {
    if (field.number == number) {
      return field;
    }
  }
  memset(&field, 0, sizeof field);
  return field;
}

/* NOLINTEND(*-identifier-naming, *-member-init, *UnsafeBufferHandling) */

#endif /* SSI_LIBSSI_FIELDS_H_ */
