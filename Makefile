# Inlining and debug information take about a third of a cold build. These targets do without them, and so share one build.
# The benchmarks, `make whole` and a release use the compiler's defaults.
QUICK_BUILDS := run install test test-short test-more test-browser test-own-engine sweep-reference install-check lint api
QUICK_GOFLAGS := $(shell go env GOFLAGS 2>/dev/null) '-gcflags=all=-l -dwarf=false' -ldflags=-s
$(QUICK_BUILDS): export GOFLAGS := $(QUICK_GOFLAGS)

# The packages with tests that -short leaves out.
SLOW = $(sort $(dir $(shell grep -rlF --include='*_test.go' --exclude='*_whole_*' -e 'testing.Short()' -e turns.NeedServers -e turns.Take .)))
# How many outboxes `make simulate` draws.
OUTBOXES ?= 100000
# How long `make fuzz` spends on each target.
FUZZTIME ?= 20s
# The packages whose tests need a container engine (build tag "containers"). These tests
# take the images from OUTBOXTEST_TEST_POSTGRES_IMAGES (two, with a space between them),
# OUTBOXTEST_TEST_NATS_IMAGE, ..._RABBITMQ_IMAGE, ..._REDIS_IMAGE and ..._KAFKA_IMAGE. The default is the official images.
CONTAINERS := ./test/e2e ./internal/host/engine ./internal/servers/...
# The packages that `make test-more` runs with the race detector: the proxies, the processes and the worker pool. The detector
# needs a second build of every dependency, and these packages have few. The night uses it on all packages.
RACE := ./internal/wire ./internal/host/proc ./internal/host/parallel
# The parts of `make whole`; .ci/whole says what each one runs. The default is all.
PARTS ?=
# What `make cross` compiles for.
SYSTEMS ?= darwin/arm64 darwin/amd64 linux/arm64
# Flags of outboxtest run for `make sweep-reference`.
REFERENCE ?=
# More flags for go test: make test TESTFLAGS=-v
TESTFLAGS ?=
# How many random scenarios of each reference `make soak` tries, and their seed.
SOAK ?= 5000
SEED ?= 1
# How often `make replays` replays each scenario, and for which mutants (empty means all).
REPLAYS ?= 20
MUTANTS ?=
# These flags say how "make replays" finds the failures. The default takes hours on two cores, and FIND=--quick much less.
FIND ?= --orders 2 --explore-trials 50
# How many trials `make flat` runs.
FLAT ?= 2000
# What `make bench-sweeps` sweeps: Go, Python, Node, Java.
SWEEPS ?= polling docs/examples/outboxes/lease/manifest.yaml targets/thirdparty/node-outbox/outbox.yaml targets/thirdparty/transaction-outbox/outbox.yaml
# What `make bench-quick` runs, against which commit, how often, and with which further flags of outboxtest run.
TARGETS ?= polling mark-before-publish
AGAINST ?= e853902
ROUNDS ?= 3
QUICKFLAGS ?=
# Flags of outboxtest run for `make third-party`.
THIRDPARTY ?= --quick
# Flags of outboxtest replay for `make findings`, such as --jobs 10 where the replays mostly wait.
FINDINGS ?=
# The depths that `make recall` measures (quick, whole, or quick,whole), and its flags of outboxtest run.
DEPTH ?= quick
RECALL ?= --replays 1

# With RESUME=1, `make third-party`, `make findings` and `make recall` skip what this commit has already measured.
record = go run ./tools/thirdparty -build "$$(git describe --always 2>/dev/null)" $(if $(RESUME),-resume)

# Lists the built-in targets on NATS that have the given expected verdict. It needs ./outboxtest and jq.
on_nats = ./outboxtest list --json - 2>/dev/null | jq -r '.targets[] | select(.expected == "$(1)" and .brokers == null) | .name'

.DEFAULT_GOAL := help

.PHONY: help
help: ## list the targets of this Makefile
	@awk 'BEGIN {FS = ":.*## "} /^[a-z-]+:.*## / {printf "make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: run
run: ## the main job: eleven broken outboxes fail, and a correct one passes
	@echo "$$(date +%T) building ./outboxtest: the first time takes one to four minutes, later builds are quick"
	@# With GOGC=400 the compiler needs a sixth less processor time for the largest package.
	@GOGC=400 $(MAKE) --no-print-directory build
	@echo "$$(date +%T) built"
	./outboxtest demo

