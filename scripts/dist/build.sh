#!/usr/bin/env bash
# Builds the packages that users install into target/dist. CONTRIBUTING.md explains the settings.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=scripts/dist/common.sh
. scripts/dist/common.sh
# shellcheck source=scripts/dist/packages.sh
. scripts/dist/packages.sh
umask 022

all="archive python node java bridge go chart"
compiled="archive python node java"
# The wheel and the addon need at most glibc 2.28, which RHEL 8 has.
glibc=28
: "${PACKAGES:=$all}" "${PROFILE:=release}" "${REPOSITORY:=}" "${IMAGE:=}" "${TARGET:=}"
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
    [ -z "$TARGET" ] || expect TARGET "linux-x86_64|linux-aarch64|native" "linux-x86_64, linux-aarch64 or native"
    expect PYTHON_NAME "${word}[A-Za-z0-9]" "a name such as acme-hollowcast"
    expect NPM_NAME "(@$small/)?$small" "a name such as @acme/hollowcast"
    expect MAVEN_GROUP "$word" "a group such as com.example.hollowcast"
    expect GO_MODULE "hollowcast|$small\\.$small(/$word)*" "a path that begins with a host, such as example.com/acme/hollowcast"
}

has_compiled_code() {
    chosen archive || chosen python || chosen node || chosen java
}

