# shellcheck shell=bash disable=SC2154 # build.sh sets the variables.
# One function for each package of build.sh. Each starts in an empty folder, copies its sources there, and gives the copy
# its public name, so the checkout stays as it is.

# copy_sources FOLDER PATTERN...: copies the files in Git that match, and the licence.
copy_sources() {
    local folder=$root/$1 link='\]\(\.\./\.\./' file
    git -C "$folder" ls-files -- "${@:2}" | while read -r file; do
        mkdir -p "$(dirname "$file")"
        install -m 644 "$folder/$file" "$file"
    done
    copy_licence .
    if [ -n "$REPOSITORY" ] && grep -qsE "$link" README.md; then
        edit README.md "$link" "]($REPOSITORY/blob/$(git -C "$root" rev-parse HEAD)/"
    fi
}

copy_licence() {
    mkdir -p "$1"
    install -m 644 "$root/LICENSE" "$root/NOTICE" "$1"
}

# edit FILE PATTERN REPLACEMENT
edit() {
    grep -qE "$2" "$1" || fail "the copy of $1 has no line like '$2'; adapt scripts/dist/packages.sh to the file"
    sed -E "s#$2#$3#g" "$1" >"$work/edited"
    cat "$work/edited" >"$1"
}

pack_archive() {
    local name=hollowcast-$VERSION-$platform program owner=(--uid 0 --gid 0)
    mkdir "$name" && cd "$name" || exit
    mkdir -p bin share/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}
    install -m 755 "$HOLLOWCAST_PROGRAM" bin/hollowcast
    install -m 755 "$HOLLOWCAST_KV_PROGRAM" bin/hollowcast-kv
    for program in hollowcast hollowcast-kv; do
        "$(runner)" "bin/$program" man --out share/man/man1
        "$(runner)" "bin/$program" completions bash >"share/bash-completion/completions/$program"
        "$(runner)" "bin/$program" completions zsh >"share/zsh/site-functions/_$program"
        "$(runner)" "bin/$program" completions fish >"share/fish/vendor_completions.d/$program.fish"
    done
    copy_licence share/doc/hollowcast
    cp "$work/THIRD-PARTY" share/doc/hollowcast
    cd .. || exit
    # Unpacking into /usr/local must not give files to the builder's user, nor change folders that exist. The format
    # and the variable keep the extended attributes of macOS out.
    [[ $(tar --version) != *GNU* ]] || owner=(--owner 0 --group 0)
    find "$name" -type f | LC_ALL=C sort |
        COPYFILE_DISABLE=1 tar -czf "$dist/$name.tar.gz" --format ustar --numeric-owner "${owner[@]}" -T -
}

# Prints the tag of the oldest system that can load a library, so that pip refuses the wheel on older ones.
wheel_platform() {
    local oldest
    if [[ $platform == macos-* ]]; then
        oldest=$(otool -l "$1" | awk '$1 == "cmd" { old = $2 == "LC_VERSION_MIN_MACOSX" }
            $1 == "minos" || old && $1 == "version" { print $2 }')
        # From macOS 11 on, pip knows only major versions.
        echo "$oldest" | awk -F . '{ printf "macosx_%d_%d", ($1 < 11 || $2 == 0 ? $1 : $1 + 1), ($1 < 11 ? $2 : 0) }'
    else
        oldest=$(needed_glibc "$1")
        printf %s "${oldest:+many}linux${oldest:+_2_$oldest}"
    fi
    echo "_${platform#*-}"
}

# maturin cannot pack an extension that is built already, and would compile most dependencies once more.
pack_python() {
    local description
    description=$(grep '^description = ' "$root/bindings/python/Cargo.toml")
    copy_sources bindings/python hollowcast pyproject.toml README.md
    cp "$work/THIRD-PARTY" .
    install -m 755 "$HOLLOWCAST_EXTENSION" hollowcast/_native.abi3.so
    # This machine's strip may not know the processor, and cross.sh strips what it builds.
    is_foreign || strip -x hollowcast/_native.abi3.so
    edit hollowcast/spark.py 'install hollowcast\[' "install ${PYTHON_NAME}["
    edit pyproject.toml '^name = .*' "name = \"$PYTHON_NAME\""
    edit pyproject.toml '^license-files = \[' '&"THIRD-PARTY", '
    edit pyproject.toml '^dynamic = .*' "version = \"$VERSION\"\\"$'\n'"$description"
    [ -z "$REPOSITORY" ] || printf '[project.urls]\nRepository = "%s"\n' "$REPOSITORY" >>pyproject.toml
    printf '[tool.hatch.build.targets.wheel]\npackages = ["hollowcast"]\nignore-vcs = true\nhooks.custom = {}\n' >>pyproject.toml
    cat >hatch_build.py <<END
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

class Tag(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, object]) -> None:
        build_data.update(pure_python=False, tag="cp315-abi3-$(wheel_platform hollowcast/_native.abi3.so)")
END
    PYTHONPATH=$tools/hatchling python3 -B -m hatchling build --target wheel --directory "$dist" >/dev/null
}

