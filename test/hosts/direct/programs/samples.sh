#!/bin/bash
# samples.sh KIND DIRECTORY SECONDS: computes 20 samples, each in that time. Like a careful
# user's script, it skips what is finished, and waits for servers that are away.
#   rows     appends each to one file
#   server   reports each to tracker.py
#   list     notes each in a list that all jobs share
#   steps    submits a further job half way
kind=$1 name=$2 top=$PWD
persist() { until "$@" 2>/dev/null; do sleep 2; done; }
append() { echo "$2" >>"$1"; }
write() { echo "$2" >"$1"; }
ask() {
  { echo "$*" >&3 && read -rt 20 answer <&3; } 3<>"/dev/tcp/d/$(<"$top/port")"
}
is_finished() {
  case $kind in
    server) persist ask has "$name/$1" && [[ $answer == yes ]] ;;
    list) grep -qx "$name/$1" "$top/finished" ;;
    *) false ;;
  esac
}

cd "$name" || exit
for sample in {1..20}; do
  ! is_finished "$sample" || continue
  sleep "$3"
  case $kind in
    server | list) persist write "result.$sample" $((sample * sample)) ;;
    *) persist append rows "$sample" ;;
  esac
  case $kind:$sample in
    server:*) persist ask 'done' "$name/$sample" ;;
    list:*) persist append "$top/finished" "$name/$sample" ;;
    steps:10)
      [[ -e submitted ]] || persist /usr/bin/sbatch -Q -p steps -o /dev/null \
        --wrap 'until echo step >>steps; do sleep 2; done'
      persist write submitted yes
      ;;
  esac
done
