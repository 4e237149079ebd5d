// Checks the documentation against the source tree.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <regex>
#include <sstream>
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
      root / "README.md", root / "CONTRIBUTING.md", root / "bench/README.md",
      root / "bench/results.md"};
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

// The pages that an index lists, under one heading or under all.
std::vector<fs::path> ListedIn(const char* index,
                               const std::string& heading = "") {
  const fs::path path = fs::path(SSI_SOURCE_DIR) / index;
  const std::regex item(R"(^- \[[^\]]*\]\(([^)#]*)\))");
  std::vector<fs::path> pages;
  std::istringstream text(TextOf(path));
  bool is_wanted = heading.empty();
  for (std::string line; std::getline(text, line);) {
    if (line.starts_with("## ") && !heading.empty()) {
      is_wanted = line.substr(3) == heading;
    }
    if (std::smatch found; is_wanted && std::regex_search(line, found, item)) {
      pages.push_back((path.parent_path() / found.str(1)).lexically_normal());
    }
  }
  REQUIRE(!pages.empty());
  return pages;
}

// Counts as `wc -w` does.
std::ptrdiff_t WordsIn(const std::vector<fs::path>& pages) {
  std::ptrdiff_t words = 0;
  for (const fs::path& page : pages) {
    std::istringstream text(TextOf(page));
    words += std::distance(std::istream_iterator<std::string>(text), {});
  }
  return words;
}

TEST_CASE("each page is listed for users or for developers", "[house]") {
  std::vector<fs::path> listed = ListedIn("docs/README.md");
  listed.append_range(ListedIn("docs/internals/README.md"));
  for (const auto& entry :
       fs::recursive_directory_iterator(fs::path(SSI_SOURCE_DIR) / "docs")) {
    const fs::path page = entry.path().lexically_normal();
    if (page.extension() == ".md" && page.filename() != "README.md") {
      INFO(page);
      CHECK(std::ranges::count(listed, page) == 1);
    }
  }
}

TEST_CASE("the pages for ssibatch are short, and do without ssirun",
          "[house]") {
  const auto pages = ListedIn("docs/README.md", "Long Slurm jobs");
  CHECK(WordsIn(pages) <= 5'000);
  for (const fs::path& page : pages) {
    for (const char* term : {"ssirun", "worker pool", "pool of workers",
                             "home node", "task file"}) {
      INFO(page << " mentions " << term);
      CHECK(!TextOf(page).contains(term));
    }
  }
}

TEST_CASE("all users' pages together are short", "[house]") {
  const fs::path root = SSI_SOURCE_DIR;
  std::vector<fs::path> pages = ListedIn("docs/README.md");
  pages.insert(pages.end(), {root / "README.md", root / "docs/README.md"});
  CHECK(WordsIn(pages) <= 25'000);
}

}  // namespace
}  // namespace ssi::test
