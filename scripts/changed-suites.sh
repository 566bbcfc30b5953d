#!/usr/bin/env bash
# Looks up the files that differ from the commit BASE_COMMIT in scripts/suites.txt. Uncommitted files count too.
#   changed-suites.sh --list    prints the command that the author of the change runs. By default, the base is where
#                               the branch left origin/main.
#   changed-suites.sh --short   prints the suites that CI adds in their short form, or `all`
#   changed-suites.sh --check   fails if the table names a path or a suite that does not exist
set -euo pipefail -o noglob
cd "$(dirname "$0")/.."
table=scripts/suites.txt
rows=$(grep -v -e '^#' -e '^$' "$table")

# row_matches FILE PATHS
row_matches() {
    local path
    for path in $2; do
        # shellcheck disable=SC2053 # A path may be a pattern.
        if [[ $1 == $path || $1 == $path/* ]]; then return 0; fi
    done
    return 1
}

# select_rows BASE: fills `short` and `full`.
select_rows() {
    local files file has_row paths row_short row_full
    # A moved file counts in both of its places.
    files=$({ git diff -z --name-only --no-renames "$1" -- && git ls-files -z --others --exclude-standard; } | tr '\0' '\n')
    short="" full=""
    [ -n "$files" ] || return 0
    while read -r file; do
        has_row=no
        while IFS='|' read -r paths row_short row_full; do
            row_matches "$file" "$paths" || continue
            has_row=yes short+=" $row_short" full+=" $row_full"
        done <<<"$rows"
        if [ "$has_row" = no ]; then
            echo "$table has no row for $file, so CI runs all suites" >&2
            short+=" all"
        fi
    done <<<"$files"
    short=$(unique_words "$short") full=$(unique_words "$full")
}

unique_words() {
    tr ' ' '\n' <<<"$1" | LC_ALL=C sort -u | xargs
}

is_ancestor() {
    git merge-base --is-ancestor "$1" HEAD 2>/dev/null
}

print_short_suites() {
    if ! is_ancestor "${BASE_COMMIT:-}"; then
        echo "the base commit (${BASE_COMMIT:-none}) is not an ancestor of HEAD, so CI runs all suites" >&2
        echo all
        return
    fi
    select_rows "$BASE_COMMIT"
    if [[ " $short " = *" all "* ]]; then echo all; else echo "$short"; fi
}

print_command() {
    local base=${BASE_COMMIT:-$(git merge-base origin/main HEAD 2>/dev/null || echo origin/main)}
    if ! is_ancestor "$base"; then
        echo "$base is not an ancestor of HEAD; set BASE_COMMIT to the commit before your change" >&2
        exit 2
    fi
    select_rows "$base"
    if [ -n "$full" ]; then echo "make test-all SUITES=\"$full\""; fi
    if [ -z "$full" ]; then echo "the changes since $base need no tests beyond those of CI" >&2; fi
}

check_table() {
    local paths short full word unknown=""
    while IFS='|' read -r paths short full; do
        for word in $paths; do
            [ -n "$(git ls-files -- "$word" "$word/*")" ] || unknown+=" $word"
        done
        for word in ${short/ all /}; do
            grep -q "^suite_$word()" scripts/check.sh || unknown+=" $word"
        done
        for word in $full; do
            grep -qE "^(suite|trial)_$word\(\)" scripts/{check,trials}.sh || unknown+=" $word"
        done
    done <<<"$rows"
    if [ -n "$unknown" ]; then
        echo "correct these paths or suites in $table, which do not exist:$unknown" >&2
        exit 1
    fi
}

case $* in
    --list) print_command ;;
    --short) print_short_suites ;;
    --check) check_table ;;
    *) echo "usage: [BASE_COMMIT=COMMIT] $0 --list | --short | --check" >&2 && exit 2 ;;
esac
