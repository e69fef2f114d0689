# Starling: see README.md. Go and a shell are all that most of these targets need.
GO ?= go

# The commit stands in the programs where git tells which it is.
STAMP := $(shell git status >/dev/null 2>&1 && echo -buildvcs=true || echo -buildvcs=false)

.PHONY: all build install dist module gate verify test-long test-real test-vm demo demo-sites cluster-up cluster-demo cluster-down bench soak explore faults fuzz docs format clean

all: build

# All targets compile alike, so that each finds the packages of the others in the cache, in any checkout. Only a debugger
# reads DWARF, and builds for itself. GOGC trades memory for time, in the compiler and linker too.
export GOFLAGS += -trimpath -gcflags=all=-dwarf=false -ldflags=-w
export CGO_ENABLED = 0
build demo demo-sites explore lint test test-simulation test-random test-race: export GOGC ?= 400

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

# The checks have two halves, whose stages are targets. The gate decides whether a change lands: .ci/run makes it. `make verify`
# has what is slow or random. Both go on after a failure. deploy/test/stages tests that no test is left out.
GATE = demo build test lint test-simulation test-processes test-python test-docker
VERIFY = test-browser test-interop test-reference test-installers test-old-python test-random test-race
.PHONY: $(GATE) $(VERIFY)
STAGES = deploy/test/stages

gate:
	@$(STAGES)/install.sh gate
	@$(STAGES)/with-engine.sh $(STAGES)/run.sh $(GATE)

verify:
	@$(STAGES)/install.sh all
	@$(STAGES)/with-engine.sh $(STAGES)/run.sh --record bin/verify $(VERIFY)

# Many tests wait, for clocks and for other programs: twice as many packages at once as there are
# cores keep those busy, and as many tests in each. `make lint` vets everything, and more than `go test` would.
AT_ONCE := $(shell echo $$((2 * $$(getconf _NPROCESSORS_ONLN))))
GO_TEST = $(GO) test -vet=off -p $(AT_ONCE) -parallel $(AT_ONCE) -timeout 30m $(TESTFLAGS)
# A program with the race detector would wait a second at its end.
RACE = CGO_ENABLED=1 GORACE="atexit_sleep_ms=0 $(GORACE)" $(GO_TEST) -race
# Property tests draw the same cases each time. `make explore` looks for new ones.
$(GATE) $(VERIFY): export RAPID_SEED ?= 1

# The packages of LAUNCHERS and INTEROP_LAUNCHERS test programs that they start. The race detector would see only their own code,
# and a result that Go has cached in another checkout would be of another program.
LAUNCHERS = ./deploy/test/upkeep ./deploy/test/program ./deploy/test/typed ./deploy/test/drills
PROCESSES = $(LAUNCHERS) ./deploy/test/faults ./node/executor/process ./node/executor/shim/procs
SIMULATION = ./deploy/test/simulation
WHOLE_NODES = $(SIMULATION) ./deploy/test/flock ./node
PYTHON = ./deploy/test/python ./deploy/test/software
BROWSER = ./deploy/test/notebook ./deploy/test/page
INTEROP_LAUNCHERS = ./deploy/test/workflows ./deploy/test/slurm ./deploy/test/machines ./deploy/test/dachs ./deploy/test/tutorial \
	./deploy/test/xrootd ./deploy/test/squid ./deploy/test/proxies ./deploy/kubernetes ./deploy/package ./deploy/prometheus ./deploy/systemd
INTEROP_IN_PROCESS = ./node/executor/docker ./node/executor/slurm/... ./node/executor/kubernetes ./node/executor/skaha \
	./node/executor/shim/join ./federation/mail ./deploy/examples
INTEROP = $(PYTHON) $(BROWSER) $(INTEROP_LAUNCHERS) $(INTEROP_IN_PROCESS) ./deploy/test/reference
# $(call all_but,PACKAGES,FIRST) lists all other packages that have tests, beginning with FIRST.
tested = $(shell $(GO) list -e -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(1))
all_but = $(filter-out $(call tested,$(1)),$(call tested,$(2) ./...))

# The tests to run after every change. Go reports packages in the order of the list, so a long one must not come first.
test:
	@$(GO_TEST) $(call all_but,$(PROCESSES) $(WHOLE_NODES) $(INTEROP))

# Whole nodes and federations in virtual time: the named scenarios, and those whose users and faults are random.
test-simulation:
	$(GO_TEST) -skip '^TestRandom' $(WHOLE_NODES)

test-random:
	$(GO_TEST) -run '^TestRandom' $(WHOLE_NODES)

# The program in real processes, with signals and full disks, and beside the last release.
test-processes:
	$(GO_TEST) -count=1 -skip '$(INSTALLING)' $(PROCESSES)

# The Python package, and the installer of jobs' requirements: with the newest Python, the oldest that we serve, and Debian's.
# A job that installs computes for seconds at the lowest priority, so other tests beside it would starve it.
INSTALLING = ^Test(Promise[0-9]+)?Installing
define test_with_python
	TEST_PYTHON=$(1) $(GO_TEST) -count=1 $(PYTHON)
	TEST_PYTHON=$(1) $(GO_TEST) -count=1 -run '$(INSTALLING)' ./deploy/test/typed
endef

test-python:
	sh deploy/test/upstream/install.sh $(REAL_PROGRAMS) python315
	$(call test_with_python,$(REAL_PROGRAMS)/python315)