.PHONY: install
install: ## install the command into Go's bin folder
	GOGC=400 go install ./cmd/outboxtest
	@# The outer container runs the Linux build.
	[ "$$(go env GOOS)" = linux ] || CGO_ENABLED=0 GOOS=linux go build -o "$$(go list -f '{{.Target}}' ./cmd/outboxtest)-linux" ./cmd/outboxtest

.PHONY: test-short
test-short: ## the unit and property tests, which need no server
	.ci/go-test -short $(TESTFLAGS) ./...

.PHONY: test
test: ## test-short, and one end-to-end test for each database, destination and command; installs what they need
	@.ci/needs
	@$(MAKE) --no-print-directory test-short
	.ci/go-test -timeout 20m -run '^TestSmoke' $(TESTFLAGS) ./test/e2e ./test/command

.PHONY: test-more
test-more: ## the other tests on real servers that CI runs
	@.ci/needs
	@# ./test/e2e comes first because it takes as long as all other packages together. `make test` runs what is skipped here.
	.ci/go-test -timeout 40m -skip '^Test(Smoke|A?Simulated|Scripts$$|Released|TheCommandsOfThePagesParse)' $(TESTFLAGS) ./test/e2e $(filter-out $(RACE:=/),$(SLOW))
	.ci/go-test -race $(TESTFLAGS) $(RACE)
	@# A silence has to work for an ordinary user, so root repeats its tests without any capability.
	[ "$$(id -u)" != 0 ] || .ci/go-test -race -run Silence -exec 'setpriv --bounding-set=-all --inh-caps=-all' $(TESTFLAGS) ./internal/wire

.PHONY: whole
whole: ## all tests with their variants; PARTS=command for one part, TESTFLAGS=-race as every night
	@# One test records a browser, which the script looks for only in CI.
	@CI=true .ci/needs
	TESTFLAGS='$(TESTFLAGS)' .ci/whole $(PARTS)

.PHONY: cross
cross: ## compile and vet the code and its tests for macOS and arm64
	@set -e; for system in $(SYSTEMS); do \
		echo "$$system"; \
		GOOS=$${system%/*} GOARCH=$${system#*/} go vet -tags whole ./...; \
	done

.PHONY: sweep-reference
sweep-reference: build ## a full sweep of the reference outbox, which must pass: it catches new false alarms
	./outboxtest run polling $(REFERENCE)

.PHONY: test-containers
test-containers: ## the tests that need a container engine: servers and roles in containers
	go vet -tags containers $(CONTAINERS) ./test/command
	go test -tags containers -count=1 -timeout 20m -run Container $(TESTFLAGS) $(CONTAINERS)
	@# This package runs alone: its tests leave dead runs for doctor --clean, and other tests would remove them.
	go test -tags containers -count=1 -timeout 20m -run Container $(TESTFLAGS) ./test/command

.PHONY: test-container-servers
test-container-servers: ## only the container tests with Postgres, NATS and RabbitMQ in containers
	go test -vet=off -tags containers -count=1 -timeout 10m -run Container $(TESTFLAGS) ./internal/servers/stack ./internal/servers/database/postgres ./internal/servers/destination/natsbroker ./internal/servers/destination/rabbitbroker

.PHONY: test-own-engine
test-own-engine: ## test-container-servers on a Debian machine without an engine or a registry; needs root
	.ci/engine $(MAKE) test-container-servers

.PHONY: test-browser
test-browser: ## the HTML report in headless Chrome or Chromium, which is on the PATH or named by CHROMIUM
	go test -vet=off -tags browser -count=1 -v -run Browser ./internal/explain/report

.PHONY: api
api: ## compare the public packages with the last release
	.ci/api

.PHONY: install-check
install-check: ## install the module and use it from outside, as users do
	.ci/install-check

.PHONY: lint
lint: ## the linters of .golangci.yml, which include go vet; actionlint; and stricter rules for new code
	.ci/lint

.PHONY: vulnerabilities
vulnerabilities: ## known vulnerabilities that the code can reach, by govulncheck; needs Go's online database
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

.PHONY: fuzz
fuzz: ## fuzz every decoder and file format for FUZZTIME each
	@set -e; for file in $$(grep -rl --include='*_test.go' '^func Fuzz' . | sort); do \
		for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' $$file); do \
			echo "$$(dirname $$file) $$target"; \
			go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) $$(dirname $$file); \
		done; \
	done

