# shellcheck shell=bash disable=SC2016
# Apptainer within tasks that have checkpoints.
# shellcheck source=test/cluster/direct/cases/allocations.sh
source "$TESTS/cases/allocations.sh"
"$TESTS/../../hosts/direct/savable/make-image" box.sif /bin/{bash,sleep,uname,cat,env,ln}
export APPTAINER_BIND=$TOP/shared APPTAINERENV_APPEND_PATH=$TOP/shared/bin APPTAINER_SILENT=1

long_same_as_the_real_one() {
  up
  cat >job.sh <<'END'
A=1 apptainer exec --env B=2 box.sif env | grep -vE '^(SSI_|TMPDIR)' | sort
echo input | singularity exec -e --pwd /etc box.sif sh -c 'pwd; cat - /proc/self/comm; exit 3'; echo $?
apptainer run box.sif -c 'print(7)'
apptainer exec box.sif missing; echo $?
apptainer exec missing.sif cat; echo $?
apptainer exec --containall box.sif sh -c 'echo contained'
apptainer --version
END
  direct --near n2 bash job.sh >native 2>err
  exits 0 direct --near n2 --checkpoint saved bash job.sh
  diff native out
  has err 'cannot be saved while.*--containall'
  same "$(grep -c 'cannot be saved while' err)" 2
}

long_module_and_notice_to_every_process() {
  up_home
  allocate
  cat >job.sh <<END
export PATH=$(dirname "$(command -v apptainer)"):/usr/bin
apptainer exec box.sif bash -c 'hold a; hold b; boxpython -c "import csv; print(1)"' | apptainer exec box.sif cat
apptainer run box.sif -c 'print(2)'
END
  start -v --checkpoint saved bash job.sh
  await_starts 1
  ssictl checkpoint "$JOB" >/dev/null
  preempt_and_finish
  same "$(joined out), $(starts)" "1 2, 2"
  has err 'saved on'
  lacks err 'interrupted|cannot'
}

long_rollback_through_binds() {
  up
  mkdir data "$HOME/__pycache__"
  ln -s /data/rows data/link
  start --checkpoint saved apptainer exec --home "$HOME" -B data:/data --pwd /data box.sif bash -c '
    echo 1 >rows; (cd ~/__pycache__; hold a)
    echo 2 >>/data/rows; echo 3 >>link; echo 4 >>../../data/rows; ln rows new; echo 5 >>/tmp/own
    (cd ~/__pycache__; hold b); cat /tmp/own >>/dev/stdout'
  eventually test -s "$HOME/__pycache__/a.runs"
  ssictl checkpoint "$JOB" >/dev/null
  touch "$HOME/__pycache__/a.go"
  eventually test -s "$HOME/__pycache__/b.runs"
  mv box.sif away.sif
  pgrep squashfuse | grep -xFf <(tree_of "$(ssid_of "$(<"$HOME/__pycache__/b.runs")")") | xargs kill -KILL
  eventually grep 'box.sif, in which it runs, is gone' err
  mv away.sif box.sif
  touch "$HOME/__pycache__/go"
  ends 0
  same "$(joined data/rows out), $(wc -l <"$HOME/__pycache__/a.runs")" "1 2 3 4 5, 1"
  lacks err '^ln'
}
