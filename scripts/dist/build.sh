#!/usr/bin/env bash
# Builds the packages that users install into target/dist. docs/install.md explains them, and the settings.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=scripts/dist/common.sh
. scripts/dist/common.sh
# shellcheck source=scripts/dist/packages.sh
. scripts/dist/packages.sh
umask 022

all="archive python node java bridge go chart"
: "${PACKAGES:=$all}" "${PROFILE:=release}" "${REPOSITORY:=}" "${IMAGE:=}"
: "${PYTHON_NAME:=hollowcast}" "${NPM_NAME:=hollowcast}" "${MAVEN_GROUP:=hollowcast}" "${GO_MODULE:=hollowcast}"
REPOSITORY=${REPOSITORY%/} REPOSITORY=${REPOSITORY%.git}
VERSION=$(scripts/version.sh)

# expect SETTING PATTERN EXAMPLE
expect() {
    [[ ${!1} =~ ^($2)$ ]] || fail "$1 is '${!1}'; expected $3"
}

check_settings() {
    local package word='[A-Za-z0-9][A-Za-z0-9._-]*' small='[a-z0-9][a-z0-9._-]*'
    for package in $PACKAGES; do
        [[ " $all " == *" $package "* ]] || fail "PACKAGES names $package; choose among: $all"
    done
    [ -z "$REPOSITORY" ] ||
        expect REPOSITORY "https?://$word(:[0-9]+)?(/~?$word)*" "an address such as https://git.example.com/acme/hollowcast"
    [ -z "$IMAGE" ] ||
        expect IMAGE "($small(:[0-9]+)?/)?$small(/$small)*" "a name without a tag, such as registry.example.com/hollowcast"
    expect PYTHON_NAME "${word}[A-Za-z0-9]" "a name such as acme-hollowcast"
    expect NPM_NAME "(@$small/)?$small" "a name such as @acme/hollowcast"
    expect MAVEN_GROUP "$word" "a group such as com.example.hollowcast"
    expect GO_MODULE "hollowcast|$small\\.$small(/$word)*" "a path that begins with a host, such as example.com/acme/hollowcast"
}

# provide PACKAGES VARIABLE FILE CRATE: sets a variable to the absolute path of a file that these packages contain.
# Unless it names a file that is built already, the crate is noted for the build.
provide() {
    local package path=${!2:-}
    for package in $1; do
        chosen "$package" || continue
        if [ -z "$path" ]; then
            path=$target/${PROFILE/#dev/debug}/$3
            crates+=" $4"
        elif [ ! -f "$path" ]; then
            fail "$2 names $path, which is no file"
        fi
        # The programs read variables with their prefix as settings.
        unset "$2"
        printf -v "$2" %s "$(absolute "$path")"
        return
    done
}

check_tools() {
    local compiled="archive python node java"
    need "$all" git Git
    need "$compiled" cargo "Rust 1.90 or newer"
    need "$compiled" python3 "Python 3.10 or newer"
    [ -z "$crates" ] || need "$compiled" cc "a C compiler"
    [[ $crates != *-cli* && $crates != *-kv* ]] || need "archive java" c++ "a C++ compiler"
    [[ $crates != *-cli* && $crates != *-kv* ]] || need "archive java" perl "Perl, which builds OpenSSL"
    need python pip3 pip
    need python strip binutils
    [[ $platform != linux-* ]] || need python objdump binutils
    need node npm "Node.js 20 or newer"
    need "java bridge" javac "a JDK 17 or newer"
    need "java bridge" mvn Maven
    need go zip zip
    stop_if_tools_are_missing
    git rev-parse --verify --quiet HEAD >/dev/null || fail "only files in Git are packed; run this in a clone"
    scripts/version.sh --check
    if chosen python; then scripts/servers.sh hatchling; fi
    if chosen chart; then scripts/servers.sh helm; fi
}

# Cargo builds a dependency again when its features differ, so all crates but the command line are built together.
compile() (
    # `hollowcast generate` writes these names into imports. Without them, the program is that of `make build`.
    [ "$GO_MODULE" = hollowcast ] || export HOLLOWCAST_GO_MODULE=$GO_MODULE
    [ "$NPM_NAME" = hollowcast ] || export HOLLOWCAST_NPM_NAME=$NPM_NAME
    others=()
    for crate in $crates; do
        if [ "$crate" = hollowcast-cli ]; then cargo build --profile "$PROFILE" --locked; else others+=(--package "$crate"); fi
    done
    [ ${#others[@]} = 0 ] || cargo build --profile "$PROFILE" --locked "${others[@]}"
)

write_checksums() (
    cd "$dist"
    # test.sh reads them.
    for setting in VERSION PACKAGES REPOSITORY PYTHON_NAME NPM_NAME MAVEN_GROUP GO_MODULE IMAGE; do
        echo "$setting='${!setting}'"
    done >SETTINGS
    find . -type f | cut -c 3- | LC_ALL=C sort | while read -r file; do sha256 "$file"; done >"$work/SHA256SUMS"
    mv "$work/SHA256SUMS" .
)

check_settings
crates='' suffix=so
[[ $platform != macos-* ]] || suffix=dylib
provide "archive java" HOLLOWCAST_PROGRAM hollowcast hollowcast-cli
provide archive HOLLOWCAST_KV_PROGRAM hollowcast-kv hollowcast-kv
provide python HOLLOWCAST_EXTENSION "libhollowcast_python.$suffix" hollowcast-python
provide node HOLLOWCAST_ADDON "libhollowcast_node.$suffix" hollowcast-node
check_tools

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -rf "$dist" && mkdir -p "$dist"
if chosen archive || chosen python || chosen node || chosen java; then
    python3 -B scripts/dist/licences.py >"$work/THIRD-PARTY"
fi
compile
for package in $all; do
    chosen "$package" || continue
    echo "== packing $package"
    mkdir "$work/$package"
    cd "$work/$package"
    "pack_$package"
done
write_checksums
echo "== the packages of $VERSION are in $dist; \`make test-dist\` tries them"
ls "$dist"
