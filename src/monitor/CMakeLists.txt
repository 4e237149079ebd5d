# The macros of ncurses keep to the one file that includes it.
ssi_library(monitor COLD
  SOURCES feed.cc model.cc monitor.cc screen.cc tables.cc terminal.cc text.cc
  ALONE terminal.cc
  DEPS ssi::base ssi::proto ${ncursesw_LINK_LIBRARIES})
