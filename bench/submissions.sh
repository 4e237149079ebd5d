# shellcheck shell=bash disable=SC2016
# Prints the figures for submissions.py. test/hosts/direct/run-case runs it.
# shellcheck source=test/hosts/direct/slurm/lab
source "${here:?}/slurm/lab"
slurm_up 2
admin scontrol update PartitionName=short State=DOWN
printf '%s\n' '#!/bin/sh' '#SBATCH -t 5 -o /dev/null' true >job.sh

figure() { echo "figure $*"; }

# daemon_ms PATTERN: the CPU time of these processes on the login node and the controller.
daemon_ms() {
  { pids_on a -x "$1" || true; pids_on d -x "$1" || true; } |
    python3 -c 'import sys, time
print(sum(time.clock_gettime_ns(~int(pid) << 3 | 2) for pid in sys.stdin) // 10**6)'
}

# cost_ms DAEMONS COMMAND: the mean CPU time of 100 runs. The daemons get a second to catch up.
cost_ms() {
  local before own
  before=$(daemon_ms "$1")
  own=$(on a "TIMEFORMAT=%U+%S; time for _ in {1..100}; do $2 &>/dev/null || exit; done" 2>&1)
  sleep 1
  python3 -c "print((1000 * ($own) + $(daemon_ms "$1") - $before) / 100)"
}

figure sbatch "$(cost_ms 'slurmctld|munged' 'sbatch job.sh')"
admin scancel -u user
on a ssibatch -Q -a 1-10 job.sh
figure processes_of_one "$(pids_on a -c '^ssi')"
figure status_of_ten "$(cost_ms 'ssid|ssictl' 'ssictl status')"
array=$(on a ssibatch --parsable -a 1-100000 job.sh)
await_slowly 'on a ssictl status | grep -A1 "100000 waiting"'
figure status "$(cost_ms 'ssid|ssictl' 'ssictl status')"
on a ssictl cancel "$array"
figure memory "$(awk '/^VmHWM/ {print $2 / 1024}' "/proc/$(pids_on a -ox ssictl)/status")"
figure ssibatch "$(cost_ms 'ssid|ssictl' 'ssibatch job.sh')"
on a 'for _ in {1..900}; do ssibatch -Q job.sh || exit; done'
figure processes "$(pids_on a -c '^ssi')"
