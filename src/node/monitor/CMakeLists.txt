# ALONE confines the ncurses macros to the one file that includes them.
ssi_library(monitor COLD
  SOURCES feed.cc model.cc monitor.cc screen.cc tables.cc terminal.cc text.cc
  ALONE terminal.cc
  DEPS ssi::base ssi::proto ${ncursesw_LINK_LIBRARIES})
