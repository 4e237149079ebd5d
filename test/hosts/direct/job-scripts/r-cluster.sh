#!/bin/bash
#SBATCH --cpus-per-task 2
# ssirun: --cpus 2
# needs: command -v Rscript
cat >sample.R <<'END'
library(parallel)
cluster <- makeCluster(as.integer(Sys.getenv("SLURM_CPUS_PER_TASK")))
clusterSetRNGStream(cluster, 7)
for (round in 1:3) {
  print(parSapply(cluster, 1:4, function(i) mean(rnorm(1e5))))
  if (round < 3) system(paste("./pause", round))
}
stopCluster(cluster)
END
srun Rscript sample.R >result
