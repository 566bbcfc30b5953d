"""Runs .ci/run in a tiny repository whose suites only print their names, to test its selection and its cache."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ALL = []
ALWAYS = ["lints", "released", "long"]
TABLE = """
src | all | long simulation
kv | kv deployment | kv chaos
*.md | docs |
docs/kv.md | kv |
"""


class Ci(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone, self.cache = self.home / "clone", self.home / "hollowcast-ci"
        shutil.copytree(ROOT / ".ci", self.clone / ".ci")
        self.write("scripts/changed-suites.sh", (ROOT / "scripts/changed-suites.sh").read_text())
        self.write("scripts/suites.txt", TABLE)
        self.write("scripts/check.sh", '#!/bin/sh\necho "$@"\neval "$DURING_SUITES"')
        self.write("Makefile", "test:\n\t@$(DURING_TESTS)\n")
        self.write("Cargo.toml", '[package]\nname = "own"\nedition = "2024"\n[workspace]')
        self.write("src/main.rs", "fn main() {}")
        for name in ["scripts/servers.sh", ".cargo/config.toml", "kv/node.rs"]:
            self.write(name, f"# {name}")
        for runtime in ["java", "node", "go", "dpkg-query"]:
            self.write(f"../bin/{runtime}", "#!/bin/sh\necho 1")
        self.use_a_small_cache_on_a_large_disk()
        self.shell("cargo generate-lockfile --offline && git init")
        self.commit()
        self.assertEqual(self.ci(), ALL)

    def use_a_small_cache_on_a_large_disk(self):
        self.write("../bin/du", "#!/bin/sh\necho 15GB")
        self.write("../bin/df", "#!/bin/sh\necho Avail 10GB")

    def write(self, name, text):
        path = self.clone / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def shell(self, command, status=0, **variables):
        environment = {name: os.environ[name] for name in os.environ.keys() & {"HOME", "CARGO_HOME", "RUSTUP_HOME"}}
        environment |= {
            "PATH": f"{self.home}/bin:{os.environ['PATH']}",
            "XDG_CACHE_HOME": str(self.home),
            "GIT_CONFIG_GLOBAL": os.devnull,
            **variables,
        }
        result = subprocess.run(
            command, shell=True, cwd=self.clone, env=environment, capture_output=True, text=True, timeout=300, check=False
        )
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout

    def commit(self, *changed):
        for name in changed:
            self.write(name, "// changed")
        self.shell("git add --all && git -c user.name=tests -c user.email=tests@example.com commit -m change")

    def ci(self, status=0, **variables):
        """Returns the suites that CI has asked for."""
        lines = self.shell(".ci/run", status, **variables).splitlines()
        [suites] = [line.split()[1:] for line in lines if line.startswith("--short")]
        return suites

    def test_changes_since_the_last_pass_select_suites(self):
        self.commit("docs/kv.md")
        self.commit("README.md")
        self.assertEqual(self.ci(), [*ALWAYS, "docs", "kv"])
        self.assertEqual(self.ci(), ALWAYS)
        self.commit("src/log.rs", "docs/guide.md")
        self.assertEqual(self.ci(), ALL)

    def test_a_moved_file_counts_in_both_places(self):
        self.shell("git mv kv/node.rs node.md")
        self.assertEqual(self.ci(), [*ALWAYS, "deployment", "docs", "kv"])

    def test_in_doubt_all_suites_run(self):
        self.commit("README.md")
        self.ci()
        self.shell("git reset --hard HEAD~")
        self.assertEqual(self.ci(), ALL)
        self.assertEqual(self.ci(BASE_COMMIT="0123abcd"), ALL)
        self.write("../bin/dpkg-query", "#!/bin/sh\necho 2")
        self.assertEqual(self.ci(), ALL)
        self.write("kv-tools/untracked.rs", "")
        self.assertEqual(self.ci(), ALL)

    def test_only_a_whole_green_run_on_a_clean_tree_counts(self):
        self.commit("README.md")
        self.ci(status=1, DURING_TESTS="false")
        self.ci(status=1, DURING_SUITES="false")
        self.assertEqual(self.ci(BASE_COMMIT="HEAD"), ALWAYS)
        self.ci(DURING_SUITES="echo >>README.md && git checkout README.md")
        self.shell("git config status.showUntrackedFiles no")
        self.ci(DURING_SUITES="touch draft.md")
        self.ci(DURING_SUITES="rm draft.md")
        self.assertEqual(self.ci(), [*ALWAYS, "docs"])

    def test_only_dependencies_outlast_a_run(self):
        self.ci(DURING_TESTS="cargo build --offline")
        target = self.cache / "target"
        self.assertTrue((target / "debug/own").exists())
        self.assertTrue(any(target.glob("debug/build/own/*/out/own*")), "Cargo has changed the layout of its folder")
        dependency = "debug/build/serde/1/out/libserde-1.rlib"
        for name in [dependency, "debug/build/hollowcast-gone/1/out/test-1", "debug/gone", "gone"]:
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            (target / name).touch()
        self.ci()
        self.assertEqual([*target.rglob("own*"), *target.rglob("*gone*")], [])
        self.assertTrue((target / dependency).exists())

    def test_the_cache_is_emptied(self):
        for program, output in [("du", "16GB"), ("df", "Avail 9GB"), ("java", "2")]:
            with self.subTest(program):
                (self.cache / "tool").touch()
                self.write(f"../bin/{program}", f"#!/bin/sh\necho {output}")
                self.assertEqual(self.ci(), ALL)
                self.assertFalse((self.cache / "tool").exists())
                self.use_a_small_cache_on_a_large_disk()

    def test_variables_cannot_narrow_a_run(self):
        self.ci(DURING_SUITES='[ -z "$PYTEST_ADDOPTS$HOLLOWCAST_PROGRAM" ]', PYTEST_ADDOPTS="-x", HOLLOWCAST_PROGRAM="old")

    def test_a_run_locks_the_cache(self):
        self.ci(DURING_SUITES=f"! flock --nonblock '{self.cache}.lock' true")

    def test_the_author_gets_the_commands_of_the_full_suites(self):
        self.commit("kv/café.rs", "src/log.rs")
        listed = self.shell("scripts/changed-suites.sh --list", BASE_COMMIT="HEAD~")
        self.assertEqual(listed, 'make test-all SUITES="chaos kv long simulation"\n')


if __name__ == "__main__":
    unittest.main()
