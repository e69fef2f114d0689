# Starling: see README.md. Go and a shell are all that most of these targets need.
GO ?= go

# The commit stands in the programs where git tells which it is.
STAMP := $(shell git status >/dev/null 2>&1 && echo -buildvcs=true || echo -buildvcs=false)

.PHONY: all build install dist module test test-simulation test-processes test-software test-race test-slow test-interop test-reference test-released test-real test-long demo demo-sites cluster-up cluster-demo cluster-down test-docker test-vm bench soak explore faults fuzz docs format lint clean

all: build

# All targets compile alike, so that each finds the packages of the others in the cache, in any checkout. GOGC trades memory
# for time, in the compiler and linker too.
export GOFLAGS += -trimpath
export CGO_ENABLED = 0
build demo demo-sites explore lint test test-simulation test-race: export GOGC ?= 400

# The programs. bin/starling is all of Starling, in one file.
build:
	$(GO) build $(STAMP) -o bin/ ./cmd/starling ./cmd/starling-sim

# The program with its manual, completions and units below PREFIX; nothing of it needs this directory.
# As in the packages, starling is a small client that starts quickly, and starling-node the whole program.
PREFIX ?= /usr/local
install: bin/install/starling
	sh deploy/package/install.sh "$(DESTDIR)" "$(PREFIX)" $<

.PHONY: bin/install/starling
bin/install/starling:
	$(GO) build $(STAMP) -o bin/install/starling-node ./cmd/starling
	$(GO) build $(STAMP) -tags client -ldflags "-s -w" -o bin/install/starling ./cmd/starling
	$(if $(filter linux,$(shell $(GO) env GOOS)),$(GO) build $(STAMP) -o bin/install/ ./cmd/starling-as-user)

# Packages, tarballs and images for others, in dist/.
dist:
	GO="$(GO)" sh deploy/package/dist.sh

# The address at which others find the repository, for `go install` and imports:
#   make module MODULE=git.example.org/srcnet/starling
# PATH= means the same. It hides the search path for commands, so that is read back from make's own environment.
ifeq ($(origin PATH),command line)
MODULE := $(PATH)
override PATH := $(shell /usr/bin/tr '\0' '\n' </proc/$$PPID/environ | /usr/bin/sed -n 's/^PATH=//p')
endif
module:
	GO="$(GO)" sh deploy/package/module.sh "$(MODULE)"

# Many tests wait, for clocks and for other programs: twice as many packages at once as there are
# cores keep those busy, and as many tests in each. `make lint` vets everything, and more than `go test` would.
AT_ONCE = $$((2 * $$(getconf _NPROCESSORS_ONLN)))
GO_TEST = $(GO) test -vet=off -p $(AT_ONCE) -parallel $(AT_ONCE) -timeout 30m $(TESTFLAGS)
# The packages of LAUNCHERS and INTEROP_LAUNCHERS test programs that they start. The race detector would see only their own code,
# and a result that Go has cached in another checkout would be of another program.
SOFTWARE = ./deploy/test/software
LAUNCHERS = ./deploy/test/drills ./deploy/test/program ./deploy/test/typed ./deploy/test/upkeep
PROCESSES = $(LAUNCHERS) ./deploy/test/faults ./node/executor/process ./node/executor/shim/procs
SIMULATION = ./deploy/test/simulation
# SAMPLE=1, as in .ci/run, tries each row of the largest tables in one column only. `make test-long` tries all.
SHORT = $(if $(SAMPLE),-short)
# $(call all_but,PACKAGES,FIRST) lists all other packages, beginning with FIRST.
all_but = $$($(GO) list $(2) ./... | grep -vxF "$$($(GO) list $(1))")
# Property tests draw the same cases each time. `make explore` looks for new ones.
test test-simulation test-processes test-race test-interop: export RAPID_SEED ?= 1

# The tests to run after every change. Go reports packages in the order of the list, so a long one must not come first.
test:
	@$(GO_TEST) $(call all_but,$(PROCESSES) $(SOFTWARE) $(INTEROP) $(SIMULATION))