.PHONY: bench
bench: ## print the speed benchmarks as ratios; docs/internals/benchmarks.md explains them
	@echo '== One operation: decoders, processes, our toxic'
	go test -run '^$$' -bench . -benchmem ./internal/host/proc ./internal/wire/pgwire ./internal/wire/natswire
	go test -run '^$$' -bench Query -benchmem ./internal/wire
	@echo '== A proxy: ours against a stock Toxiproxy and none'
	go test -run '^$$' -bench 'RoundTrip|Rows|Pgbench' -benchtime 1x -timeout 1h ./internal/wire
	@echo '== A trial: through our proxies against a stock Toxiproxy and none'
	go test -run '^$$' -bench Proxies -benchtime 1x -timeout 1h ./test/e2e
	@echo '== Trials: the harness against the floor'
	go test -run '^$$' -bench Floor -benchtime 1x -timeout 1h ./test/e2e
	@echo '== Where the time of a trial goes'
	go test -run '^$$' -bench Phases -benchtime 1x -timeout 1h ./test/e2e
	@echo '== The sweep against the number of orders'
	go test -run '^$$' -bench Growth -benchtime 1x -timeout 1h ./test/e2e
	@echo '== A backlog ten times as large'
	go test -run '^$$' -bench Backlog -benchtime 1x -timeout 1h ./test/e2e
	@echo '== The time of check against the number of orders'
	go test -run '^$$' -bench Check/batch -benchtime 1x -timeout 1h ./test/e2e
	@echo '== Trials to the first violation: make bench-search, which takes longer than all of this'

.PHONY: bench-sweeps
bench-sweeps: build ## seconds, processor seconds and process starts of a whole sweep, for each of SWEEPS; needs jq
	@set -e; result=$$(mktemp); trap 'rm -f "$$result"' EXIT; for target in $(SWEEPS); do \
		: > "$$result"; \
		bash -c 'TIMEFORMAT="  %0R s; processor: %0U s, and %0S s in the kernel"; time ./outboxtest run "$$0" --evidence --json "$$1" 2>/dev/null | sed -n 1p' "$$target" "$$result"; \
		jq -r '.starts // empty | "  \(.total) process starts for \(.kills) kills: \(100 * .total / ([.kills, 1] | max) | round / 100) for each kill"' "$$result"; \
	done

.PHONY: bench-quick
bench-quick: build ## the time of --quick for each of TARGETS, as a ratio against the commit AGAINST; INIT=1 times init in folders
	@set -e; old=$$(mktemp -d); trap 'rm -rf "$$old"' EXIT; trap 'exit 130' INT TERM; \
	git archive '$(AGAINST)' | tar -x -C "$$old"; \
	(cd "$$old" && go build -o outboxtest ./cmd/outboxtest); \
	go run ./tools/quickratio -rounds $(ROUNDS) -flags '$(QUICKFLAGS)' $(if $(INIT),-init) "$$old/outboxtest" ./outboxtest $(TARGETS)

.PHONY: bench-dump
bench-dump: build ## the time of --quick with a dump of 100 MB, as a ratio against empty tables
	tools/dumpratio/ratio.sh ./outboxtest

.PHONY: bench-routes
bench-routes: build ## the time and memory of --quick with 50 routes, and with 1,000 requests, as ratios against 5 routes
	tools/routeratio/ratio.sh ./outboxtest

.PHONY: bench-search
bench-search: ## how many trials until each mutant is caught: sweep, random moments, random times
	go test -run '^$$' -bench Search -benchtime 1x -timeout 12h ./test/e2e

.PHONY: simulate
simulate: ## judge OUTBOXES drawn outboxes from SEED in virtual time; none may get a wrong verdict
	go test -count=1 -short -v -timeout 0 ./test/simulator -outboxes $(OUTBOXES) -rapid.seed $(SEED)

.PHONY: soak
soak: build ## sweep every reference on NATS and run SOAK random scenarios from SEED; all must pass; needs jq
	@set -e; references=$$($(call on_nats,pass)); \
	[ -n "$$references" ] || { echo "outboxtest list names no reference"; exit 1; }; \
	status=0; for reference in $$references; do \
		echo "$$reference: a sweep and $(SOAK) random scenarios of seed $(SEED)"; \
		./outboxtest run $$reference --explore-trials $(SOAK) --seed $(SEED) || status=1; \
	done; exit $$status

