# shellcheck shell=bash disable=SC2016
# Prints the figures for submissions.py. test/hosts/direct/run-case runs it.
# shellcheck source=test/hosts/direct/slurm/ssibatch-lab
source "${here:?}/slurm/ssibatch-lab"
slurm_up 50 AuthInfo=cred_expire=10 'PartitionName=closed State=DOWN'
script short.sh 'sleep 10'
script minute.sh 'sleep 60'

figure() { echo "figure $*"; }

# seconds_for COMMAND...: from the submission until Slurm has no job left.
seconds_for() {
  local began=$EPOCHREALTIME
  as_user "$@" >/dev/null
  await '[[ -z $(admin squeue -h) ]]'
  python3 -c "print($EPOCHREALTIME - $began)"
}

# The CPU time of slurmd's descendants that have ended.
cpu_on_nodes() {
  local host
  for host in b c; do cat "/proc/$(hosts pid $host)/stat"; done |
    awk -v hertz="$(getconf CLK_TCK)" '{ ticks += $(NF - 36) + $(NF - 35) } END { print ticks / hertz }'
}

as_user ssibatch -Q -W --wrap true # copies the programs
for command in sbatch ssibatch; do
  figure "one_$command" "$(seconds_for $command -t 1 short.sh)"
  before=$(cpu_on_nodes)
  figure "array_$command" "$(seconds_for $command -t 5 -a 1-100 minute.sh)"
  figure "cpu_$command" "$(python3 -c "print(($(cpu_on_nodes) - $before) / 100)")"
done
for command in sbatch ssibatch; do
  own=$(on a "TIMEFORMAT=%U+%S; time for _ in {1..100}; do $command -Q -p closed short.sh || exit; done" 2>&1)
  figure "submit_$command" "$(python3 -c "print(10 * ($own))")"
done
for length in 100 1000; do
  own=$(on a "TIMEFORMAT=%U+%S; id=\$(sbatch --parsable -p closed short.sh)
    time for _ in {1..$length}; do id=\$(ssibatch --parsable -p closed -d afterok:\$id short.sh) || exit; done" 2>&1)
  figure "chain_$length" "$(python3 -c "print(1000 * ($own) / $length)")"
done
figure processes "$(pids_on a -c '^ssi' || true)"

array=$(submit -Q -p closed -a 1-1000000 short.sh)
for command in tasks 'tasks --json' cancel; do
  figure "memory_${command##*[ -]}" "$(as_user "python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024)' ssictl $command $array")"
done

# The node stays silent for a minute before Slurm gives it up, so the lease has run out.
script ticks.sh 'while date +%s.%N >>ticks; do sleep .1; done'
id=$(submit -t 20 ticks.sh)
await_slowly '[[ -s ticks ]] && as_user ssictl checkpoint "$id"'
node=$(field_of "$id" BatchHost)
hosts kill "${node:0:1}"
sleep 60
lost_at=$EPOCHSECONDS
admin scontrol update "NodeName=$node" State=DOWN Reason=off
await '[[ $(tail -n 1 ticks) > $lost_at ]]'
# Slurm rounds the start down to a second.
figure resume "$(awk -v lost_at="$lost_at" -v start="$(date -d "$(field_of "$id" StartTime)" +%s)" \
  '$1 > lost_at { print $1 - start; exit }' ticks)"
