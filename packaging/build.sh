#!/usr/bin/env bash
# Builds the packages that are named (deb, rpm, tar) into target/packages, for ARCH=x86_64 or aarch64. Needs what
# `tests/setup.sh packaging` installs, and for aarch64 `tests/setup.sh arm64`. Without a name it builds only the program.
# With PACKAGE_PROGRAMS=--examples it builds the benchmark's programs instead, with the same libc and options.
#
# One commit gives the same bytes wherever and whenever it is built: times come from the commit, paths of this machine
# are kept out of the program, and the packages are put together from a copy whose times and modes are set.
#
# The program names the crates that it is built from (cargo-auditable, its section .dep-v0), and an SBOM in the format of
# CycloneDX lies beside it.
#
# For tests, without these two: PACKAGE_PROFILE=dev puts a program into the package that is built in a third of the time,
# PACKAGE_PROFILE=test the one that the tests have built, which needs a libc as new as this machine's.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
profile=${PACKAGE_PROFILE:-release}
arch=${ARCH:-x86_64}
target=$arch-unknown-linux-musl
out=${PACKAGES:-$root/target/packages}
program=target/$target/${profile/dev/debug}/rocketmq-agent
cargo_home=${CARGO_HOME:-$HOME/.cargo}
export PATH="${PACKAGING_TOOLS:-$root/target/tools}/bin:$cargo_home/bin:$PATH"
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
# Debian's musl-tools; ring's C code is compiled with it.
export CC_x86_64_unknown_linux_musl=musl-gcc
export CFLAGS_x86_64_unknown_linux_musl="-ffile-prefix-map=$cargo_home=cargo"
export CC_aarch64_unknown_linux_musl=aarch64-linux-gnu-gcc CARGO_TARGET_AARCH64_UNKNOWN_LINUX_MUSL_LINKER=rust-lld
# That compiler is glibc's, and musl lacks the functions that its fortified headers call.
export CFLAGS_aarch64_unknown_linux_musl="-ffile-prefix-map=$cargo_home=cargo -U_FORTIFY_SOURCE"
unset RUSTFLAGS CARGO_ENCODED_RUSTFLAGS CARGO_BUILD_TARGET CARGO_TARGET_DIR

# ring is compiled anew, and all that needs it, wherever SOURCE_DATE_EPOCH is another one than before.
undated=(env -u SOURCE_DATE_EPOCH)
build=("${undated[@]}" cargo build)
deb_options=()
[[ $profile == release ]] || deb_options+=(--fast --compress-type gz --compress-system)
# The program is stripped already, and this machine's strip may not know the other processor.
[[ $arch == x86_64 ]] || deb_options+=(--no-strip)
[[ $profile != release ]] || build=("${undated[@]}" cargo auditable build)
if [[ $profile == test ]]; then
    program=target/debug/rocketmq-agent
    # With a test, crates have the features that the tests need, and none is compiled a second time.
    "${build[@]}" --profile test --locked --bin rocketmq-agent --test layering
else
    "${build[@]}" --profile "$profile" --locked --target "$target" "${PACKAGE_PROGRAMS:---bin=rocketmq-agent}" \
        --config profile.dev.strip=true --config profile.dev.debug=false \
        --config "target.$target.rustflags = ['--remap-path-prefix=$cargo_home=cargo', '--remap-path-prefix=$root=.']"
fi
[[ $# -gt 0 ]] || exit 0

sbom=target/sbom/rocketmq-agent.cdx.json
rm -rf target/sbom && mkdir -p target/sbom
if [[ $profile == release ]]; then
    # It writes one beside each manifest. The program's own names the other crates of this tree too.
    cargo cyclonedx --quiet --format json --spec-version 1.5 --target "$target" --no-build-deps --override-filename sbom
    sed "s,file://$root,file:///rocketmq-agent,g" sbom.json >"$sbom"
    rm -f sbom.json agent/*/sbom.json tests/support/sbom.json
fi
emulator=()
[[ $arch == "$(uname -m)" ]] || emulator=("qemu-$arch-static")
rm -rf target/manual
"${emulator[@]}" "$program" --lang en manual target/manual
packaging/moved.sh target/manual/moved

stage=$out/stage
rm -rf "$stage"
mkdir -p "$stage"
tar -c --exclude=./.git --exclude='./target/*' --mtime="@$SOURCE_DATE_EPOCH" --mode=u=rwX,go=rX . \
    --transform "s,^$program\$,target/$target/release/rocketmq-agent," \
    "$program" target/manual target/sbom | tar -x -C "$stage"
cd "$stage"
[[ -e $sbom ]] || sed -i "\\,$sbom,d" Cargo.toml
mkdir made
cargo deb --quiet "${deb_options[@]}" --no-build --locked --target "$target" --output "$stage/made/" \
    ${DEB_VERSION:+--deb-version "$DEB_VERSION"} >/dev/null
deb=$(echo "$stage"/made/*.deb)
version=$(cargo pkgid | sed 's/.*[#@]//')

# The deb's files, without what only Debian knows.
unpack() { # FOLDER
    dpkg-deb --extract "$deb" "$1"
    rm -r "$1/etc/needrestart" "$1/usr/share/lintian" "$1"/usr/share/doc/*/{copyright,changelog.Debian.gz}
    mv "$1/usr/share/zsh/vendor-completions" "$1/usr/share/zsh/site-functions"
    install -D -m 644 LICENSE "$1/usr/share/licenses/rocketmq-agent/LICENSE"
    chmod -R u=rwX,go=rX "$1"
}

make_rpm() {
    unpack "$stage/tree"
    rpmbuild --quiet -bb --target "$arch-linux" packaging/rpm/rocketmq-agent.spec --define "tree $stage/tree" \
        --define "own_version $version" --define "own_release ${RPM_RELEASE:-1}" --define "_topdir $stage/rpmbuild" \
        --define "_sourcedir $stage/packaging/rpm" --define "_rpmdir $out" --define "_buildhost localhost" \
        --define "_rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm" \
        --define "use_source_date_epoch_as_buildtime 1" --define "clamp_mtime_to_source_date_epoch 1"
}

make_tar() {
    local name=rocketmq-agent-$version-$arch
    unpack "$name"
    cp packaging/tar/install.sh packaging/rpm/{post,postun}.sh "$name"
    tar -c --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX "$name" |
        gzip --no-name >"$out/$name.tar.gz"
}

for format in "$@"; do
    case $format in
    deb) cp "$deb" "$out" ;;
    rpm | tar) "make_$format" ;;
    *) echo "build: no such format: $format" >&2; exit 2 ;;
    esac
done
rm -rf "$stage"
