# shellcheck shell=bash
# The manual's recipes give the native results.

# Runs the command in the manual that starts with this word.
follow_manual() {
  local recipe
  recipe=$(grep -m1 "^    \\$ $1 " "$TESTS/../../../docs/slurm/direct-tasks.md")
  bash -c "${recipe#*\$ }"
}

sample_xargs() {
  up
  for i in {10..21}; do seq "$i" >"$i.fastq"; done
  cat ./*.fastq >native
  exits 0 follow_manual ls
  zcat ./*.fastq.gz | cmp - native
  same "$(<err)" ""
  left_nothing
}

sample_make() {
  up
  mkdir sub
  cat >Makefile <<'END'
all: $(shell echo 1.n 2.n) below
	cat *.n sub/*.n \
	  >result
%.n:
	seq $* >$@; uname -n >$*.node
below:
	cd sub && $(MAKE) -f ../Makefile 3.n a.held b.held
%.held:
	cd ..; hold $*
END
  cp -r . ../native
  touch ../native/go
  make -sC ../native
  follow_manual make >out 2>err &
  await_starts 2 # so the sub-make has the job server
  touch go
  ends 0 $!
  cmp result ../native/result
  same "$(cat ./*.node sub/*.node | grep -cx 'n[23]')" 3
  same "$(<err)" ""
}

long_make_within_a_script() {
  up
  echo 'hold $1; make $1.node' >build
  printf '%s\n' 'all: a b c d' 'a b c d: ; sh build $@' '%.node: ; uname -n >$@' >Makefile
  follow_manual make >out 2>err &
  await_starts 4
  touch go
  ends 0 $!
  same "$(joined ./*.node)" "$(joined ./*.runs)"
  echo 'all: ; exit 3' >Makefile
  exits 2 follow_manual make
  has err 'Error 3'
}

long_snakemake() {
  up
  export XDG_CACHE_HOME=$HOME/.cache
  cat >Snakefile <<'END'
rule merge:
    input: expand("parts/{n}", n=[3, 5])
    output: "result"
    shell: "sort {input} >{output}"
rule part:
    output: "parts/{n}"
    threads: 2
    shell: "seq {threads} {wildcards.n} >{output}; echo $(uname -n) ${{SSI_CPUS-}} >{output}.node"
END
  cp -r . ../native
  exits 0 env -C ../native snakemake -j2
  CI=true exits 0 follow_manual snakemake # polls every second
  cmp result ../native/result
  same "$(cat parts/*.node | grep -cx 'n[23] 2')" 2
  lacks err '^ssirun:'
}
