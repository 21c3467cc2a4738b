# One command per need; `make` alone lists them. CI runs `make test`, nothing else.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
CLAIMS := cluster-claims hosts-claims
BUILDS := tests-built real-things demo-release static-program deb-tools
HALVES := quick-waits quick-computes
ifeq ($(filter $(MAKECMDGOALS),$(CLAIMS) $(BUILDS) $(HALVES)),)
.NOTPARALLEL:
endif
.DELETE_ON_ERROR:

# Where rustup puts cargo: not yet in PATH in the shell that ran `make setup`.
export PATH := $(or $(CARGO_HOME),$(HOME)/.cargo)/bin:$(PATH)
# The compiler is faster with huge pages. Many kernels give them only if its allocator asks.
export MALLOC_CONF ?= thp:always,metadata_thp:always

# The RocketMQ versions that the tests run against: the oldest and newest of 4.x that are met, and the newest.
VERSIONS := 4.7.0 4.9.4 5.5.0
# And what only `make more` runs.
MORE_VERSIONS := 4.4.0 4.5.2 5.3.3 5.5.1
DIST := target/rocketmq
ZIPS := $(VERSIONS:%=$(DIST)/rocketmq-all-%-bin-release.zip) $(MORE_VERSIONS:%=$(DIST)/rocketmq-all-%-bin-release.zip)
# The official client that proxies are for.
GRPC_VERSION := 5.0.8
GRPC_CLIENT := $(DIST)/grpc-client/GrpcClient.class
GO_CLIENT := $(DIST)/go-client
CLIENTS := $(VERSIONS:%=$(DIST)/client-%/Client.class)
WORKLOADS := $(VERSIONS:%=$(DIST)/client-%/Workload.class)
MORE_WORKLOADS := $(DIST)/client-4.4.0/Workload.class $(DIST)/client-5.5.1/Workload.class
MORE_CLIENTS := $(MORE_VERSIONS:%=$(DIST)/client-%/Client.class)

# The released commits whose clusters must survive an upgrade.
RELEASED := 8194ca7 de5c657e 42e761c6 eee5e6c2

# The releases whose configuration keys are checked in: the first, the last and those most met of each line.
CATALOGUED := 4.5.2 4.7.0 4.9.4 4.9.7 5.1.4 5.3.3 5.5.0 5.5.1

