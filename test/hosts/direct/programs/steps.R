# steps.R NUMBER PAUSE: like steps.py, with its state in a closed temporary file.
arguments <- as.numeric(commandArgs(TRUE))
set.seed(arguments[1])
scratch <- tempfile()
for (step in 1:20) {
  write(sample(1000, 1), scratch, append = TRUE)
  total <- sum(scan(scratch, quiet = TRUE))
  write(total, paste0(arguments[1], ".result"), append = TRUE)
  writeLines(paste(arguments[1], total))
  Sys.sleep(arguments[2])
}
