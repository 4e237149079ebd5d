// Checks the documentation against the source tree.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <vector>

#include <catch2/catch.hpp>

#include "unit/house/semantics.h"

namespace ssi::test {
namespace {

namespace fs = std::filesystem;

std::string TextOf(const fs::path& path) {
  std::ifstream file(path);
  REQUIRE(file);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::vector<fs::path> Documents() {
  fs::path root = SSI_SOURCE_DIR;
  std::vector<fs::path> documents = {
      root / "README.md", root / "CONTRIBUTING.md", root / "bench/README.md"};
  for (const auto& entry : fs::recursive_directory_iterator(root / "docs")) {
    if (entry.path().extension() == ".md") {
      documents.push_back(entry.path());
    }
  }
  return documents;
}

TEST_CASE("docs/reference/system-calls.md is made from the call table",
          "[house]") {
  std::string text =
      TextOf(fs::path(SSI_SOURCE_DIR) / "docs/reference/system-calls.md");
  // Otherwise: cmake --build build/dev --target semantics.
  CHECK(text == WithTable(text));
}

bool HasSection(const fs::path& document, const std::string& anchor) {
  std::ifstream file(document);
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with('#')) {
      continue;
    }
    line = std::regex_replace(line, std::regex(R"(^#+ |[^\w -])"), "");
    std::ranges::transform(line, line.begin(), [](unsigned char c) {
      return static_cast<char>(c == ' ' ? '-' : std::tolower(c));
    });
    if (anchor == "#" + line) {
      return true;
    }
  }
  return false;
}

TEST_CASE("links in the documents lead to files and sections", "[house]") {
  const std::regex link(R"(\]\(([^)#]*)(#[^)]*)?\))");
  int links = 0;
  for (const auto& document : Documents()) {
    std::string text = TextOf(document);
    for (std::sregex_iterator at(text.begin(), text.end(), link), end;
         at != end; ++at) {
      std::string target = (*at)[1];
      if (target.find("://") != std::string::npos) {
        continue;
      }
      ++links;
      const fs::path path =
          target.empty() ? document : document.parent_path() / target;
      INFO(document << " links to " << target << (*at)[2]);
      CHECK(fs::exists(path));
      CHECK((!(*at)[2].matched || HasSection(path, (*at)[2])));
    }
  }
  CHECK(links > 10);  // it found them
}

TEST_CASE("source files that documents name exist", "[house]") {
  const std::regex name(
      R"(`((?:src|test|bin|bench|scripts|man|docs)/[A-Za-z0-9_./-]+)`)");
  int names = 0;
  for (const auto& document : Documents()) {
    std::string text = TextOf(document);
    for (std::sregex_iterator at(text.begin(), text.end(), name), end;
         at != end; ++at) {
      fs::path path = fs::path(SSI_SOURCE_DIR) / (*at)[1].str();
      ++names;
      INFO(document << " names " << path);
      CHECK(fs::exists(path));
    }
  }
  CHECK(names > 10);
}

}  // namespace
}  // namespace ssi::test
