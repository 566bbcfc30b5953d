#!/usr/bin/env bash
# changed-suites.sh [--list]: runs in full the suites whose own folders differ from a base commit, or only names them.
#   BASE_COMMIT      the base. On a branch, the default is where it left origin/main. On main, it is the newest commit that is
#                    a day older than HEAD, because a push can bring many commits.
#   BUDGET_SECONDS   the time for all suites, by default 1200. Those that do not fit are named at the end.
set -euo pipefail
cd "$(dirname "$0")/.."

# Each suite, its usual seconds on two cores once the workspace is built, and its folders. Those of which the short run of
# scripts/check.sh sees the least come first. The suites that it runs in full are not here.
suites="
postgres 240 adapters/postgres integration/postgres
kafka 360 adapters/kafka integration/kafka
stores 420 src/store src/announce adapters/nats adapters/kafka integration/tests/stores* integration/tests/buses* integration/tests/faults
kv 480 kv integration/kv
services 180 service runtime integration/tests/services
pages 180 service/src/page integration/tests/page
python 300 bindings/python
spark 420 bindings/python/*spark* src/producer/distributed*
readers 900 bindings/go bindings/java bindings/node bindings/corpus src/agent src/state/view* tests/settings
columns 900 src/unfilled tests/columns
long 900 examples build tests/model* tests/simulation tests/scenarios src/log src/loader src/consumer
docs 300 docs
"

default_base() {
    local fork
    if fork=$(git merge-base origin/main HEAD 2>/dev/null) && [ "$fork" != "$(git rev-parse HEAD)" ]; then
        echo "$fork"
    else
        git rev-list --max-count 1 --first-parent --before "@$(($(git log -1 --format=%ct) - 86400))" HEAD
    fi
}

base=${BASE_COMMIT:-$(default_base)} budget=${BUDGET_SECONDS:-1200}
if [ -z "$base" ]; then
    echo "this clone has no older commit to compare with, so every suite counts as changed; BASE_COMMIT names one" >&2
    base=$(git hash-object -t tree /dev/null)
elif ! git rev-parse --verify --quiet "$base^{commit}" >/dev/null; then
    echo "BASE_COMMIT is '$base', but this clone has no such commit; a shallow one needs \`git fetch --unshallow\`" >&2
    exit 2
fi

passed=() failed=() left_out=()
while read -r -u 3 -a words; do
    [ ${#words[@]} -gt 0 ] || continue
    suite=${words[0]} usual_seconds=${words[1]} folders=("${words[@]:2}")
    # A folder that was renamed would never count as changed again.
    git ls-files --error-unmatch -- "${folders[@]}" >/dev/null
    if git diff --quiet "$base" -- "${folders[@]}"; then continue; fi
    if [ "${1:-}" = --list ]; then echo "$suite" && continue; fi

    remaining=$((budget - SECONDS)) status=0
    if [ "$usual_seconds" -gt "$remaining" ]; then left_out+=("$suite") && continue; fi
    echo "== the suite $suite runs in full, because its folders differ from $base"
    timeout --kill-after 20 "$remaining" scripts/check.sh "$suite" || status=$?
    if [ "$status" = 0 ]; then
        passed+=("$suite")
    # A suite that had three times its usual time is hanging.
    elif [ "$SECONDS" -ge "$budget" ] && [ "$remaining" -lt $((3 * usual_seconds)) ]; then
        echo "== the suite $suite was stopped, because the time is up"
        left_out+=("$suite")
    else
        failed+=("$suite")
    fi
done 3<<<"$suites"

[ "${1:-}" != --list ] || exit 0
echo "== changed suites that passed in full: ${passed[*]:-none}"
[ ${#left_out[@]} = 0 ] || echo "== left out for lack of time; run them with: make test-all SUITES=\"${left_out[*]}\""
[ ${#failed[@]} = 0 ] || { echo "== changed suites that failed: ${failed[*]}" && exit 1; }
