#!/usr/bin/env bash
# Installs each package of target/dist as docs/install.md says, outside the checkout and without Cargo, and looks a record
# up with it. Without the archive among the packages, HOLLOWCAST_PROGRAM must name the program that publishes the record.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=scripts/dist/common.sh
. scripts/dist/common.sh
project=$root/scripts/dist/project

# prints EXPECTED COMMAND...
prints() {
    local found
    found=$("${@:2}") || fail "\`${*:2}\` has failed, and printed: $found"
    [ "$found" = "$1" ] || fail "\`${*:2}\` has printed '$found' instead of '$1'"
}

# contains TEXT COMMAND...
contains() {
    local found
    found=$("${@:2}") || fail "\`${*:2}\` has failed, and printed: $found"
    [[ $found == *"$1"* ]] || fail "\`${*:2}\` has not printed '$1'"
}

has_files() {
    local file
    for file in "$@"; do [ -s "$file" ] || fail "the package lacks $file"; done
}

# A library that the build has found in Homebrew or in a development package would be missing for users.
needs_only_the_system() {
    local found system='^(/usr/lib/|/System/|ld-linux|lib(c|m|dl|rt|util|pthread|gcc_s|stdc\+\+)\.)'
    if [[ $platform == macos-* ]]; then
        found=$(otool -l "$1" | awk '$1 == "cmd" { loads = $2 == "LC_LOAD_DYLIB" } loads && $1 == "name" { print $2 }')
    else
        found=$(needed_libraries "$1")
    fi
    found=$(printf %s "$found" | grep -vE "$system") || return 0
    fail "$1 needs libraries that users may lack: $found"
}

# Prints the PATH without Rust and without an installed Hollowcast. Other tools in their folders stay, as links.
path_of_a_user() {
    local folder links IFS=:
    for folder in $PATH; do
        if [ -e "$folder/cargo" ] || [ -e "$folder/rustc" ] || [ -e "$folder/hollowcast" ]; then
            links=$(mktemp -d "$work/path.XXXXXX")
            ln -s "$folder"/* "$links"
            rm -f "$links"/{cargo,rust,hollowcast}*
            folder=$links
        fi
        printf %s: "$folder"
    done
    echo "$work/installed/bin"
}

# Replaces the installed programs by scripts that run them under QEMU.
emulate_programs() {
    local name
    for name in hollowcast hollowcast-kv; do
        mv "$work/installed/bin/$name" "$work/installed"
        printf '#!/usr/bin/env bash\nexec %q %q "$@"\n' "$(runner)" "$work/installed/$name" >"$work/installed/bin/$name"
        chmod +x "$work/installed/bin/$name"
    done
}

install_programs() {
    mkdir -p "$work/installed/bin"
    if [[ " $built " == *" archive "* ]]; then
        tar -xzf "$dist/hollowcast-$VERSION-$platform.tar.gz" --strip-components 1 -C "$work/installed"
        if is_foreign; then emulate_programs; fi
    elif [ -f "$program" ]; then
        cp "$program" "$work/installed/bin/hollowcast"
    else
        fail "the tests publish a record with hollowcast; add archive to PACKAGES, or set HOLLOWCAST_PROGRAM to its path"
    fi
    printf 'sku,title,price\nT-1,Teapot,19.5\nT-2,Kettle,35\n' >"$work/items.csv"
    hollowcast publish "$items" "$work/items.csv" --type Item --key sku >"$work/log" 2>&1 || fail "$(cat "$work/log")"
}

test_archive() {
    local name address share=$work/installed/share deadline=$((SECONDS + 120))
    for name in hollowcast hollowcast-kv; do
        contains "$name $VERSION" "$name" --version
        is_foreign || needs_only_the_system "$work/installed/bin/$name"
        has_files "$share/man/man1/$name"{,-get}.1 "$share/zsh/site-functions/_$name" \
            "$share/fish/vendor_completions.d/$name.fish" "$share/bash-completion/completions/$name"
        bash -n "$share/bash-completion/completions/$name"
    done
    has_files "$share"/doc/hollowcast/{LICENSE,NOTICE,THIRD-PARTY}
    grep -q '^openssl-src ' "$share/doc/hollowcast/THIRD-PARTY" || fail "THIRD-PARTY lacks the licence of OpenSSL"
    prints '{"sku":"T-1","title":"Teapot","price":19.5}' hollowcast get "$items" T-1

    address=$(python3 -c 'import socket; print("%s:%d" % socket.create_server(("127.0.0.1", 0)).getsockname())')
    hollowcast-kv serve --listen "$address" --http-listen 127.0.0.1:0 >node.log 2>&1 &
    node=$!
    until hollowcast-kv set T-1 Teapot --cluster "$address" >set.log 2>&1; do
        if ! kill -0 "$node" 2>/dev/null || [ $SECONDS -gt $deadline ]; then
            fail "the key-value store takes no write: $(cat set.log node.log)"
        fi
        sleep 0.2
    done
    prints Teapot hollowcast-kv get T-1 --cluster "$address" --timeout 60s
    stop_node
}

stop_node() {
    if [ -n "$node" ] && kill "$node" 2>/dev/null; then wait "$node" || true; fi
    node=
}

test_python() {
    python3 -m venv --without-pip venv
    pip3 --python venv/bin/python install --quiet --disable-pip-version-check --no-index --find-links "$dist" "$PYTHON_NAME"
    has_files venv/lib/*/site-packages/{hollowcast/_native.pyi,*.dist-info/licenses/{LICENSE,THIRD-PARTY}}
    ls venv/lib/*/site-packages/hollowcast/py.typed >/dev/null
    needs_only_the_system venv/lib/*/site-packages/hollowcast/_native.abi3.so
    prints "$VERSION Teapot" venv/bin/python -c 'import hollowcast, sys
print(hollowcast.__version__, hollowcast.open(sys.argv[1])["Item"]["T-1"]["title"])' "$items"
}

