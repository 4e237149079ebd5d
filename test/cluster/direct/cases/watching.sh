# shellcheck shell=bash
# What users see of direct tasks, and when they are told of them.

page_data() {
  python3 - "$(ssictl web 2>/dev/null)" <<'END'
import json, sys, urllib.request as web
address, secret = sys.argv[1].split("#")
def ask(path, secret, body=None):
    request = web.Request(address + path, body, {"Authorization": "Bearer " + secret})
    return json.load(web.build_opener(web.ProxyHandler({})).open(request))
print(json.dumps(ask("api/picture", ask("api/session", secret, b"")["secret"])))
END
}

sample_lists_and_kill() {
  up
  lines 'hold a' $'hold b \xff' 'hold c' 'hold d'
  start --near n2 -q tasks
  await_starts 2
  local task
  task=$(number_of 'hold a')
  prints "^$task .*n2 +direct .*hold a" ssictl ps
  same "$(ssictl ps --all | grep -c hold)" 2
  ssictl ps --json | python3 -m json.tool >/dev/null
  eventually prints 'free CPU' ssictl jobs
  same "$(ssictl where "$task")" n2
  same "$(direct --near n3 ssictl where)" n3
  prints 'started on n2' ssictl why "$task"
  prints 'not moved.*--checkpoint' ssictl migrate "$task" n3
  prints "$task .*n2 .*direct.*hold a" ssimon --once
  prints "\"pid\": $task, \"command\": \"hold a\"" page_data
  prints 'ssi_direct_tasks.*running.* 2' ssictl metrics
  ssictl kill "$task"
  await_starts 3
  eventually grep 'signal 15: hold a' err
  ssictl kill "$JOB"
  ends 143
  same "$(starts) $(holders)" "3 "
}

long_tasks_of_a_killed_ssirun() {
  up
  start hold a
  await_starts 1
  kill_ssirun
  eventually prints 'hold a' ssictl ps --all
}

# Each batch has an equal share of the answer.
long_tasks_beyond_the_size_limit() {
  CPUS=0-199 up
  seq -f 'echo >>all.runs; exec sleep 100 # %0200g' 400 >tasks
  start -q tasks
  local batch=$JOB
  await_starts 400
  same "$(ssictl ps | grep -c all.runs)" 400
  for i in {1..40}; do
    start true "$i"
  done
  eventually prints 'and [0-9]+ more tasks' ssictl ps
  kill -TERM "$batch"
  ends 143 "$batch"
  wait
}

# Repeats a line under plain -q for twice as long as a suggestion takes.
count_suggestions() {
  ssictl local up --cpus "$(awk '/^Cpus_allowed_list/ { print $2 }' /proc/self/status)" \
    --shared "$TOP/shared" >/dev/null
  yes "$1" | head -20000 >tasks
  exits 124 timeout 14 ssirun -q tasks
  same "$(grep -c 'with --direct' err)" "$2"
}

long_suggestion_for_imports() { count_suggestions 'python3 -c "import asyncio, unittest"' 1; }
long_suggestion_for_pipelines() { count_suggestions 'seq 100000 | gzip | cksum' 1; }

long_no_suggestion_for_sleeping_lines() {
  # Somebody else keeps home busy.
  spawn taskset -c "$(awk '/^Cpus_allowed_list/ { print $2 + 0 }' /proc/self/status)" yes >/dev/null
  count_suggestions 'sleep 1' 0
  kill "$JOB"
}

long_no_suggestion_without_shared_files() {
  cd "$TOP/private" || exit
  count_suggestions 'seq 100000 | gzip | cksum' 0
}
