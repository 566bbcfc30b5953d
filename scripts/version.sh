#!/usr/bin/env bash
# The version of Hollowcast is workspace.package.version in Cargo.toml. Some files cannot refer to it, and repeat it.
#   scripts/version.sh            prints the version
#   scripts/version.sh --check    fails if a file repeats another number
#   scripts/version.sh 0.3.1      sets the number in all these files
# shellcheck disable=SC2317 # each_copy calls the actions.
set -euo pipefail
cd "$(dirname "$0")/.."
number='[0-9]+\.[0-9]+\.[0-9]+'
version=$(sed -nE "s/^version = \"($number)\"\$/\\1/p" Cargo.toml)
result=0

# each_copy ACTION: calls ACTION with each file that has the number, and with a pattern for the text before it.
each_copy() {
    local file
    "$1" Cargo.toml '^version = "'
    "$1" bindings/node/package.json '^  "version": "'
    "$1" bindings/java/pom.xml '^  <version>'
    "$1" bindings/hollow-bridge/bridge.xml '^  <version>'
    "$1" bindings/spring-boot-starter/pom.xml '^  <version>'
    "$1" bindings/spring-boot-starter/README.md '^  <version>'
    "$1" helm/hollowcast/Chart.yaml '^(version|appVersion): '
    for file in $(git ls-files '*Cargo.toml'); do
        "$1" "$file" '^hollowcast[a-z-]* = [{].*version = "='
    done
    # The names of packages and images. Sentences about an older release do not match.
    for file in $(git ls-files '*.md' ':!CHANGELOG.md' ':!docs/upgrading.md' ':!tests'); do
        "$1" "$file" '(hollowcast|hollowcast-node|hollowcast-chart|hollow-bridge|spring-boot-starter)(-|:|/|@v|/@v/v)'
    done
}

check() {
    local found
    found=$(grep -noE "$2$number" "$1" | grep -vE "[^0-9]${version//./\\.}\$") || return 0
    echo "$1 does not have the version $version; run scripts/version.sh $version" >&2
    echo "$found" >&2
    result=1
}

# Our crates use each other's modules `internal`, which may change in any release.
check_pins() {
    git grep -nE '^hollowcast[a-z-]* = [{].*version = "[^=]' -- '*Cargo.toml' >&2 || return 0
    echo "the dependencies above must have version = \"=$version\"" >&2
    result=1
}

update() {
    local text
    text=$(sed -E "s#($2)$number#\\1$version#g" "$1")
    [ "$text" = "$(cat "$1")" ] || printf '%s\n' "$text" >"$1"
}

if [ $# = 0 ]; then
    echo "$version"
elif [ "$1" = --check ]; then
    each_copy check
    check_pins
elif [[ $1 =~ ^$number$ ]]; then
    version=$1
    each_copy update
    cargo update --workspace --quiet
else
    echo "expected --check or a version such as 0.3.1, found $1" >&2
    result=2
fi
exit "$result"
