#include "process/libc_symbols.h"

#include <elf.h>
#include <sys/mman.h>

#include <algorithm>
#include <map>
#include <span>
#include <string>

namespace ssi {
namespace {

// Bounds the walk through tables that a program has overwritten.
constexpr std::uint64_t kMaxTableEntries = 256;

template <typename T>
Result<T> ReadEntry(const MemoryFile& memory, std::uint64_t table,
                    std::uint64_t index = 0) {
  T entry{};
  SSI_TRY(memory.Read(RemoteAddr{table + index * sizeof entry},
                      std::as_writable_bytes(std::span(&entry, 1))));
  return entry;
}

// The entries of the dynamic section, as addresses.
using DynamicTables = std::map<std::int64_t, std::uint64_t>;

Result<DynamicTables> ReadDynamicSection(const MemoryFile& memory,
                                         std::uint64_t base) {
  SSI_ASSIGN(const auto header, ReadEntry<Elf64_Ehdr>(memory, base));
  DynamicTables tables;
  for (std::uint64_t i = 0; i < header.e_phnum; ++i) {
    SSI_ASSIGN(const auto segment,
               ReadEntry<Elf64_Phdr>(memory, base + header.e_phoff, i));
    const std::uint64_t count =
        segment.p_type == PT_DYNAMIC ? segment.p_memsz / sizeof(Elf64_Dyn) : 0;
    for (std::uint64_t j = 0; j < std::min(count, kMaxTableEntries); ++j) {
      SSI_ASSIGN(const auto entry,
                 ReadEntry<Elf64_Dyn>(memory, base + segment.p_vaddr, j));
      // glibc relocates them in place.
      const std::uint64_t value = entry.d_un.d_ptr;
      tables[entry.d_tag] = value < base ? base + value : value;
    }
  }
  return tables;
}

std::uint32_t GnuHash(std::string_view name) {
  std::uint32_t hash = 5381;
  for (const char letter : name) {
    hash = hash * 33 + static_cast<unsigned char>(letter);
  }
  return hash;
}

struct GnuHashHeader {
  std::uint32_t buckets, first_symbol, bloom_words, bloom_shift;
};

Result<LibcFunction> LookUpFunction(const MemoryFile& memory,
                                    std::uint64_t base, std::string_view name) {
  SSI_ASSIGN(DynamicTables tables, ReadDynamicSection(memory, base));
  if (!tables.contains(DT_GNU_HASH)) {
    return LibcFunction();
  }
  SSI_ASSIGN(const auto header,
             ReadEntry<GnuHashHeader>(memory, tables[DT_GNU_HASH]));
  const std::uint64_t buckets = tables[DT_GNU_HASH] + sizeof header +
                                header.bloom_words * sizeof(std::uint64_t);
  SSI_ASSIGN(
      const std::uint64_t first,
      ReadEntry<std::uint32_t>(memory, buckets,
                               GnuHash(name) % std::max(header.buckets, 1U)));
  for (std::uint64_t i = first; first != 0 && i < first + kMaxTableEntries;
       ++i) {
    SSI_ASSIGN(const auto symbol,
               ReadEntry<Elf64_Sym>(memory, tables[DT_SYMTAB], i));
    std::string found(name.size() + 1, '\0');
    SSI_TRY(memory.Read(RemoteAddr{tables[DT_STRTAB] + symbol.st_name},
                        std::as_writable_bytes(std::span(found))));
    if (found.starts_with(name) && found.back() == '\0' &&
        ELF64_ST_TYPE(symbol.st_info) == STT_FUNC) {
      return LibcFunction{base + symbol.st_value, symbol.st_size};
    }
    // The chains follow the buckets, and an odd value ends one.
    SSI_ASSIGN(const auto chain,
               ReadEntry<std::uint32_t>(
                   memory, buckets, header.buckets + i - header.first_symbol));
    if (chain % 2 != 0) {
      break;
    }
  }
  return LibcFunction();
}

}  // namespace

bool IsLibc(const MappedFile& file) {
  return !file.in_maps.shared &&
         (file.path.contains("/libc.so") || file.path.contains("/libc-2"));
}

const Vma* FindLibcCode(const ProcessImage& image) {
  for (const ImageArea& area : image.areas) {
    const auto file =
        std::ranges::find(image.files, area.file, &MappedFile::id);
    if (area.vma.prot == (PROT_READ | PROT_EXEC) && file != image.files.end() &&
        IsLibc(*file)) {
      return &area.vma;
    }
  }
  return nullptr;
}

Result<LibcFunction> FindLibcFunction(const MemoryFile& memory,
                                      const ProcessImage& image,
                                      std::string_view name) {
  const Vma* code = FindLibcCode(image);
  return code != nullptr
             ? LookUpFunction(memory, code->start - code->offset, name)
             : LibcFunction();
}

}  // namespace ssi