.PHONY: replays
replays: build ## find the failures of each mutant on NATS (or of MUTANTS), and replay each REPLAYS times; needs jq
	@set -e; dir=$$(mktemp -d); trap 'rm -rf "$$dir"' EXIT; trap 'exit 130' INT TERM; \
	mutants='$(MUTANTS)'; [ -n "$$mutants" ] || mutants=$$($(call on_nats,fail)); \
	[ -n "$$mutants" ] || { echo "outboxtest list names no mutant"; exit 1; }; \
	for mutant in $$mutants; do \
		./outboxtest run $$mutant $(FIND) --seed $(SEED) --out "$$dir" >"$$dir/$$mutant.txt" 2>&1 || [ $$? -lt 3 ] || { cat "$$dir/$$mutant.txt"; exit 1; }; \
		for scenario in "$$dir"/failures/$$mutant-*.yaml targets/violations/$$mutant-*.yaml; do \
			[ -e "$$scenario" ] || continue; \
			./outboxtest replay "$$scenario" --times $(REPLAYS) --out "$$dir/replays" --json "$$dir/replay.json" >"$$dir/replay.txt" 2>"$$dir/errors.txt" || [ $$? -lt 3 ] || { cat "$$dir/errors.txt"; exit 1; }; \
			again=$$(jq '.failed + (.unclaimed // 0)' "$$dir/replay.json"); \
			sed -n "1s|^[A-Z]*  [^ ]*/|$$again/$(REPLAYS) |p" "$$dir/replay.txt" | tee -a "$$dir/replayed"; \
			sed -n '/^faults:/,$$p' "$$scenario"; \
		done; \
	done; \
	[ -e "$$dir/replayed" ] || { echo "the runs found no failure to replay"; exit 1; }; \
	awk -v times=$(REPLAYS) -F / '{total += $$1; if ($$1 < times) rare = rare "\n  " $$0} \
		END {printf "%d scenarios: %d of %d replays showed a violation again (%.1f%%)\n", NR, total, NR * times, 100 * total / (NR * times); if (rare) print "not every time:" rare}' "$$dir/replayed"

.PHONY: flat
flat: ## a run of FLAT trials: memory, goroutines, files, processes and databases must not grow
	OUTBOXTEST_FLAT_TRIALS=$(FLAT) go test -tags whole -count=1 -v -timeout 60m -run '^TestALongRunIsFlat$$' ./test/e2e

.PHONY: third-party third-party-one
third-party: build ## run real libraries and products, and update the table in targets/thirdparty/README.md
	$(record) -- $(THIRDPARTY)

third-party-one: build ## run one of them: NAME=river
	$(record) -only '$(NAME)' -- $(THIRDPARTY)

.PHONY: findings
findings: build ## replay each finding and its fix, and update targets/thirdparty/findings.md. NAME=river for one target, MISSING=1 for the unconfirmed, ONCE=1 for one replay
	$(record) -findings -only '$(NAME)' $(if $(MISSING),-missing) $(if $(ONCE),-once) -- $(FINDINGS)

.PHONY: recall
recall: build ## which known bugs --quick and the whole sweep find; updates targets/thirdparty/recall.md. It measures the mutants, or NAME=losses, all, none, river; DEPTH=whole
	$(record) -recall -only '$(NAME)' -depth '$(DEPTH)' -- $(RECALL)

.PHONY: picture
picture: build ## update the README's picture of the HTML report; needs Chromium
	tools/picture docs/start/report.png

.PHONY: brokers
brokers: build ## run the references and mutants on each broker and update the table in docs/destinations/README.md
	go run ./tools/brokertable ./outboxtest docs/destinations/README.md

.PHONY: clients
clients: ## check that SQS and Kafka clients in other languages stay behind the proxies; needs npm, pip and mvn
	go test -tags clients -count=1 -v -run '^TestClients$$' ./internal/servers/stack

.PHONY: busy
busy: ## run the main job on an overloaded machine; the verdicts must stay the same
	@go build -o /dev/null ./cmd/outboxtest; \
	n=$$((2 * $$(getconf _NPROCESSORS_ONLN))); i=0; spinners=; \
	trap 'kill $$spinners' EXIT; trap 'exit 130' INT TERM; \
	while [ $$i -lt $$n ]; do \
		while kill -0 $$$$ 2>/dev/null; do :; done & \
		spinners="$$spinners $$!"; i=$$((i + 1)); \
	done; \
	echo "$$n processes spin"; \
	go run ./cmd/outboxtest demo

.PHONY: build
build: ## build the command as ./outboxtest
	go build -o outboxtest ./cmd/outboxtest

.PHONY: release
release: ## build and test the archives and the container image of this commit, in dist/; ARCHIVES=linux-amd64 for one system
	.ci/release $(ARCHIVES)
