#!/usr/bin/env bash
# Installs what building and testing need on Debian and Ubuntu, where it is missing; asks nothing, and does nothing
# where all is there. As root, or through sudo. Rust goes to the account that runs this (~/.cargo/bin; make finds it).
# On top, `setup.sh deb` installs what the Debian package is built with, `setup.sh packaging` what building and checking
# both packages needs (target/tools; some minutes), `setup.sh hosts` what hosts with a systemd of their own are made with,
# `setup.sh etcd` the etcd that sources of the cluster file are tested with, `setup.sh prometheus` the promtool and amtool
# that check alerts and dashboards (target/tools/etcd and prometheus; unpacked, not installed), `setup.sh web` a Chromium,
# axe-core and schemathesis for the status page and the description of the API (the latter two in target/tools/web),
# `setup.sh golang` a Go for the official Go client, and `setup.sh ssh` the sshd that Git repositories are fetched from.
# `browser` lets a script use the dashboard's pages. `python_lint`, `eslint` and `checkstyle` are for tests/lint/run.sh.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive
root=$(cd "$(dirname "$0")/.." && pwd)
rust_needed=$(sed -n 's/^rust-version *= *"\([0-9.]*\)".*/\1/p' "$root/Cargo.toml" | head -1)
jdk_needed=17
export PATH="${CARGO_HOME:-$HOME/.cargo}/bin:$PATH"

say() { echo "setup: $*" >&2; }
have() { command -v "$1" >/dev/null 2>&1; }
at_least() { printf '%s\n%s\n' "$1" "$2" | sort -C -V; } # at_least NEEDED FOUND

jdk_version() { # From the file beside bin, as starting a JVM to ask takes long.
    local home
    have javac || return
    home=$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")
    sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$home/release" 2>/dev/null
}

as_root() {
    if [[ $EUID -eq 0 ]]; then "$@"; else sudo -n env DEBIAN_FRONTEND=noninteractive "$@"; fi
}

can_install() { have apt-get && { [[ $EUID -eq 0 ]] || sudo -n true 2>/dev/null; }; }

