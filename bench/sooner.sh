# shellcheck shell=bash disable=SC2016,SC2034
# A full Slurm for sooner.py; test/hosts/direct/run-case runs it. Each way of submitting has
# a lane: six nodes of its own, with the same load as the others.
# shellcheck source=test/hosts/direct/slurm/ssibatch-lab
source "${here:?}/slurm/ssibatch-lab"
need_accounting # without it, a job's age gives no priority
read -ra lanes <<<"${LANES:?}"

# partition NAME NODES SETTINGS
partition() {
  local n
  for n in $(seq "$2"); do
    echo "NodeName=$1$n NodeHostname=b Port=$((++port)) CPUs=32 RealMemory=64000"
  done
  echo "PartitionName=$1 Nodes=$1[1-$2] PriorityTier=10 PreemptMode=OFF $3"
}

slurm_conf() {
  local lane port=17000
  printf '%s\n' ClusterName=lab SlurmctldHost=d SlurmUser=root ProctrackType=proctrack/linuxproc \
    TaskPlugin=task/none JobAcctGatherType=jobacct_gather/none MpiDefault=none \
    SelectType=select/cons_tres SelectTypeParameters=CR_CPU SlurmdParameters=config_overrides \
    SchedulerParameters=sched_interval=5,default_queue_depth=1000,bf_interval=5,bf_resolution=5,bf_window=40,bf_continue \
    PriorityType=priority/multifactor PriorityWeightAge=100000 PriorityMaxAge=60 PriorityCalcPeriod=1 \
    AccountingStorageType=accounting_storage/slurmdbd AccountingStorageHost=d AuthInfo=cred_expire=5 \
    PreemptType=preempt/partition_prio PreemptMode=REQUEUE MinJobAge=60 ReturnToService=2 \
    StateSaveLocation=/run/slurm SlurmdSpoolDir=/run/slurm/%n SlurmctldPidFile=/run/slurm.pid \
    SlurmdPidFile=/run/slurm-%n.pid
  partition short 2 Default=YES
  for lane in "${lanes[@]}"; do
    partition "normal-$lane" 6 MaxTime=3
    if [[ $lane == scavenge || $lane == both ]]; then
      partition "owner-$lane" 2 MaxTime=4
      echo "PartitionName=scavenge-$lane Nodes=owner-${lane}[1-2] PriorityTier=1 MaxTime=3"
    fi
  done
}

start_slurmd() {
  [[ $1 != b ]] || hosts on root@b sh -c 'for node in $(grep -oP "^NodeName=\K\S+" /etc/slurm/slurm.conf); do
    mkdir /run/slurm/$node && setsid -f slurmd -D -N $node </dev/null >/run/slurm-$node.log 2>&1; done'
}

before_slurm=start_accounting
slurm_up 32
cp "$here/../../../bench/sooner_users.py" .
on a python3 sooner_users.py "${MINUTES:?}" "${lanes[@]}"
