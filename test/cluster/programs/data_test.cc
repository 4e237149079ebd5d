// Runs typical research programs with their data at home and in a shared
// directory.
#include <string>

#include <catch2/catch.hpp>

#include "cluster/programs/words.h"
#include "support/modes.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Kind = Program::Kind;

void CheckWhereverItIs(const Timing& timing, const MakeProgram& make) {
  for (const bool shared : {false, true}) {
    INFO((shared ? "its files are seen by all nodes" : "its files are home's"));
    CheckInAllModes(timing, [&](double scale) {
      Program program = make(scale);
      program.shared = shared;
      return program;
    });
  }
}

constexpr Timing kShort{
    .hop_every = 100ms, .least_hops = 3, .least_seconds = 0.5};

// Each transaction makes, writes and removes the journal.
TEST_CASE("sqlite3 with a journal", "[sample]") {
  constexpr Timing kShortest{
      .hop_every = 100ms, .least_hops = 3, .least_seconds = 0.05, .scale = 0.2};
  CheckWhereverItIs(kShortest, [](double scale) {
    return Program{
        .name = "sqlite3",
        .setup =
            "{ echo 'create table t(a integer primary key, b text);'; "
            "awk 'BEGIN {for (i = 0; i < " +
            Count(scale, 300) +
            "; i++) print \"begin; insert into t(b) select hex(zeroblob(\" "
            "i * 7 % 900 \")); update t set b = b || \" i \" where a % 5 = "
            "\" i % 5 \";\", (i % 4 == 0 ? \"rollback;\" : \"commit;\")}'; "
            "echo 'select count(*), sum(length(b)), max(b) from t; "
            "pragma integrity_check;'; } >sql",
        .command = {"sqlite3", "data.db"},
        .in = "sql",
        .kind = Kind::kCalls};
  });
}

TEST_CASE("samtools sorts, indexes and queries") {
  CheckWhereverItIs({}, [](double scale) {
    return Program{
        .name = "samtools",
        .setup =
            "awk 'BEGIN {srand(3); print \"@SQ\\tSN:one\\tLN:90000000\"; for "
            "(i "
            "= 0; i < " +
            Count(scale, 400000) +
            "; i++) {s = \"\"; for (j = 0; j < 36; j++) s = s substr(\"ACGT\", "
            "1 + int(rand() * 4), 1); print \"r\" i \"\\t0\\tone\\t\" 1 + "
            "int(rand() * 89000000) \"\\t60\\t36M\\t*\\t0\\t0\\t\" s "
            "\"\\t*\"}}' "
            ">reads.sam",
        .command = {"samtools", "sort", "--no-PG", "-m", "20M", "-o",
                    "sorted.bam", "reads.sam"},
        .drain =
            "cat; samtools index sorted.bam; samtools view sorted.bam "
            "one:40000000-40100000"};
  });
}

TEST_CASE("ffmpeg decodes and encodes") {
  CheckWhereverItIs({.least_hops = 3, .least_seconds = 2}, [](double scale) {
    return Program{
        .name = "ffmpeg",
        .setup =
            "ffmpeg -v error -f lavfi -i testsrc=size=320x240:rate=25 -t " +
            Count(scale, 60) +
            " -c:v mpeg4 -threads 1 -flags +bitexact -fflags +bitexact in.avi",
        .command = {"ffmpeg", "-v", "error", "-nostdin", "-threads", "1", "-i",
                    "in.avi", "-c:v", "mpeg2video", "-flags", "+bitexact",
                    "-fflags", "+bitexact", "-threads", "1", "out.mpg"}};
  });
}

// R's libraries can be large enough for pre-copy, during which it computes at
// home. The run must be long in comparison.
TEST_CASE("R reads a large table") {
  CheckWhereverItIs({.least_seconds = 15}, [](double scale) {
    return Program{
        .name = "R",
        .setup = Words(scale, 60000),
        .command = {"Rscript", "--vanilla", "-e",
                    "t <- read.table('words'); s <- aggregate(nchar(V3) ~ "
                    "substr(V1, 1, 1), t, sum); print(s); "
                    "write.csv(t[order(t$V2), ][1:100, ], 'first.csv')"}};
  });
}

// The compiler itself: gcc starts it, and it would begin at home.
TEST_CASE("cc1 compiles") {
  CheckWhereverItIs(kShort, [](double scale) {
    return Program{
        .name = "cc1",
        .setup =
            "awk 'BEGIN {print \"#include <stdio.h>\"; for (i = 0; i < " +
            Count(scale, 1500) +
            "; i++) print \"int f\" i \"(int x) {return x * \" i \" + (x >> "
            "\" i % 9 \");}\"}' >many.c",
        .command = {"/usr/lib/gcc/x86_64-linux-gnu/12/cc1", "-quiet",
                    "-imultiarch", "x86_64-linux-gnu", "-O2", "-o", "many.s",
                    "many.c"}};
  });
}

}  // namespace
}  // namespace ssi::test
