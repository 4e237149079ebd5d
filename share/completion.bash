# Bash completion for ssid, ssirun, ssibatch, ssictl and ssimon. Options and subcommands
# are parsed from --help, so they match the installed release.

# Prints the options of the command "$@".
_ssi_options() {
  "$@" --help 2>/dev/null |
    sed -nE 's/^  ((-.), |    )(--[a-z-]+).*/\2 \3/p'
}

# Succeeds if option $1 of the command in the other arguments takes a value,
# which --help shows as an upper-case word after it.
_ssi_takes_value() {
  local option=$1
  shift
  "$@" --help 2>/dev/null |
    grep -qE -- "^  ((-., |    )$option|$option, [^ ]+) [A-Z]"
}

_ssi_subcommands() {
  "$@" --help 2>/dev/null |
    awk '/^  [a-z]/ {print $1}'
}

_ssi_nodes() { ssictl nodes 2>/dev/null | awk 'NR > 1 {print $1}'; }
_ssi_processes() {
  ssictl ps 2>/dev/null | awk '$1 ~ /^[0-9]+$/ {print $1}'
}

# Completes the value of option $1 from the prefix $2.
_ssi_value() {
  case $1 in
    -r | --on | -j | --near) mapfile -t COMPREPLY < <(compgen -W "$(_ssi_nodes)" -- "$2") ;;
    --owner) mapfile -t COMPREPLY < <(compgen -W 'leave freeze share' -- "$2") ;;
    *) mapfile -t COMPREPLY < <(compgen -f -- "$2") ;;
  esac
}

_ssirun() {
  local word=${COMP_WORDS[COMP_CWORD]} at=1 before
  # The arguments before CMD belong to ssirun.
  while ((at < COMP_CWORD)) && [[ ${COMP_WORDS[at]} == -* ]]; do
    before=${COMP_WORDS[at]}
    at=$((at + 1))
    if [[ $before == -- ]]; then
      break
    elif _ssi_takes_value "$before" ssirun; then
      if ((at == COMP_CWORD)); then
        _ssi_value "$before" "$word"
        return
      fi
      at=$((at + 1))
    fi
  done
  if ((at < COMP_CWORD)); then
    if declare -F _command_offset >/dev/null; then
      _command_offset "$at"
    else
      mapfile -t COMPREPLY < <(compgen -f -- "$word")
    fi
  elif [[ $word == -* ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$(_ssi_options ssirun)" -- "$word")
  else
    mapfile -t COMPREPLY < <(compgen -c -f -- "$word")
  fi
}

_ssictl() {
  local word=${COMP_WORDS[COMP_CWORD]} words=(ssictl) part choice=
  for part in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $part == -* ]] || words+=("$part")
  done
  if [[ $word == -* ]]; then
    [[ ${words[1]-} == workers ]] || words=("${words[@]:0:2}")
    choice=$(_ssi_options "${words[@]:0:3}")
  elif [[ ${COMP_WORDS[COMP_CWORD - 1]} == --near ]]; then
    choice=$(_ssi_nodes)
  else
    case ${#words[@]},${words[1]-} in
      1,) choice=$(_ssi_subcommands ssictl) ;;
      2,local | 2,workers) choice=$(_ssi_subcommands "${words[@]}") ;;
      2,migrate | 2,home | 2,lock | 2,unlock | 2,where | 2,why | 2,kill | \
        2,checkpoint)
        choice=$(_ssi_processes) ;;
      *,cancel | *,wait | *,retry | *,update | 2,logs | 2,tasks)
        choice=$(ssictl tasks --limit 200 2>/dev/null | awk '$1 ~ /^[0-9]/ {print $1}') ;;
      3,migrate) choice=$(_ssi_nodes) ;;
    esac
  fi
  mapfile -t COMPREPLY < <(compgen -W "$choice" -- "$word")
}

# Completes ssid and ssimon.
_ssi_plain() {
  local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
  if [[ $before == -* ]] && _ssi_takes_value "$before" "$1"; then
    _ssi_value "$before" "$word"
  else
    mapfile -t COMPREPLY < <(compgen -W "$(_ssi_options "$1")" -- "$word")
  fi
}

_ssibatch() {
  if [[ ${COMP_WORDS[COMP_CWORD]} == -* ]]; then
    _ssi_plain ssibatch
  else
    _ssi_value '' "${COMP_WORDS[COMP_CWORD]}"
  fi
}

complete -o filenames -F _ssibatch ssibatch
complete -o filenames -F _ssirun ssirun
complete -F _ssictl ssictl
complete -o filenames -F _ssi_plain ssid ssimon
