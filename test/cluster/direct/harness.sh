# shellcheck shell=bash
# shellcheck disable=SC2120 # the cases pass the arguments
# What the cases share. Any command that fails ends its case. Workers have their
# own host name and /tmp, which shows where a task ran.
set -eE
TESTS=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
TOP=$(mktemp -d /tmp/direct-XXXXXX)
mkdir -p "$TOP"/{private,shared/{bin,home,work}}
cp "$TESTS/hold" "$TOP/shared/bin"
export XDG_CACHE_HOME=${XDG_CACHE_HOME:-$HOME/.cache}
export HOME=$TOP/shared/home SSI_RUNTIME_DIR=$TOP/run PATH=$TOP/shared/bin:$PATH
unset TMPDIR XDG_STATE_HOME MAKEFLAGS MAKELEVEL OMP_NUM_THREADS SSI_CONTROL
cd "$TOP/shared/work" || exit
exec {REPORT}>&2

clean_up() {
  local status=$? job
  set +e
  trap - ERR
  ((status == 0)) || tail -v -c 900 out err 2>&1 | cat -v >&"$REPORT"
  for job in $(jobs -p); do
    kill -KILL "$job"
  done 2>/dev/null
  rm "$TOP/shared/bin/hold"
  ssictl local down >/dev/null 2>&1
  rm -rf "$TOP"
}

fail() {
  echo "lines ${BASH_LINENO[*]}: $*" >&"$REPORT"
  exit 1
}

trap clean_up EXIT
trap '((BASH_SUBSHELL > 0)) || fail "status $? of $BASH_COMMAND"' ERR
trap 'fail "timed out in $BASH_COMMAND"' TERM

# Starts home and the workers n2 and n3, which have two CPUs and 1 GB each.
up() {
  local cpus
  cpus=$(python3 -Sc 'import os; print(*[*os.sched_getaffinity(0), 999][:2], sep=",")')
  ssictl local up -n 3 --no-balance --grace "${GRACE:-30}" --memory 1G --shared "$TOP/shared" \
    --shared "$(dirname "$(command -v ssictl)")" "--ssid-option=--cpus=${CPUS:-$cpus}" >"$TOP/nodes"
}

ssid_of() { awk -v node="$1" '$1 == node { print $4 }' "$TOP/nodes"; }
ssictl_on() { SSI_CONTROL=$SSI_RUNTIME_DIR/local/$1/control ssictl "${@:2}" >/dev/null; }
other_than() { tr 23 32 <<<"$1"; }

tree_of() {
  local child
  echo "$1"
  for child in $(pgrep -P "$1"); do
    tree_of "$child"
  done
}

# Kills all processes of a node, none of which notices the end of another.
crash() {
  local pids
  mapfile -t pids < <(tree_of "$(ssid_of "$1")")
  kill -STOP "${pids[@]}" 2>/dev/null || true
  kill -KILL "${pids[@]}" 2>/dev/null || true
}

lines() { printf '%s\n' "$@" >tasks; }
direct() { ssirun --direct "$@"; }

# exits STATUS COMMAND...; its output goes to the files out and err.
exits() {
  local status=0
  "${@:2}" >out 2>err || status=$?
  same "status $status" "status $1"
}

# Starts a job as an interactive shell does, and sets JOB.
spawn() {
  set -m
  env --default-signal "$@" <&0 &
  JOB=$!
  set +m
}

start() { spawn ssirun --direct "$@" >out 2>err; }
is_gone() { ! kill -0 "$1" 2>/dev/null; }

# ends STATUS [PID]
ends() {
  local status=0
  eventually is_gone "${2:-$JOB}"
  wait "${2:-$JOB}" || status=$?
  same "status $status" "status $1"
} 2>/dev/null

kill_ssirun() {
  kill -KILL "$JOB"
  ends 137
} 2>/dev/null

eventually() {
  local deadline=$((SECONDS + ${SSI_DIRECT_TIMEOUT:-30}))
  until "$@" >"$TOP/seen" 2>&1; do
    ((SECONDS < deadline)) || fail "timed out waiting for $*: $(<"$TOP/seen")"
    sleep 0.03
  done
}

same() { [[ $1 == "$2" ]] || fail "got '$1', expected '$2'"; }
has() { grep -aqE -- "$2" "$1" || fail "$1 lacks '$2'"; }
lacks() { ! grep -aE -- "$2" "$1" || fail "$1 has '$2'"; }
joined() { cat "$@" | paste -sd ' '; }
sorted() { sort "$@" | joined; }

# prints PATTERN COMMAND...
prints() {
  local text
  text=$("${@:2}" 2>&1) || true
  grep -aqE -- "$1" <<<"$text" || ! echo "$text"
}

# These observe the program `hold`.
starts() { cat ./*.runs 2>/dev/null | wc -l; }
await_starts() { eventually prints "^$1\$" starts; }
holders() { pgrep "$@" -f "^/bin/bash $TOP/shared/bin/hold"; }
await_no_holder() { eventually prints '^0$' holders -c; }
is_held_on() { grep -qxFf <(holders) <(tree_of "$(ssid_of "$1")"); }

number_of() { ssictl ps | awk -v command="$1" '$0 ~ command { print $1 }'; }
left_nothing() { same "$(find "$TOP/shared" -name '*ssi-tasks-*')" ""; }
