#include "node/up/passwords.h"

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

Question PasswordOf(pid_t ssh, const std::string& host) {
  return {ssh, host, "me@" + host + "'s password: "};
}

// What ssh gets, or "? " and what the user is asked.
std::string Shown(const Passwords::Step& step) {
  return step.answer.value_or("? " + step.prompt);
}

constexpr const char* kForAll = "? Password for b, c (empty to ask per host): ";

TEST_CASE("one password goes to the hosts that its prompt names", "[up]") {
  Passwords passwords;
  passwords.Expect({"b", "c"});
  CHECK(Shown(passwords.Asked(PasswordOf(1, "b"))) == kForAll);
  CHECK(Shown(passwords.Typed(PasswordOf(1, "b"), "mine")) == "mine");
  CHECK(Shown(passwords.Asked({2, "c", "(me@c) Password: "})) == "mine");
  // Not to others, nor to a jump host, nor as a code.
  CHECK_FALSE(passwords.Asked(PasswordOf(3, "d")).answer);
  CHECK_FALSE(passwords.Asked({4, "", "me@b's password: "}).answer);
  CHECK_FALSE(passwords.Asked({2, "c", "(me@c) Verification code: "}).answer);

  // The next logins of the command.
  passwords.Expect({"b", "e"});
  CHECK(Shown(passwords.Asked(PasswordOf(5, "b"))) == "mine");
  CHECK_FALSE(passwords.Asked(PasswordOf(6, "e")).answer);
}

TEST_CASE("a password that is refused is asked for again", "[up]") {
  Passwords passwords;
  passwords.Expect({"b", "c"});
  (void)passwords.Asked(PasswordOf(1, "b"));
  (void)passwords.Typed(PasswordOf(1, "b"), "typo");
  CHECK_THAT(Shown(passwords.Asked(PasswordOf(1, "b"))),
             Catch::StartsWith("? That was refused. Password for b, c"));
  (void)passwords.Typed(PasswordOf(1, "b"), "mine");
  CHECK(Shown(passwords.Asked(PasswordOf(2, "c"))) == "mine");
  CHECK(Shown(passwords.Asked(PasswordOf(2, "c"))) == "? me@c's password: ");
  (void)passwords.Typed(PasswordOf(2, "c"), "other");
  CHECK(Shown(passwords.Asked(PasswordOf(3, "b"))) == "mine");
  CHECK(Shown(passwords.Asked(PasswordOf(4, "c"))) == "other");
}

TEST_CASE("per-host passwords are asked for separately", "[up]") {
  Passwords passwords;
  passwords.Expect({"b", "c"});
  CHECK(Shown(passwords.Asked(PasswordOf(1, "b"))) == kForAll);
  CHECK(Shown(passwords.Typed(PasswordOf(1, "b"), "")) ==
        "? me@b's password: ");
  CHECK(Shown(passwords.Typed(PasswordOf(1, "b"), "mine")) == "mine");
  CHECK(Shown(passwords.Asked(PasswordOf(2, "c"))) == "? me@c's password: ");
}

TEST_CASE("a passphrase and a jump host are asked for once, a code always",
          "[up]") {
  Passwords passwords;
  const std::string of_key = "Enter passphrase for key '/home/me/key': ";
  for (const Question& question : {Question{1, "b", of_key},
                                   {2, "", "me@gate's password: "},
                                   {1, "b", "(me@b) Verification code: "}}) {
    CHECK(Shown(passwords.Asked(question)) == "? " + question.prompt);
    (void)passwords.Typed(question, "typed");
  }
  CHECK(Shown(passwords.Asked({3, "c", of_key})) == "typed");
  CHECK(Shown(passwords.Asked({4, "", "me@gate's password: "})) == "typed");
  CHECK_FALSE(passwords.Asked({5, "b", "(me@b) Verification code: "}).answer);
  CHECK_FALSE(passwords.Asked({3, "c", "(me@c) " + of_key}).answer);
}

}  // namespace
}  // namespace ssi::up