test_node() {
    local modules=$tools/eslint/node_modules
    echo '{}' >package.json
    npm install --offline --no-audit --no-fund --loglevel error --cache cache "$dist/hollowcast-node-$VERSION-$platform.tgz" >/dev/null
    has_files "node_modules/$NPM_NAME"/{LICENSE,NOTICE,THIRD-PARTY}
    needs_only_the_system "node_modules/$NPM_NAME/hollowcast.node"
    hollowcast generate ts "$items" --out .
    sed "s#\"hollowcast#\"$NPM_NAME#" "$project/shop.mts" >shop.mts
    "$modules/.bin/tsc" --strict --skipLibCheck --module nodenext --target esnext --lib esnext \
        --typeRoots "$modules/@types" --types node shop.mts
    prints "Teapot function" node shop.mjs "$items"
}

# Maven gets a local repository of its own, so that it neither uses nor leaves a jar of this version.
test_java() {
    local jar=${MAVEN_GROUP//.//}/hollowcast/$VERSION/hollowcast-$VERSION java
    java=$(command -v java)
    mkdir -p src/main/java && cp "$project/Shop.java" src/main/java
    hollowcast generate java "$items" --out src/main/java
    ln -s "$dist/maven" maven
    sed "s/GROUP/$MAVEN_GROUP/; s/VERSION/$VERSION/" "$project/pom.xml" >pom.xml
    mvn -B -q "-Dmaven.repo.local=$PWD/local" org.apache.maven.plugins:maven-compiler-plugin:3.16.0:compile
    cmp "local/$jar.jar" "maven/$jar.jar"
    contains META-INF/LICENSE jar --list --file "local/$jar.jar"
    prints Teapot java -cp "local/$jar.jar:target/classes" Shop "$items"
    contains META-INF/THIRD-PARTY jar --list --file "maven/$jar-embedded.jar"
    if is_foreign; then
        contains "/Linux-$(java_architecture)/hollowcast" jar --list --file "maven/$jar-embedded.jar"
    else
        prints Teapot env "PATH=${PATH%:*}" "$java" -cp "maven/$jar-embedded.jar:target/classes" Shop "$items"
    fi
    local starter=maven/${MAVEN_GROUP//.//}/hollowcast-spring-boot-starter/$VERSION/hollowcast-spring-boot-starter-$VERSION
    has_files "$starter.pom"
    contains AutoConfiguration.imports jar --list --file "$starter.jar"
}

test_bridge() {
    local jar=$dist/hollow-bridge-$VERSION-all.jar
    has_files "$dist/maven/${MAVEN_GROUP//.//}/hollow-bridge/$VERSION/hollow-bridge-$VERSION".{jar,pom}
    java -cp "$jar" "$project/Produce.java" blobs >log 2>&1 || fail "Hollow has not published: $(cat log)"
    java -jar "$jar" blobs dataset --once >log 2>&1 || fail "the bridge has failed: $(cat log)"
    contains '"title":"Teapot"' hollowcast get dataset T-1 --type Item
}

test_go() {
    local -x GOPROXY=file://$dist/go GONOSUMDB=$GO_MODULE GONOPROXY=none GOMODCACHE=$PWD/.modules GOFLAGS=-modcacherw GOWORK=off
    printf 'module shop\n\ngo 1.27\n' >go.mod
    if [ "$GO_MODULE" = hollowcast ]; then
        # Go asks no proxy for a path without a host.
        unzip -q "$(go_folder)/v$VERSION.zip" -d third_party
        mv "third_party/hollowcast@v$VERSION" third_party/hollowcast
        go mod edit -require "hollowcast@v$VERSION" -replace hollowcast=./third_party/hollowcast
    else
        go get "$GO_MODULE@v$VERSION"
    fi
    hollowcast generate go "$items" --out items
    sed "s#\"hollowcast#\"$GO_MODULE#" "$project/shop.go" >shop.go
    has_files "$(go list -m -f '{{.Dir}}' "$GO_MODULE")/LICENSE"
    prints Teapot env CGO_ENABLED=0 go run -buildvcs=false . "$items"
}

test_chart() {
    local image=${IMAGE:-registry.example.com/hollowcast}:$VERSION
    local render=("$tools/helm/helm" template shop "$dist/hollowcast-chart-$VERSION.tgz" --kube-version 1.30 --set url=s3://shop/items --set reader.allowAnonymous=true)
    [ -n "$IMAGE" ] || render+=(--set "image=$image")
    # The alerts and the dashboard are files beside the templates.
    "${render[@]}" --set monitoring.enabled=true >objects.yaml
    prints "$image" sort -u <(sed -n 's/^ *image: //p' objects.yaml)
    contains "app.kubernetes.io/version: \"$VERSION\"" cat objects.yaml
    contains "alert: Hollowcast" cat objects.yaml
}

[ -f "$dist/SHA256SUMS" ] || fail "$dist has no complete set of packages; run \`make dist\` first"
echo "== checksums"
(cd "$dist" && sha256 --check SHA256SUMS >/dev/null) || fail "files in $dist have changed; run \`make dist\` again"
asked=${PACKAGES:-}
# shellcheck source=/dev/null
. "$dist/SETTINGS"
built=$PACKAGES
for package in $asked; do chosen "$package" || fail "PACKAGES names $package, but $dist has only: $built"; done
PACKAGES=${asked:-$built}
[ "${TARGET:-native}" = native ] || platform=$TARGET
if is_foreign && { chosen python || chosen node; }; then
    fail "the wheel and the addon can only be tried on $platform; choose other packages, as with PACKAGES=\"archive java go\""
fi

need "archive python" python3 "Python 3.15 or newer"
[[ $platform != linux-* ]] || need "archive python node" readelf binutils
need python pip3 pip
need node npm "Node.js 26 or newer"
need "java bridge" javac "a JDK 25 or newer"
need java mvn "Maven 3.10 or newer"
need go go "Go 1.27 or newer"
need go unzip unzip
stop_if_tools_are_missing
if is_foreign; then scripts/servers.sh qemu; fi
if chosen node; then scripts/servers.sh eslint; fi
if chosen chart; then scripts/servers.sh helm; fi

work=$(mktemp -d) node=
trap 'stop_node; rm -rf "$work"' EXIT
items=$work/items
program=$(absolute "${HOLLOWCAST_PROGRAM:-}")
PATH=$(path_of_a_user)
unset "${!HOLLOWCAST_@}" PYTHONPATH NODE_PATH CLASSPATH
export HOLLOWCAST_STATE_DIR=$work/state
cd "$work"
[ "$PACKAGES" = chart ] || install_programs
for package in $PACKAGES; do
    echo "== installing and trying $package"
    mkdir "$work/$package"
    cd "$work/$package"
    "test_$package"
done
echo "== these packages of $VERSION work: $PACKAGES"