test-old-python:
	sh deploy/test/upstream/install.sh $(REAL_PROGRAMS) python39
	$(call test_with_python,$(REAL_PROGRAMS)/python39)
	$(call test_with_python,/usr)

# The five sites of `make cluster-up`, and the packages of `make dist` on fresh machines. Without a Docker engine they fail.
DOCKER_TEST = $(GO) test -vet=off -tags docker -count=1 -timeout 15m -p 1 $(TESTFLAGS)
test-docker:
	$(DOCKER_TEST) ./deploy/test/containers

test-installers:
	$(DOCKER_TEST) ./deploy/test/far ./deploy/test/installation

# The packages that have goroutines or locks, and two random federations, with the race detector. It makes them ten times as
# slow, so properties and storms try fewer seeds. The longest begin first, so that none is left alone at the end.
LONGEST = ./deploy/test/flock ./node ./node/executor/... ./consensus
PURE = ./accounting/... ./scheduling/... ./federation/digest ./federation/shortlist ./api/ivoa/...
CONCURRENCY = ^\s*go [a-zA-Z]|"sync(/atomic)?"|/errgroup"
SEQUENTIAL = $(shell $(GO) list -e -f '{{.ImportPath}} {{.Dir}}' ./... | while read -r name dir; do grep -qE '$(CONCURRENCY)' "$$dir"/*.go || echo $$name; done)
test-race: export STORM_COUNT ?= 1
test-race:
	$(RACE) -short $(call all_but,$(PURE) $(SEQUENTIAL) $(LAUNCHERS) $(SIMULATION) $(INTEROP),$(LONGEST))
	$(RACE) -short -run TestRandomFederations $(SIMULATION)

# A browser gives up what it loads when the machine's networks change, as they do with every container. So nothing runs beside it.
test-browser:
	$(GO_TEST) -count=1 $(BROWSER)

# What is tested with others' programs: batch systems, containers, workflow engines, and the tools that read what sites are given.
test-interop:
	$(GO_TEST) -count=1 $(INTEROP_LAUNCHERS)
	$(RACE) $(INTEROP_IN_PROCESS)

# The manual on three sites as they are installed. ROUND_TRIP=300ms puts their nodes far apart, which needs root.
test-reference:
	$(GO_TEST) -count=1 ./deploy/test/reference $(if $(ROUND_TRIP),-round-trip $(ROUND_TRIP))

# The programs that users have, from PyPI, conda-forge and Maven Central: pinned versions, or the newest with LATEST=1.
# The tests' nodes run as other users, who must be able to read REAL_CACHE.
REAL_CACHE ?= /var/cache/starling-real
export REAL_PROGRAMS = $(REAL_CACHE)/$(if $(LATEST),latest,pinned)
test-real:
	LATEST=$(LATEST) sh deploy/test/upstream/install.sh $(REAL_PROGRAMS)
	$(GO) test -vet=off -tags real -count=1 -p 1 -parallel $(AT_ONCE) -timeout 60m -run ^TestReal $(TESTFLAGS) \
		$(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestReal[A-Z]' .)))

# What takes hours, or needs more registries.
LONG = test-chart test-logins test-stops test-more-random faults test-real
.PHONY: $(LONG)
test-long:
	@$(STAGES)/install.sh all
	@$(STAGES)/with-engine.sh $(STAGES)/run.sh $(LONG)

test-chart:
	$(GO_TEST) -count=1 -tags long ./deploy/kubernetes

# Sites with localUsers.
test-logins:
	$(GO_TEST) -count=1 -tags long ./deploy/test/slurm -run 'TenThousandFiles|TenGigabytes'
	$(GO_TEST) -count=1 -tags long ./deploy/test/reference -run SiteWithLogins
	$(GO_TEST) -count=1 -tags docker,long ./deploy/test/installation -run SiteWithLogins

# Races at a job's stop, which load would hide.
test-stops:
	STOP_REPEATS=20 $(GO_TEST) -count=1 -p 1 ./node/executor/... -run 'Promise24|TestSuite/Promise24|TestContainers/all/./Promise24'

test-more-random:
	$(GO_TEST) $(SIMULATION) -run TestRandomFederations -seed 3 -runs 10

# Three sites, real requests, where they go and why, what came out and what it cost.
# demo-sites starts the same sites without the requests, and leaves them running until Ctrl-C.
# One build, with the same flags for both programs: they share most of their packages.
demo-sites: DEMOFLAGS = -sites
demo demo-sites:
	@echo "Building Starling. The first time, this takes about four minutes on two cores; later, a few seconds."
	@$(GO) build $(STAMP) -o bin/ ./cmd/starling ./deploy/demo
	@bin/demo $(DEMOFLAGS) bin/starling deploy/examples

# Five sites in Docker, with TLS, tokens and networks of their own. They
# stay until cluster-down, which removes the keys and the data too, unless KEEP=1.
CLUSTER := $(GO) run $(STAMP) ./deploy/cluster/control $(if $(KEEP),-keep)

cluster-up: bin/static/starling
	@$(CLUSTER) up $<

# A story with them, in which a node is killed.
cluster-demo: bin/static/starling
	@$(CLUSTER) demo $<

cluster-down:
	@$(CLUSTER) down bin/static/starling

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

# Formats, linters and type checkers.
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
	shellcheck .ci/run $(STAGES)/*.sh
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