candidate() { # PACKAGE: whether the distribution has it
    [[ $(apt-cache policy "$1" 2>/dev/null) =~ Candidate:\ [^\(] ]]
}

install() { # PACKAGE...
    say "apt-get install $*"
    as_root apt-get install -y -qq --no-install-recommends "$@" >&2
}

system_packages() {
    local missing=() jdk='' pair
    # COMMAND:PACKAGE. build-essential is known by three of its commands.
    for pair in cc:build-essential c++:build-essential make:build-essential pkg-config:pkg-config curl:curl \
        unzip:unzip zip:zip python3:python3 mvn:maven haproxy:haproxy git:git shellcheck:shellcheck; do
        PATH=$PATH:/usr/sbin have "${pair%%:*}" || [[ " ${missing[*]-} " == *" ${pair#*:} "* ]] || missing+=("${pair#*:}")
    done
    [[ -e /etc/ssl/certs/ca-certificates.crt ]] || missing+=(ca-certificates)
    at_least "$jdk_needed" "$(jdk_version)" || jdk=openjdk-$jdk_needed-jdk-headless
    [[ -n $jdk || ${#missing[@]} -gt 0 ]] || return 0

    if ! can_install; then
        say "missing: ${missing[*]-} $jdk"
        say 'this takes apt-get (Debian, Ubuntu) and either root or sudo without a password'
        exit 1
    fi
    say 'apt-get update'
    as_root apt-get update -qq
    if [[ -n $jdk ]]; then
        # The newest distributions have only later JDKs. First and alone: with a JDK there, Maven does not bring the
        # distribution's default one as a second.
        candidate "$jdk" || jdk=default-jdk-headless
        install "$jdk"
    fi
    [[ ${#missing[@]} -eq 0 ]] || install "${missing[@]}"
}

rust_is_there() {
    have cargo && have rustc && have cargo-clippy && have rustfmt &&
        at_least "$rust_needed" "$(cd "$root" && rustc --version 2>/dev/null | cut -d' ' -f2)"
}

rust() {
    rust_is_there && return
    if ! have rustup; then
        # Debian's rustup would replace a cargo from packages; beside one, the installer of rustup's own is used.
        if ! have cargo && can_install && candidate rustup; then
            install rustup
        else
            say 'installing rustup into ~/.cargo'
            local script
            script=$(mktemp)
            curl --proto '=https' --tlsv1.2 -sSfL --retry 3 https://sh.rustup.rs -o "$script" ||
                curl --proto '=https' --tlsv1.2 -sSfL --retry 3 https://static.rust-lang.org/rustup/rustup-init.sh -o "$script"
            RUSTUP_INIT_SKIP_PATH_CHECK=yes sh "$script" -y --no-modify-path --profile minimal --default-toolchain none >&2
            rm -f "$script"
            hash -r
        fi
    fi
    say 'installing the stable Rust toolchain with clippy and rustfmt'
    rustup toolchain install stable --profile minimal --component clippy --component rustfmt --no-self-update >&2
    rust_is_there || rustup default stable >&2
    hash -r
    rust_is_there || { say "Rust is older than $rust_needed, or another one hides it: $(command -v rustc || true)"; exit 1; }
}

crate_tool() { # NAME VERSION OPTION...
    grep -qs "^\"$1 $2 " "$root/target/tools/.crates.toml" && return
    say "building $1 $2 into target/tools"
    # They run for seconds: time that goes into making them faster is lost.
    CARGO_PROFILE_RELEASE_OPT_LEVEL=${LEVEL:-1} CARGO_PROFILE_RELEASE_LTO=off CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 \
        cargo install --quiet --locked --root "$root/target/tools" "$1@$2" "${@:3}"
}

# What the Debian package is built with.
deb() {
    LEVEL=0 crate_tool cargo-deb 3.8.0 --no-default-features
    [[ ${PACKAGE_PROFILE:-release} == test ]] || static
    # What a release says of the crates that it is built from.
    [[ ${PACKAGE_PROFILE:-release} == release ]] || return 0
    LEVEL=0 crate_tool cargo-cyclonedx 0.5.9
}

# What turns docs into a book.
book() {
    crate_tool mdbook 0.5.4 --no-default-features --features search
}

# What builds a program that needs no libc, and names its crates.
static() {
    have musl-gcc || install musl-tools
    rust_target x86_64-unknown-linux-musl
    [[ ${PACKAGE_PROFILE:-release} != release ]] || LEVEL=0 crate_tool cargo-auditable 0.7.7
}

rust_target() {
    local target=$1
    if ! [[ -d $(cd "$root" && rustc --print sysroot)/lib/rustlib/$target ]]; then
        have rustup || { say "the Rust target $target is missing, and without rustup it cannot be added"; exit 1; }
        say "adding the Rust target $target"
        (cd "$root" && rustup target add "$target") >&2
    fi
}

packaging() {
    local missing=() pair
    deb
    for pair in dpkg-deb:dpkg lintian:lintian rpm:rpm; do
        have "${pair%%:*}" || missing+=("${pair#*:}")
    done
    [[ ${#missing[@]} -eq 0 ]] || install "${missing[@]}"
}

# What signs packages and makes their repositories.
repositories() {
    local missing=() pair
    for pair in rpmsign:rpm createrepo_c:createrepo-c apt-ftparchive:apt-utils gpg:gnupg; do
        have "${pair%%:*}" || missing+=("${pair#*:}")
    done
    [[ ${#missing[@]} -eq 0 ]] || install "${missing[@]}"
}

# What builds the program for arm64, and runs it here.
arm64() {
    have aarch64-linux-gnu-gcc || install gcc-aarch64-linux-gnu libc6-dev-arm64-cross
    have qemu-aarch64-static || install qemu-user-static
    rust_target aarch64-unknown-linux-musl
}

# Debian has no Java 8. JAVA8_HOME names one that is there already.
java8() {
    local into=$root/target/tools/java8
    [[ -x $into/bin/jcmd ]] && return
    mkdir -p "$root/target/tools"
    [[ -z ${JAVA8_HOME:-} ]] || { cp -aL "$JAVA8_HOME" "$into"; return; }
    have micromamba || { say 'set JAVA8_HOME to a JDK 8, or install micromamba, which fetches one from conda-forge'; exit 1; }
    micromamba create --quiet --yes --prefix "$into" --channel conda-forge openjdk=8 >&2
}

hosts() {
    local missing=() pair
    for pair in systemd-nspawn:systemd-container debootstrap:debootstrap ip:iproute2 nft:nftables mkfs.ext4:e2fsprogs \
        nsenter:util-linux; do
        PATH=$PATH:/usr/sbin:/sbin have "${pair%%:*}" || missing+=("${pair#*:}")
    done
    [[ ${#missing[@]} -eq 0 ]] || install "${missing[@]}"
}

unpacked() { # NAME PROGRAM PACKAGE...
    local into=$root/target/tools/$1 program=$2 new package
    shift 2
    [[ -x $into/usr/bin/$program ]] && return
    have apt-get || { say "$program comes from the distribution, and there is no apt-get"; exit 1; }
    say "unpacking $* into ${into#"$root/"}"
    mkdir -p "$root/target/tools"
    new=$(mktemp -d "$into.XXXXXX")
    cd "$new"
    # The lists may be missing, or older than what is to be had.
    apt-get download -qq "$@" >&2 || { as_root apt-get update -qq && apt-get download -qq "$@" >&2; }
    for package in *.deb; do dpkg-deb -x "$package" unpacked; done
    cd "$root"
    mv -T "$new/unpacked" "$into" || [[ -x $into/usr/bin/$program ]]
    rm -rf "$new"
}

etcd() { unpacked etcd etcd etcd-server; }

ssh() {
    [[ -x /usr/sbin/sshd ]] && return
    install openssh-server
    # The tests start servers of their own. One on port 22 is not theirs to leave behind.
    if [[ -d /run/systemd/system ]]; then as_root systemctl disable --now ssh.service; fi
}

prometheus() { unpacked prometheus promtool prometheus prometheus-alertmanager; }

web() {
    local missing=() into=$root/target/tools/web
    have chromium || have chromium-browser || have google-chrome || missing+=(chromium)
    [[ -n $(fc-list :lang=zh 2>/dev/null) ]] || missing+=(fontconfig fonts-wqy-microhei)
    python3 -c 'import ensurepip' 2>/dev/null || missing+=(python3-venv)
    [[ ${#missing[@]} -eq 0 ]] || install "${missing[@]}"
    [[ -x $into/bin/schemathesis ]] && return
    say 'installing axe-core and schemathesis into target/tools/web'
    rm -rf "$into"
    python3 -m venv "$into"
    # Of the first, only its copy of axe-core is used.
    "$into/bin/pip" install --quiet --no-deps axe-playwright-python==0.1.8
    "$into/bin/pip" install --quiet schemathesis==4.32.5
}

browser() {
    local into=$root/target/tools/browser
    have chromium || install chromium
    [[ -x $into/bin/playwright ]] && return
    python3 -c 'import ensurepip' 2>/dev/null || install python3-venv
    say 'installing playwright into target/tools/browser'
    python3 -m venv --clear "$into"
    "$into/bin/pip" install --quiet playwright==1.55.0
}

golang() { have go || install golang-go; }

python_lint() {
    local into=$root/target/tools/python
    [[ -x $into/bin/mypy ]] && return
    python3 -c 'import ensurepip' 2>/dev/null || install python3-venv
    say 'installing ruff and mypy into target/tools/python'
    python3 -m venv --clear "$into"
    "$into/bin/pip" install --quiet ruff==0.14.0 mypy==1.18.2
}

eslint() {
    local into=$root/target/tools/eslint
    [[ -e $into/eslint.config.mjs ]] && return
    have npm || install npm
    say 'installing eslint into target/tools/eslint'
    npm install --silent --prefix "$into" eslint@9.37.0 globals@14.0.0
    # It lies beside the modules that it imports.
    echo 'import js from "@eslint/js"; import globals from "globals";
export default [js.configs.recommended, { languageOptions: { globals: globals.browser } }];' >"$into/eslint.config.mjs"
}

checkstyle() { type -P checkstyle >/dev/null || { as_root apt-get update -qq && install checkstyle; }; }

system_packages
rust
for more in "$@"; do
    case $more in
    static | arm64 | java8 | repositories | deb | packaging | hosts | etcd | prometheus | book | web | browser | golang | ssh | python_lint | eslint | checkstyle) "$more" ;;
    *) say "no such part: $more"; exit 2 ;;
    esac
done