pack_node() {
    copy_sources bindings/node lib '*.d.ts' package.json README.md
    cp "$work/THIRD-PARTY" .
    install -m 755 "$HOLLOWCAST_ADDON" hollowcast.node
    edit README.md 'from (["`])hollowcast' "from \\1$NPM_NAME"
    # With os, cpu and libc, npm refuses the package on a platform that could not load its addon.
    node - "$NPM_NAME" "$REPOSITORY" "$TARGET" <<'END'
const [name, repository, target] = process.argv.slice(2);
const { scripts, ...manifest } = require("./package.json");
Object.assign(manifest, { name, os: [process.platform], cpu: [process.arch] });
if (process.platform === "linux") manifest.libc = [process.report.getReport().header.glibcVersionRuntime ? "glibc" : "musl"];
if (target !== "native") Object.assign(manifest, { cpu: [target === "linux-x86_64" ? "x64" : "arm64"], libc: ["glibc"] });
if (repository) manifest.repository = { type: "git", url: repository, directory: "bindings/node" };
manifest.files.push("THIRD-PARTY");
require("node:fs").writeFileSync("package.json", JSON.stringify(manifest, null, 2));
END
    npm pack --loglevel error >/dev/null
    mv ./*.tgz "$dist/hollowcast-node-$VERSION-$platform.tgz"
}

# copy_project FOLDER POM: copies a Maven project, whose file becomes pom.xml.
copy_project() {
    copy_sources "$1" "$2" src/main
    [ "$2" = pom.xml ] || mv "$2" pom.xml
    copy_licence src/main/resources/META-INF
    edit pom.xml '^  <groupId>.*' "  <groupId>$MAVEN_GROUP</groupId>"
    [ -z "$REPOSITORY" ] || edit pom.xml '^  <licenses>' "  <url>$REPOSITORY</url>\\"$'\n''&'
}

# deploy OPTION...: builds the copied project, and adds its jars and sources to the repository in target/dist/maven.
deploy() {
    mvn -B -q -Dmaven.test.skip "$@" package org.apache.maven.plugins:maven-source-plugin:3.4.0:jar-no-fork \
        org.apache.maven.plugins:maven-deploy-plugin:3.2.0:deploy "-DaltDeploymentRepository=dist::file://$work/maven"
    cp -R "$work/maven" "$dist"
}

# deploy_with_library FOLDER POM: deploys a project that depends on the library, which is built beside it but not deployed.
deploy_with_library() {
    local skip='<properties><maven.deploy.skip>true</maven.deploy.skip>'
    copy_project "$1" "$2"
    mkdir library
    (cd library && copy_project bindings/java pom.xml && edit pom.xml '<properties>' "$skip")
    grep -v '<module>' "$root/bindings/pom.xml" >both.xml
    edit both.xml '<modules>' '&<module>library</module><module>pom.xml</module>'
    edit both.xml '<properties>' "$skip"
    deploy -f both.xml
}

pack_java() {
    mkdir bin && cp "$HOLLOWCAST_PROGRAM" bin/hollowcast
    # Only the jar with the program contains what this folder has.
    mkdir -p target/embedded/META-INF && cp "$work/THIRD-PARTY" target/embedded/META-INF
    copy_project bindings/java pom.xml
    if is_foreign; then edit pom.xml '[$][{]os.arch[}]' "$(java_architecture)"; fi
    deploy "-Dhollowcast.bin=$PWD/bin"
    mkdir "$work/starter" && cd "$work/starter" || exit
    deploy_with_library bindings/spring-boot-starter pom.xml
}

pack_bridge() {
    deploy_with_library bindings/hollow-bridge bridge.xml
    cp target/hollow-bridge.jar "$dist/hollow-bridge-$VERSION-all.jar"
}

# The tests stay out, because they read files of the repository.
pack_go() {
    local folder module=$GO_MODULE@v$VERSION import='^(import |[[:space:]]+)"hollowcast([/"])' file
    folder=$(go_folder)
    mkdir -p "$folder" "$module" && cd "$module" || exit
    copy_sources bindings/go '*.go' go.mod README.md ':!*_test.go' ':!internal/corpus' ':!internal/rivals' ':!internal/libraries'
    edit go.mod '^module .*' "module $GO_MODULE"
    grep -rlE "$import" . | while read -r file; do edit "$file" "$import" "\\1\"$GO_MODULE\\2"; done
    cp go.mod "$folder/v$VERSION.mod"
    echo "v$VERSION" >"$folder/list"
    echo "{\"Version\": \"v$VERSION\"}" >"$folder/v$VERSION.info"
    cd "$work/go" || exit
    # Entries for folders would change the module's hash in go.sum.
    zip -q -r -D -X "$folder/v$VERSION.zip" "$module"
}

pack_chart() {
    copy_sources helm/hollowcast .
    [ -z "$IMAGE" ] || edit values.yaml '^image: ""' "image: \"$IMAGE:$VERSION\""
    [ -z "$REPOSITORY" ] || echo "sources: [\"$REPOSITORY\"]" >>Chart.yaml
    "$tools/helm/helm" package . --destination "$work" >/dev/null
    mv "$work/hollowcast-$VERSION.tgz" "$dist/hollowcast-chart-$VERSION.tgz"
}