# Sets TARGET, the platform, and the triples of Rust for programs and libraries. A native build has no triples.
choose_target() {
    local built=${HOLLOWCAST_PROGRAM:-}${HOLLOWCAST_KV_PROGRAM:-}${HOLLOWCAST_EXTENSION:-}${HOLLOWCAST_ADDON:-}
    program_triple='' library_triple=''
    if [[ -z $TARGET && -z $built && $host =~ ^linux-(x86_64|aarch64)$ ]] && has_compiled_code; then TARGET=$host; fi
    [ "${TARGET:=native}" != native ] || return 0
    [[ $host == linux-* ]] || fail "TARGET=$TARGET can only be built on Linux; use a container, or leave TARGET out"
    platform=$TARGET program_triple=${TARGET#*-}-unknown-linux-musl library_triple=${TARGET#*-}-unknown-linux-gnu
}

# provide PACKAGES VARIABLE FILE CRATE TRIPLE: sets a variable to the absolute path of a file that these packages contain.
# Unless it names a file that is built already, the crate is noted for the build.
provide() {
    local package path=${!2:-}
    for package in $1; do
        chosen "$package" || continue
        if [ -z "$path" ]; then
            path=$target/${PROFILE/#dev/debug}/$3
            [ -z "$5" ] || path=$cross/$5/${PROFILE/#dev/debug}/$3
            crates+=" $4"
        elif [ ! -f "$path" ]; then
            fail "$2 names $path, which is no file"
        fi
        # The programs read variables with their prefix as settings.
        unset "$2"
        printf -v "$2" %s "$(absolute "$path")"
        provided+=" $2"
        return
    done
}

check_tools() {
    need "$all" git Git
    need "$compiled" cargo "Rust 1.100 or newer"
    need "$compiled" python3 "Python 3.15 or newer"
    [ -z "$crates" ] || need "$compiled" cc "a C compiler"
    [[ $crates != *-cli* && $crates != *-kv* ]] || need "archive java" c++ "a C++ compiler"
    [[ $crates != *-cli* && $crates != *-kv* ]] || need "archive java" perl "Perl, which builds OpenSSL"
    need python pip3 pip
    need python strip binutils
    [[ $platform != linux-* ]] || need "$compiled" readelf binutils
    need node npm "Node.js 26 or newer"
    need "java bridge" javac "a JDK 25 or newer"
    need "java bridge" mvn "Maven 3.10 or newer"
    need go zip zip
    stop_if_tools_are_missing
    git rev-parse --verify --quiet HEAD >/dev/null || fail "only files in Git are packed; run this in a clone"
    scripts/version.sh --check
    if [ "$TARGET" != native ] && has_compiled_code; then
        local remedy="TARGET=$TARGET needs it; TARGET=native builds for this machine without it"
        [[ $crates != *-cli* && $crates != *-kv* ]] || has_rust_target "$program_triple" || fail "$remedy"
        [[ $crates != *-python* && $crates != *-node* ]] || has_rust_target "$library_triple" || fail "$remedy"
        scripts/servers.sh zig || fail "$remedy"
    fi
    if is_foreign && chosen archive; then scripts/servers.sh qemu; fi
    if chosen python; then scripts/servers.sh hatchling; fi
    if chosen chart; then scripts/servers.sh helm; fi
}

compile() (
    # `hollowcast generate` writes these names into imports. Without them, the program is that of `make build`.
    [ "$GO_MODULE" = hollowcast ] || export HOLLOWCAST_GO_MODULE=$GO_MODULE
    [ "$NPM_NAME" = hollowcast ] || export HOLLOWCAST_NPM_NAME=$NPM_NAME
    if [ "$TARGET" = native ]; then compile_natively; else compile_for_target; fi
)

# Cargo builds a dependency again when its features differ, so all crates but the command line are built together.
compile_natively() {
    local crate others=()
    for crate in $crates; do
        if [ "$crate" = hollowcast-cli ]; then cargo build --profile "$PROFILE" --locked; else others+=(--package "$crate"); fi
    done
    [ ${#others[@]} = 0 ] || cargo build --profile "$PROFILE" --locked "${others[@]}"
}

compile_for_target() {
    local crate programs=() libraries=()
    for crate in $crates; do
        case $crate in
            *-cli | *-kv) programs+=(--package "$crate") ;;
            *) libraries+=(--package "$crate") ;;
        esac
    done
    [ ${#programs[@]} = 0 ] || scripts/dist/cross.sh build "$program_triple" --profile "$PROFILE" "${programs[@]}"
    [ ${#libraries[@]} = 0 ] || scripts/dist/cross.sh build "$library_triple.2.$glibc" --profile "$PROFILE" "${libraries[@]}"
}

# Refuses files for which the names and tags of the packages would be wrong.
check_files() {
    local variable file needs
    [[ $platform =~ ^linux-(x86_64|aarch64)$ ]] || return 0
    for variable in $provided; do
        file=${!variable}
        [[ $(LC_ALL=C readelf --file-header "$file" | grep Machine: | tr '[:upper:]-' '[:lower:]_') == *" ${platform#*-}" ]] ||
            fail "$file is not built for $platform; correct TARGET or $variable"
        [ "$TARGET" != native ] || continue
        if [[ $variable == *_PROGRAM ]]; then
            [ -z "$(needed_libraries "$file")" ] || fail "$file is not static; only TARGET=native packs such a program"
        else
            needs=$(needed_glibc "$file")
            [ "${needs:-0}" -le $glibc ] || fail "$file needs glibc 2.$needs instead of 2.$glibc; only TARGET=native packs such a library"
        fi
    done
}

write_checksums() (
    cd "$dist"
    # test.sh reads them.
    for setting in VERSION TARGET PACKAGES REPOSITORY PYTHON_NAME NPM_NAME MAVEN_GROUP GO_MODULE IMAGE; do
        echo "$setting='${!setting}'"
    done >SETTINGS
    find . -type f | cut -c 3- | LC_ALL=C sort | while read -r file; do sha256 "$file"; done >"$work/SHA256SUMS"
    mv "$work/SHA256SUMS" .
)

check_settings
choose_target
crates='' provided='' suffix=so
[[ $platform != macos-* ]] || suffix=dylib
provide "archive java" HOLLOWCAST_PROGRAM hollowcast hollowcast-cli "$program_triple"
provide archive HOLLOWCAST_KV_PROGRAM hollowcast-kv hollowcast-kv "$program_triple"
provide python HOLLOWCAST_EXTENSION "libhollowcast_python.$suffix" hollowcast-python "$library_triple"
provide node HOLLOWCAST_ADDON "libhollowcast_node.$suffix" hollowcast-node "$library_triple"
check_tools

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -rf "$dist" && mkdir -p "$dist"
if has_compiled_code; then
    python3 -B scripts/dist/licences.py ${program_triple:+--target "$program_triple" --zig "$tools/zig/ziglang"} >"$work/THIRD-PARTY"
fi
compile
check_files
for package in $all; do
    chosen "$package" || continue
    echo "== packing $package"
    mkdir "$work/$package"
    cd "$work/$package"
    "pack_$package"
done
write_checksums
echo "== the packages of $VERSION for $platform are in $dist; \`make test-dist\` tries them"
ls "$dist"