# Test programs that need no JVM and no etcd: all but these.
QUICK := $(filter-out catalogue cluster hosts sources,$(sort \
	$(basename $(notdir $(filter-out agent/src/%,$(wildcard tests/*.rs agent/*/tests/*.rs)))) \
	$(notdir $(patsubst %/main.rs,%,$(wildcard tests/*/main.rs agent/*/tests/*/main.rs)))))

# Of these, the ones that wait most of the time.
WAIT := http refusals sync

.PHONY: help page docs setup build release distribution client catalogue lint quick as-root fuzz sim mutants sources monitoring cluster $(CLAIMS) \
	$(BUILDS) $(HALVES) hosts hosts-tools released debug-package java8 old-hosts more consoles soak campaign guarantees test test-all demo clean-demo bench packaging-tools package-parts deb rpm tar dist arm64 packages-check

help: ## This list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  %-15s %s\n", $$1, $$2 }' $(firstword $(MAKEFILE_LIST))

setup: ## Install what building and testing need (Debian, Ubuntu); nothing to do: < 1 s
	@tests/setup.sh

build: setup ## Build the agent for development: target/debug/rocketmq-agent
	MAKEFLAGS= cargo build

release: setup ## Build the agent as it is shipped: target/release/rocketmq-agent
	cargo build --release --locked

lint: setup ## Formatting, and the linters of all languages; warnings are errors
	cargo fmt --check
	shellcheck --severity=warning $$(git ls-files .ci/run packaging tests | xargs grep -lE '^#!.*(bash|/sh)')
	tests/lint/run.sh
	tests/mutants/run.py --check
	cargo clippy --workspace --all-targets -- -D warnings

# BESIDE names more targets for the core that is free first.
quick: setup ## The tests that start no RocketMQ
	cargo test --no-run --workspace --lib --bins $(addprefix --test ,$(QUICK))
	@$(MAKE) --no-print-directory --keep-going --jobs=2 $(HALVES) $(BESIDE)
	cargo test --workspace --doc

# Agents that wait for each other leave both cores idle for minutes. What computes meanwhile must not keep them waiting.
quick-waits:
	cargo test --no-fail-fast $(addprefix --test ,$(WAIT))
	python3 -m unittest discover --start-directory tests/more

quick-computes:
	nice cargo test --no-fail-fast --workspace --lib --bins $(addprefix --test ,$(filter-out $(WAIT),$(QUICK)))

# The quick tests that change the account do nothing without root.
as-root:
	[[ $$EUID -eq 0 ]] || sudo -n --preserve-env=PATH,HOME,CARGO_HOME,RUSTUP_HOME \
		cargo test --workspace --lib -- unprivileged untrusted root_starts notify::tests::programs

# `make quick` runs each for a second.
docs: setup ## The pages as a book: target/book/index.html; the first time some minutes
	@tests/setup.sh book
	target/tools/bin/mdbook build docs

fuzz: setup ## Every parser on made-up inputs, SECONDS=60 each; what ends one is written to target/fuzz
	cargo test --test fuzz -- --seconds=$(or $(SECONDS),60)

# The same tests as in `quick`, on a hundred thousand seeds and many more states. SEED=n replays one seed.
sim: export SEEDS ?= 100000
sim: export STATES ?= 80000
sim: setup ## Config sync, changes of members and whole clusters under every fault, from seeds; one again: SEED=n make sim
	cargo test --profile simulation -p rocketmq-agent-domain --test simulation --test membership --test cluster_simulation -- --nocapture

mutants: setup ## Take each fix of tests/mutants/mutants.txt out, and check that the simulation finds the fault
	tests/mutants/run.py

sources: setup ## The tests on a document that lies in etcd, behind an address or in a Git repository
	@tests/setup.sh etcd ssh
	cargo test --test sources

monitoring: setup ## Alerts, dashboards and metrics, checked with promtool and amtool
	@tests/setup.sh prometheus
	cargo test --test http -- --ignored --skip schemathesis

page: setup ## The status page in a real Chromium, and the API against its description; pictures: target/page
	@tests/setup.sh web
	tests/page/run.py
	cargo test --test http -- --ignored schemathesis

distribution: setup ## RocketMQ zips of the versions in `make test`, from Maven Central: target/rocketmq
	@for version in $(VERSIONS); do tests/rocketmq/make-distribution.sh $$version; done

client: distribution $(CLIENTS) $(WORKLOADS) $(GRPC_CLIENT) ## The Java test client against each version: target/rocketmq/client-VERSION

# Holds Client.class and the jars it was compiled against: java -cp 'FOLDER/lib/*:FOLDER' Client ...
$(CLIENTS) $(MORE_CLIENTS): $(DIST)/client-%/Client.class: tests/java/Client.java $(DIST)/rocketmq-all-%-bin-release.zip
	rm -rf $(@D) && mkdir -p $(@D)
	unzip -q -j $(word 2,$^) '*/lib/*.jar' -d $(@D)/lib
	javac -nowarn -cp '$(@D)/lib/*' -d $(@D) $<

$(WORKLOADS) $(MORE_WORKLOADS): $(DIST)/client-%/Workload.class: tests/java/Workload.java tests/java/Tenants.java tests/java/Throughput.java tests/java/Options.java $(DIST)/client-%/Client.class
	javac -nowarn -cp '$(@D)/lib/*:$(@D)' -d $(@D) $(filter %.java,$^)

$(GRPC_CLIENT): tests/java/GrpcClient.java tests/java/GrpcWorkload.java
	rm -rf $(@D) && mkdir -p $(@D)/lib
	mvn -q --batch-mode org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy \
		-Dartifact=org.apache.rocketmq:rocketmq-client-java:$(GRPC_VERSION) -DoutputDirectory=$(abspath $(@D)/lib)
	javac -nowarn -cp '$(@D)/lib/*' -d $(@D) $^

$(DIST)/spring-client/made: tests/java/spring/pom.xml
	rm -rf $(@D)
	mvn -q --batch-mode -f $< dependency:copy-dependencies -DoutputDirectory=$(abspath $(@D))
	touch $@

$(GO_CLIENT): $(wildcard tests/go/*)
	@tests/setup.sh golang
	cd tests/go && go build -o $(abspath $@) .

$(ZIPS): $(DIST)/rocketmq-all-%-bin-release.zip:
	@tests/rocketmq/make-distribution.sh $*

catalogue: setup ## Read the configuration keys of all catalogued releases out of their jars anew
	@for version in $(CATALOGUED); do tests/rocketmq/make-distribution.sh $$version; done
	RELEASES='$(CATALOGUED)' UPDATE_EXPECTED=1 cargo test --test catalogue
	RELEASES='$(CATALOGUED)' cargo test --test catalogue

cluster: client ## The tests on real RocketMQ clusters of all tested versions
	@$(MAKE) --no-print-directory cluster-claims

cluster-claims:
	cargo test --test catalogue
	cargo test --test cluster

# Both packages differ in nothing but the version: one is upgraded to the other.
hosts-tools: client ## What the test hosts are made of: their roots, two packages
	@tests/setup.sh deb hosts
	tests/hosts/roots.sh bookworm
	packaging/build.sh deb
	DEB_VERSION=$$(cargo pkgid | sed 's/.*[#@]//')+next-1 packaging/build.sh deb

hosts: hosts-tools ## The tests on hosts that boot a systemd of their own
	@$(MAKE) --no-print-directory hosts-claims

hosts-claims:
	tests/hosts/run.sh

released: $(RELEASED:%=target/packages/%/built) ## The packages of the earlier releases, from this repository's history

# 8194ca7 knows only the profile `release`.
UNOPTIMISED := PACKAGE_PROFILE=dev $(addprefix CARGO_PROFILE_,DEV_DEBUG=false RELEASE_LTO=off RELEASE_OPT_LEVEL=0)
target/packages/%/built: WITH_RPM = $(filter $*,eee5e6c2)
target/packages/%/built:
	@$(UNOPTIMISED) tests/setup.sh deb $(if $(WITH_RPM),repositories)
	rm -rf $(@D) && mkdir -p $(@D)/tree
	git archive $* | tar -x -C $(@D)/tree
	SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct $*) $(UNOPTIMISED) \
		PACKAGING_TOOLS=$${PACKAGING_TOOLS:-$(abspath target/tools)} $(@D)/tree/packaging/build.sh deb $(if $(WITH_RPM),rpm)
	mv $(@D)/tree/target/packages/rocketmq-agent* $(@D)
	rm -rf $(@D)/tree && touch $@

# What single suites need: tests/more/needs.txt.
debug-package: hosts-tools
	rm -rf target/packages/debug
	PACKAGES=$(abspath target/packages/debug) PACKAGE_PROFILE=$(DEBUG_PROFILE) packaging/build.sh deb

java8:
	@tests/setup.sh java8

old-hosts: java8
	@tests/setup.sh static repositories
	tests/hosts/roots.sh old
	tests/hosts/repositories.sh

target/hosts/roots/%.made:
	tests/hosts/roots.sh $*

more: setup ## What takes too long for `make test`; MINUTES=45 takes the most urgent suites, PARTS="starts aged" these
	tests/more/run.py $(PARTS) $(MINUTES:%=--minutes=%) $(SINCE:%=--since=%) $(LABS:%=--labs=%) $(if $(RESUME),--resume)

consoles: hosts-tools ## The real dashboard in Chromium, and the real exporter: DASHBOARD=JAR EXPORTER=JAR
	@tests/setup.sh browser
	tests/hosts/run.sh consoles

soak: hosts-tools ## Losses of power at random moments under load, SOAK=50 of them; the same ones again: SEED=n
	SOAK=$(or $(SOAK),50) tests/hosts/run.sh --soak $(if $(RESUME),--resume)

# Variables on make's command line reach the program.
campaign: hosts-tools $(MORE_WORKLOADS) $(if $(RELEASE),target/packages/$(RELEASE)/built) ## Faults and operations at random, judged by what clients saw: MINUTES=60 SEED=n MODE=2m-2s-sync
	tests/hosts/run.sh --campaign

guarantees: ## Write the tables of docs/internals/campaign-results.md from the runs in target/campaign
	cargo test --test hosts -- --guarantees

# What the claims run on, and the tests themselves: the one waits for downloads, the other for a single core at its end.
real-things:
	@$(MAKE) --no-print-directory client
	@tests/setup.sh deb hosts etcd prometheus ssh
	tests/hosts/roots.sh bookworm

tests-built:
	cargo test --no-run --workspace --lib --bins --tests

# The hosts are Debian 12. Where this machine's libc is no newer than theirs, they run the program of the other tests.
HOSTS_LIBC := 2.36
newest_libc = $(shell { echo $(HOSTS_LIBC); getconf GNU_LIBC_VERSION | cut -d' ' -f2; } | sort -V | tail -1)
DEBUG_PROFILE = $(if $(filter $(HOSTS_LIBC),$(newest_libc)),test,dev)

# Those on real JVMs mostly wait, for routes to age or a host to boot, so that two run side by side.
test campaign: export PACKAGE_PROFILE = $(DEBUG_PROFILE)
test: ## A claim of every kind, quick things first; what CI runs
	@$(MAKE) --no-print-directory setup
	@$(MAKE) --no-print-directory lint
	@$(MAKE) --no-print-directory --jobs=2 tests-built real-things
	@$(MAKE) --no-print-directory quick BESIDE='sources hosts-tools monitoring'
	@$(MAKE) --no-print-directory as-root
	tests/more/run.py --check
	@$(MAKE) --no-print-directory --keep-going --jobs=2 $(CLAIMS)

test-all: ## All claims: hours; RESUME=1 leaves out what passed on this commit (target/claims has the report)
	@$(MAKE) --no-print-directory test
	@$(MAKE) --no-print-directory more
	@$(MAKE) --no-print-directory soak

demo: setup ## A whole cluster on this machine, to look at: tests/demo.sh
	@$(MAKE) --no-print-directory --jobs=2 build demo-release
	tests/demo.sh

demo-release:
	@tests/rocketmq/make-distribution.sh $(or $(DEMO_VERSION),5.5.0)

clean-demo: ## Remove what it wrote
	tests/demo.sh clean

STATIC := x86_64-unknown-linux-musl
target/bench/%/rocketmq-agent:
	@tests/setup.sh static
	rm -rf $(@D) && mkdir -p $(@D)/tree
	git archive $* | tar -x -C $(@D)/tree
	cd $(@D)/tree && CC_x86_64_unknown_linux_musl=musl-gcc \
		cargo build --release --locked --target $(STATIC) --target-dir target --bin rocketmq-agent
	mv $(@D)/tree/target/$(STATIC)/release/rocketmq-agent $@ && rm -rf $(@D)/tree

bench: setup ## Measure the packaged agent: tests/bench/run.sh
	@tests/setup.sh static
	packaging/build.sh
	tests/bench/run.sh

packaging-tools: ## Install what the packages are built and checked with; the first time some minutes
	@tests/setup.sh packaging

# The compiler ends with minutes on one core, and the tools get the other.
package-parts:
	@tests/setup.sh static
	@$(MAKE) --no-print-directory --jobs=2 static-program deb-tools

static-program:
	MAKEFLAGS= packaging/build.sh

deb-tools:
	@MAKEFLAGS= nice -n 19 tests/setup.sh deb

deb: package-parts ## The Debian package, with a static program: target/packages
	packaging/build.sh deb

rpm: package-parts packaging-tools ## The rpm package, likewise
	packaging/build.sh rpm

tar: package-parts ## The same files as an archive, likewise
	packaging/build.sh tar

dist: packaging-tools ## A release, signed with the GnuPG key KEY=...: packages of both processors, repositories; target/dist
	@tests/setup.sh arm64 repositories
	packaging/dist.sh $(KEY)

arm64: packaging-tools distribution ## The packages for arm64; their program runs a real broker under qemu-user
	@tests/setup.sh arm64 hosts
	ARCH=aarch64 packaging/build.sh deb rpm tar
	tests/arm64.sh

# Not in `make test`: building the tools and two releases takes longer than everything there.
packages-check: packaging-tools ## Build both packages twice and check them: packaging/check.sh
	packaging/check.sh
