# Bootstraps a regression on parts of a file, with forked workers. See ../real-jobs.
set.seed(1)
input <- file("../input", "r")
result <- file("result", "w")
for (step in 1:4) {
  x <- as.numeric(readLines(input, 10000))
  samples <- replicate(10, x + rnorm(length(x), sd = 1000), simplify = FALSE)
  slopes <- unlist(parallel::mclapply(samples, function(y) coef(lm(y ~ x))[2], mc.cores = 2))
  writeLines(format(slopes, digits = 12), result)
  flush(result)
  cat(Sys.info()[["user"]], mean(slopes), "\n")
  dir.create(paste0("../at", step), showWarnings = FALSE)
  while (!file.exists(paste0("../go", step))) Sys.sleep(0.02)
}
close(result)
