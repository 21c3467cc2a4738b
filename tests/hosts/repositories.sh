#!/usr/bin/env bash
# Makes what the old hosts install from: target/packages/signed, with apt and dnf trees and a key that is thrown away. Its
# folder `next` has a later rpm, and `system.rpm` tells rpm on a Debian root what it has.
set -euo pipefail
cd "$(dirname "$0")/../.."
export PACKAGES=$PWD/target/packages/signed
# The tests' own program needs a newer libc than the old hosts have.
[[ ${PACKAGE_PROFILE:-} != test ]] || export PACKAGE_PROFILE=dev
GNUPGHOME=$(mktemp -d)
export GNUPGHOME
trap 'gpgconf --kill all; rm -rf "$GNUPGHOME"' EXIT
gpg --quiet --batch --passphrase '' --quick-generate-key test rsa2048 sign never
rm -rf "$PACKAGES" && mkdir -p "$PACKAGES/next"
packaging/build.sh deb rpm tar
PACKAGES=$PACKAGES/next RPM_RELEASE=2 packaging/build.sh deb rpm
packaging/repositories.sh "$PACKAGES" test
packaging/repositories.sh "$PACKAGES/next" test
rm -r "$PACKAGES"/{,next/}*.{deb,rpm} "$PACKAGES/next/apt"

cat >"$GNUPGHOME/system.spec" <<'SPEC'
Name: systemd
Version: 219
Release: 1
Summary: What a Debian root has without rpm
License: Apache-2.0
BuildArch: noarch
Provides: /bin/sh
%description
%files
SPEC
rpmbuild --quiet -bb "$GNUPGHOME/system.spec" --define "_topdir $GNUPGHOME/build" --define "_rpmdir $PACKAGES" \
    --define "_rpmfilename system.rpm"
