# Usage: gates.R NAME; see the file `story`.
name <- commandArgs(TRUE)[1]
gates <- Sys.getenv("GATES")
scratch <- tempfile()
set.seed(1)
for (gate in 1:4) {
  write(sample(1000, 1), scratch, append = TRUE)
  total <- sum(scan(scratch, quiet = TRUE))
  write(total, "")
  write(total, paste0(name, ".rows"), append = TRUE)
  write(Sys.info()[["nodename"]], file.path(gates, paste0(name, ".", gate)))
  while (gate < 4 && !file.exists(file.path(gates, paste0(gate, ".go")))) Sys.sleep(0.1)
}
