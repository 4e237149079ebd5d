#!/bin/bash
#SBATCH -n 1
# needs: command -v rsync
set -e
copy() {
  cp -a /srv/project "cp.$1"
  rsync -a /srv/project/ "rsync.$1"
  touch "own.$1" && chgrp project "own.$1"
}
spill=$(mktemp -p /srv/project)
exec 3<>"$spill"
rm "$spill"
echo kept >&3
for n in 1 2; do
  copy "$n"
  ./pause "$n"
done
cat /dev/fd/3
getfacl -R cp.? rsync.? own.? >result