# Whole federations in virtual time.
test-simulation:
	$(GO_TEST) $(SIMULATION)

# The program in real processes, with signals and full disks.
test-processes:
	$(GO_TEST) -count=1 $(SHORT) -skip '$(INSTALLING)' $(LAUNCHERS)
	$(RACE) $(filter-out $(LAUNCHERS),$(PROCESSES))

# Jobs that install packages. They compute for seconds at the lowest priority, so other tests beside them would starve them.
INSTALLING = ^Test(Promise[0-9]+)?Installing
test-software:
	$(GO_TEST) -count=1 $(SOFTWARE)
	$(GO_TEST) -count=1 -run '$(INSTALLING)' ./deploy/test/typed

# The packages of `make test` that have goroutines or locks, and two random federations, with the race detector. It makes them
# ten times as slow, so they try fewer seeds. A program with the detector would also wait a second at its end.
# The longest begin first, so that none is left alone at the end.
RACE = CGO_ENABLED=1 GORACE="atexit_sleep_ms=0 $(GORACE)" $(GO_TEST) -race -short
LONGEST = ./deploy/test/flock ./node ./node/executor/... ./consensus
PURE = ./accounting/... ./scheduling/... ./federation/digest ./federation/shortlist ./api/ivoa/...
CONCURRENCY = ^\s*go [a-zA-Z]|"sync(/atomic)?"|/errgroup"
SEQUENTIAL = $$($(GO) list -f '{{.ImportPath}} {{.Dir}}' ./... | while read -r name dir; do grep -qE '$(CONCURRENCY)' "$$dir"/*.go || echo $$name; done)
RACED = $(call all_but,$(PURE) $(SEQUENTIAL) $(PROCESSES) $(SOFTWARE) $(INTEROP) $(SIMULATION),$(LONGEST))
# SAMPLE=1 takes only the packages that others build their concurrency on. The random federations race whole nodes.
RACED_SAMPLE = ./consensus ./node/cluster ./node/data/transfer ./node/engine ./node/executor ./node/executor/batch ./node/worker
test-race: export STORM_COUNT ?= 1
test-race:
	$(RACE) $(if $(SAMPLE),$(RACED_SAMPLE),$(RACED))
	$(RACE) -run TestRandomFederations $(SIMULATION)

test-slow: test-simulation test-processes test-software test-race

# What is tested with others' programs: batch systems, containers, workflow engines, notebooks,
# a browser, and the tools that read what sites are given. `.ci/run` installs them. A browser gives
# up what it loads when the machine's networks change, as they do with every container: so those
# tests come first.
BROWSER = ./deploy/test/notebook ./deploy/test/page
INTEROP_LAUNCHERS = ./deploy/test/workflows ./deploy/test/slurm ./deploy/test/python ./deploy/test/machines ./deploy/test/dachs \
	./deploy/test/tutorial ./deploy/test/xrootd ./deploy/test/squid ./deploy/test/proxies ./deploy/kubernetes ./deploy/package ./deploy/prometheus ./deploy/systemd
INTEROP_IN_PROCESS = ./node/executor/docker ./node/executor/slurm/... ./node/executor/kubernetes ./node/executor/skaha \
	./node/executor/shim/join ./federation/mail ./deploy/examples
INTEROP = $(BROWSER) $(INTEROP_LAUNCHERS) $(INTEROP_IN_PROCESS) ./deploy/test/reference
test-interop:
	$(GO_TEST) -count=1 $(BROWSER)
	$(GO_TEST) -count=1 $(INTEROP_LAUNCHERS)
	$(RACE) -short=false $(INTEROP_IN_PROCESS)

# The manual on three sites as they are installed. ROUND_TRIP=300ms puts their nodes far apart, which needs root.
test-reference:
	$(GO_TEST) -count=1 $(SHORT) ./deploy/test/reference $(if $(ROUND_TRIP),-round-trip $(ROUND_TRIP))

# The last release's own tests of the command line and of Python, against today's program.
RELEASES ?= b1f9e99c
OLDER_RELEASES = 6cc69aad 6c0464e4 b27d0271
test-released:
	for release in $(RELEASES); do \
		GO="$(GO)" sh deploy/test/released.sh $$release -parallel $(AT_ONCE) -timeout 30m $(TESTFLAGS) || exit; \
	done

# The programs that users have, from PyPI, conda-forge and Maven Central: pinned versions, or the newest with LATEST=1.
# The tests' nodes run as other users, who must be able to read REAL_CACHE.
REAL_CACHE ?= /var/cache/starling-real
test-real: export REAL_PROGRAMS = $(REAL_CACHE)/$(if $(LATEST),latest,pinned)
test-real:
	LATEST=$(LATEST) sh deploy/test/upstream/install.sh $(REAL_PROGRAMS)
	$(GO) test -vet=off -tags real -count=1 -p 1 -parallel $(AT_ONCE) -timeout 60m -run ^TestReal $(TESTFLAGS) \
		$$(grep -rl --include='*_test.go' '^func TestReal[A-Z]' . | xargs -n 1 dirname | sort -u)

# What is random by design, and so no condition for a change to land: races at a job's stop, which load would hide, ten
# more random federations, and `make faults`. Also what .ci/run has no time for: all that SAMPLE=1 leaves out, the releases
# before the last, the Helm chart, and a site with localUsers. Then `make test-real`, which needs more registries.
test-long:
	$(MAKE) test-race test-processes test-reference
	$(GO_TEST) -count=1 -tags long ./deploy/kubernetes
	$(MAKE) test-released RELEASES="$(OLDER_RELEASES)"
	$(GO_TEST) -count=1 -tags long ./deploy/test/upkeep -run Older
	$(GO_TEST) -count=1 -tags long -v ./deploy/test/slurm -run 'TenThousandFiles|TenGigabytes'
	$(GO_TEST) -count=1 -tags long ./deploy/test/reference -run SiteWithLogins
	$(GO_TEST) -count=1 -tags docker,long ./deploy/test/installation -run SiteWithLogins
	STOP_REPEATS=20 $(GO_TEST) -count=1 -p 1 ./node/executor/... -run 'Promise24|TestSuite/Promise24|TestContainers/all/./Promise24'
	$(GO_TEST) $(SIMULATION) -run TestRandomFederations -seed 3 -runs 10
	$(MAKE) faults
	$(MAKE) test-real

# Three sites, real requests, where they go and why, what came out and what it cost.
# demo-sites starts the same sites without the requests, and leaves them running until Ctrl-C.
# One build, with the same flags for both programs: they share most of their packages.
demo-sites: DEMOFLAGS = -sites
demo demo-sites:
	$(GO) build $(STAMP) -o bin/ ./cmd/starling ./deploy/demo
	bin/demo $(DEMOFLAGS) bin/starling deploy/examples

# Five sites in Docker, with TLS, tokens and networks of their own: see CONTRIBUTING.md. They
# stay until cluster-down, which removes the keys and the data too, unless KEEP=1.
CLUSTER := $(GO) run $(STAMP) ./deploy/cluster/control $(if $(KEEP),-keep)

cluster-up: bin/static/starling
	@$(CLUSTER) up $<

# A story with them, in which a node is killed.
cluster-demo: bin/static/starling
	@$(CLUSTER) demo $<

cluster-down:
	@$(CLUSTER) down bin/static/starling

# The tests of the whole, through sites in containers. Without an engine they fail.
test-docker:
	$(GO) test -tags docker -count=1 -timeout 15m -p 1 $(TESTFLAGS) ./deploy/test/far ./deploy/test/containers ./deploy/test/installation

# Jobs under the systemd units with cgroups v2, in a virtual machine.
test-vm: bin/static/starling
	sh deploy/test/installation/vm.sh $<

# The program as images want it.
.PHONY: bin/static/starling
bin/static/starling:
	$(GO) build $(STAMP) -o $@ ./cmd/starling

# How fast a node is on this machine. WITH=path/to/another/starling measures that one too,
# in turn, and compares them.
bench: build bin/install/starling
	bin/starling-sim bench bin/install/starling $(WITH) $(BENCHFLAGS)

# An hour under load, on one node and on five: does all that is given come back?
DURATION ?= 1h
soak: build
	$(GO) run ./deploy/test/soak -duration $(DURATION) bin/starling

# New seeds for the simulation and all property tests, for DURATION. Failures are kept in bin/explore.
explore:
	@GO="$(GO)" bash deploy/test/explore/explore.sh "$(DURATION)" bin/explore

# A short run of every fuzz target. Counted, not timed: when the time of a run is
# over, `go test` now and then takes its own deadline for a failure.
FUZZTIME ?= 20000x
fuzz:
	@for file in $$(grep -rl --include='*_test.go' '^func Fuzz' . | sort); do \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\).*/\1/p' $$file); do \
			echo "$$(dirname $$file) $$target"; \
			$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 5x "$$(dirname $$file)" || exit 1; \
		done; \
	done

# The pages of the manual that the program generates.
docs: build
	bin/starling manual --markdown docs/reference

# The page's JavaScript is formatted by Debian's jsbeautifier.
SCRIPTS = $(wildcard api/page/static/*.js)
# tsc checks the scripts that begin with @ts-check, which is --checkJs for one file. Every new script must: see api/page/page_test.go.
TYPED_SCRIPTS = $(shell grep -l '^// @ts-check' $(SCRIPTS))
BEAUTIFY = js-beautify-py -s 2 -w 120 -b collapse,preserve-inline -O preserve-newline -n
format:
	gofmt -w $$(git ls-files '*.go')
	$(BEAUTIFY) -r $(SCRIPTS)

# What .ci/run wants to be clean.
lint:
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	if [ -n "$$unformatted" ]; then echo "gofmt would change:"; echo "$$unformatted"; exit 1; fi
	@command -v js-beautify-py >/dev/null || { echo "js-beautify-py is missing: apt-get install jsbeautifier"; exit 1; }
	@for file in $(SCRIPTS); do \
		$(BEAUTIFY) $$file | cmp -s - $$file || { echo "make format would change $$file"; exit 1; }; \
	done
	@command -v tsc >/dev/null || { echo "tsc is missing: apt-get install node-typescript"; exit 1; }
	tsc --allowJs --strict --noEmit --target es2022 --moduleResolution node $(TYPED_SCRIPTS)
	flake8 --max-line-length 140 node/workflow/driver node/workflow/snakemake federation/mail/testdata node/executor/process/testdata node/executor/work node/executor/installer deploy/test/workflows/python deploy/test/portals cmd/starling-sim
	mypy --cache-dir=/dev/null --disable-error-code import --disallow-untyped-defs cmd/starling-sim/internal/bench
	mypy --cache-dir=/dev/null --disable-error-code import --follow-imports=skip --disallow-untyped-defs node/workflow/driver
	mypy --cache-dir=/dev/null --disallow-untyped-defs node/workflow/snakemake
	mypy --cache-dir=/dev/null --disallow-untyped-defs node/executor/work/sitecustomize.py node/executor/installer/script
	flake8 --max-line-length 140 api/python deploy/examples/catalogue
	mypy --cache-dir=/dev/null --strict deploy/examples/catalogue
	mypy --cache-dir=/dev/null --strict --no-warn-unused-ignores --enable-incomplete-feature=Unpack api/python/starling
	$(GO) vet ./...
	$(GO) tool staticcheck -tags docker,long,real ./...

# Five sites in containers that are hurt under load, and what became of the promises.
# FAULTS="kill-leader fill-disk" are those alone; the same SEED draws the same.
# ROUND_TRIP=300ms LOSS=0.0001 puts them on different continents.
SEED ?= 0
faults:
	$(GO) run ./deploy/test/faults -seed $(SEED) -round-trip $(or $(ROUND_TRIP),0) -loss $(or $(LOSS),0) $(FAULTS)

clean:
	rm -rf bin dist
