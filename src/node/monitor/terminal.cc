#include "node/monitor/terminal.h"

#include <locale.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

// Otherwise ncurses defines move, erase and others as macros.
#define NCURSES_NOMACROS  // NOLINT: the library's name
#include <curses.h>

#include "base/paths.h"

namespace ssi::monitor {

namespace {

constexpr short kOwnColor = -1;  // the terminal's default color

void DefineStyles() {
  if (::has_colors() && ::start_color() == OK) {
    ::use_default_colors();
    ::init_pair(static_cast<short>(Style::kGood), COLOR_GREEN, kOwnColor);
    ::init_pair(static_cast<short>(Style::kBusy), COLOR_YELLOW, kOwnColor);
    ::init_pair(static_cast<short>(Style::kBad), COLOR_RED, kOwnColor);
  }
}

attr_t AttributesOf(Style style) {
  switch (style) {
    case Style::kHeading:
      return A_REVERSE;
    case Style::kChosen:
      return A_REVERSE | A_BOLD;
    case Style::kDim:
      return A_DIM;
    case Style::kBad:
      return A_BOLD;
    default:
      return A_NORMAL;
  }
}

short ColorsOf(Style style) {
  bool colored =
      style == Style::kGood || style == Style::kBusy || style == Style::kBad;
  return colored && ::has_colors() ? static_cast<short>(style)
                                   : static_cast<short>(0);
}

std::optional<Key> KeyOf(int code) {
  using Kind = Key::Kind;
  constexpr int kEscape = 27;
  constexpr int kDelete = 127;
  switch (code) {
    case KEY_UP:
      return Key{Kind::kUp};
    case KEY_DOWN:
      return Key{Kind::kDown};
    case KEY_PPAGE:
      return Key{Kind::kPageUp};
    case KEY_NPAGE:
      return Key{Kind::kPageDown};
    case KEY_HOME:
      return Key{Kind::kFirst};
    case KEY_END:
      return Key{Kind::kLast};
    case KEY_ENTER:
    case '\r':
    case '\n':
      return Key{Kind::kEnter};
    case kEscape:
      return Key{Kind::kEscape};
    case KEY_BACKSPACE:
    case kDelete:
    case '\b':
      return Key{Kind::kErase};
    case '\t':
      return Key{Kind::kTab};
    case KEY_MOUSE: {
      MEVENT event{};
      const bool pressed = ::getmouse(&event) == OK &&
                           (event.bstate & BUTTON1_PRESSED) != 0 &&
                           event.y >= 0;
      return pressed ? std::optional(Key{Kind::kClick, 0,
                                         static_cast<std::size_t>(event.y)})
                     : std::nullopt;
    }
    default:
      break;
  }
  if (code >= ' ' && code < kDelete) {
    return Key{Kind::kCharacter, static_cast<char>(code)};
  }
  return std::nullopt;
}

}  // namespace

Result<std::unique_ptr<Terminal>> Terminal::Open() {
  if (::isatty(0) != 1 || ::isatty(1) != 1) {
    return Fail(ErrorCode::kUnsupported,
                "standard input and output must be a terminal; use --once to "
                "print a snapshot");
  }
  (void)::setlocale(LC_ALL, "");
  // Search the bundled terminfo after the system's, which may be missing. The
  // empty list element stands for the system directory.
  (void)::setenv("TERMINFO_DIRS",
                 (":" + ProgramDirectory() + "/../share/ssi/terminfo").c_str(),
                 0);
  const char* type = ::getenv("TERM");
  // initscr would exit on failure.
  if (::newterm(nullptr, stdout, stdin) == nullptr) {
    return Fail(ErrorCode::kUnsupported,
                "unknown terminal type TERM={}; try TERM=vt100, or --once",
                type == nullptr ? "" : type);
  }
  std::unique_ptr<Terminal> terminal(new Terminal);
  ::cbreak();
  ::noecho();
  ::nonl();
  ::keypad(stdscr, true);
  ::nodelay(stdscr, true);
  ::mousemask(BUTTON1_PRESSED, nullptr);
  ::mouseinterval(0);            // do not wait for a double click
  constexpr int kEscapeMs = 25;  // timeout within an escape sequence
  ::set_escdelay(kEscapeMs);
  (void)::curs_set(0);
  DefineStyles();
  return terminal;
}

Terminal::~Terminal() {
  ::endwin();
}

std::size_t Terminal::width() const {
  return static_cast<std::size_t>(::getmaxx(stdscr));
}

std::size_t Terminal::height() const {
  return static_cast<std::size_t>(::getmaxy(stdscr));
}

void Terminal::UpdateSize() {
  winsize size{};
  if (::ioctl(1, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 &&
      size.ws_col > 0) {
    ::resizeterm(size.ws_row, size.ws_col);
    Redraw();
  }
}

void Terminal::Draw(const std::vector<Line>& lines) {
  ::werase(stdscr);
  int row = 0;
  for (const auto& line : lines) {
    ::wmove(stdscr, row++, 0);
    for (const auto& piece : line) {
      ::wattr_set(stdscr, AttributesOf(piece.style), ColorsOf(piece.style),
                  nullptr);
      ::waddnstr(stdscr, piece.text.data(),
                 static_cast<int>(piece.text.size()));
    }
  }
  ::wattr_set(stdscr, A_NORMAL, 0, nullptr);
  ::wrefresh(stdscr);
}

void Terminal::Redraw() {
  ::clearok(stdscr, true);
}

std::optional<Key> Terminal::NextKey() {
  for (int code = ::wgetch(stdscr); code != ERR; code = ::wgetch(stdscr)) {
    if (auto key = KeyOf(code)) {
      return key;
    }
  }
  return std::nullopt;
}

}  // namespace ssi::monitor
