#!/usr/bin/env python3
"""Tests the setup scripts and the image's build script on simulated systems."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
REAL = "bash cat chmod cp dirname env find flock grep ln ls mkdir mv realpath rm sed sha256sum sort timeout touch xargs"
FAKE = {
    **dict.fromkeys(("ar", "c++", "cc", "curl", "git", "gzip", "make", "npm", "tar"), "true"),
    "cargo": '[ "$1" != --version ] && echo "$ROCKSDB_COMPILE|$CXXSTDLIB|$ROCKSDB_STATIC|$ROCKSDB_LIB_DIR|$*" || echo cargo 1.999.0',
    "id": "echo 1000",
    "node": "echo v20.19.0",
    "python3": "echo Python 3.10.0",
    "uname": "echo Linux x86_64",
}
UNPACK = """mkdir -p "$1"/{bin,lib/gcc/a/b}; cd "$1"; touch lib/{librocksdb.{a,so},lib{z,zstd}.a,gcc/a/b/libstdc++.a}
for program in bin/{node,npm,npx,openssl}; do echo 'echo v22.22.3' >$program; chmod +x $program; done"""


class Machine(unittest.TestCase):
    """Runs a copy of the scripts in an empty home directory. The PATH contains only REAL and FAKE."""

    def setUp(self) -> None:
        """Simulates a user without root on x86-64 Fedora, with the requirements of the README and no conda client."""
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.home = Path(scratch.name)
        for folder in (".ci", "deploy/image"):
            shutil.copytree(ROOT / folder, self.home / folder)
        for name in ("Cargo.lock", "Cargo.toml"):
            shutil.copy(ROOT / name, self.home)
        (self.home / ".cargo").mkdir()
        (self.home / "bin").mkdir()
        self.settings = self.home / ".cargo/rocksdb.toml"
        self.system = self.home / "os-release"
        self.system.write_text("ID=fedora")
        for name in REAL.split():
            (self.home / "bin" / name).symlink_to(shutil.which(name) or name)
        for name, body in FAKE.items():
            self.fake(f"bin/{name}", body)
        self.fake(".ci/conda-unpack", f"cat >/dev/null; {UNPACK}")

    def fake(self, name: str, body: str) -> None:
        """Replaces a program, without writing through a link to the real one."""
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        path.write_text(f"#!/usr/bin/env bash\n{body}\n")
        path.chmod(0o755)

    def shell(self, command: str, status: int = 0) -> str:
        """Checks a command's exit status and returns its output."""
        environment = {"HOME": str(self.home), "PATH": f"{self.home}/bin", "OS_RELEASE": str(self.system), "LIBCLANG_PATH": "/"}
        result = subprocess.run(
            ["bash", "-ec", command], cwd=self.home, env=environment, input="", check=False, capture_output=True, text=True, timeout=120
        )
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stderr + result.stdout


class Requirements(Machine):
    """Tests .ci/setup and .ci/need."""

    def test_one_message_has_everything_and_the_command_for_the_system(self) -> None:
        """Nothing is downloaded before it."""
        self.shell("rm bin/{c++,python3,git}")
        self.fake("bin/cargo", "echo cargo 1.75.0")
        for system, command in (
            ("ID=debian", "apt-get install g++ python3 python3-pip git"),
            ("ID=ubuntu\nID_LIKE=debian", "apt-get install g++ python3 python3-pip git"),
            ('ID=rocky\nID_LIKE="rhel fedora"', "dnf install gcc-c++ python3 python3-pip git"),
            ("ID=arch", "pacman -S --needed gcc python python-pip git"),
            ("ID=opensuse-leap", "zypper install gcc-c++ python3 python3-pip git"),
            ("ID=nixos", "Debian packages g++ python3 python3-pip git"),
        ):
            self.system.write_text(system)
            output = self.shell(".ci/setup test", 1)
            self.assertIn(f"{command}\n", output)
            self.assertIn("rustup update", output)
            self.assertEqual("apt-get" in output, "debian" in system)
        self.assertFalse((self.home / ".cache").exists())

    def test_an_old_python_is_reported(self) -> None:
        """Versions are compared as numbers."""
        self.fake("bin/python3", "echo Python 3.9.18")
        self.assertIn("Python 3.10 or newer", self.shell(".ci/setup", 1))

    def test_macos_is_referred_to_compose(self) -> None:
        """No package would make the scripts work there."""
        self.fake("bin/uname", "echo Darwin arm64")
        self.assertIn("docker compose up", self.shell(".ci/setup", 1))

    def test_only_ci_needs_venv(self) -> None:
        """Ubuntu has it in a separate package."""
        self.system.write_text("ID=ubuntu")
        self.fake("bin/python3", "[[ $* != *ensurepip* ]] && echo Python 3.10.12")
        self.shell(".ci/setup test")
        self.assertIn("python3-venv", self.shell(".ci/setup ci", 1))

    def test_root_installs_packages_and_checks_again(self) -> None:
        """An installation that does not provide the program is a failure."""
        self.system.write_text("ID=debian")
        self.fake("bin/id", "echo 0")
        self.fake("bin/apt-get", "[[ $* != *install*maven ]] || cp bin/cc bin/mvn")
        self.shell(".ci/need mvn")
        self.shell(".ci/need jq", 1)

    def test_the_browser_is_optional_and_found_under_each_name(self) -> None:
        """A launcher without a browser does not count."""
        self.fake("bin/chromium-browser", "false")
        self.assertIn("dnf install chromium", self.shell(".ci/setup test"))
        for name in ("chromium-browser", "chromium", "google-chrome-stable"):
            self.assertEqual(self.shell(f"cp bin/cc bin/{name}; .ci/setup test; rm bin/{name}"), "")

    def test_servers_are_installed_with_an_old_pip(self) -> None:
        """Ubuntu 22.04 has pip 22.0."""
        self.fake("bin/python3", "[[ $* != *--root-user-action* ]]")
        self.assertEqual(self.shell(".ci/servers; test -e .cache/messenger/servers/python/wanted"), "")


class Node(Machine):
    """Tests .ci/node."""

    def test_an_unsupported_version_is_replaced_once(self) -> None:
        """Only Node.js's own programs are added to the PATH."""
        for version, used in (("18.19.1", "22.22.3"), ("21.7.0", "22.22.3"), ("22.11.0", "22.22.3"), ("24.0.0", "24.0.0")):
            self.fake("bin/node", f"echo v{version}")
            self.shell("rm -rf .cache; .ci/setup release")
            self.assertEqual(self.shell(".ci/node; source .ci/lib; node --version; ! have openssl"), f"v{used}\n")

    def test_the_build_stops_without_node(self) -> None:
        """Otherwise, the binary would have no web client."""
        self.shell("rm bin/node; mkdir -p web sdk/{typescript,react} node/admin/src/console/tokens.css")
        self.fake(".ci/conda-unpack", "false")
        for command in (".ci/setup", ".ci/web"):
            self.assertIn("cannot download Node.js", self.shell(command, 1))
        self.fake("bin/uname", "echo Linux aarch64")
        self.assertIn("  - Node.js", self.shell(".ci/setup", 1))


class Image(Machine):
    """Tests deploy/image/compile.sh."""

    def test_the_arguments_select_the_build(self) -> None:
        """The default is optimized, without PGO."""
        for program in (".ci/web", "node/scripts/pgo.sh", "bin/install", "bin/ldd"):
            self.fake(program, 'echo "$0 $*"')
        for arguments, status, expected in (
            ("", 0, "--release\n.*/release/messenger"),
            ("PGO=1", 0, "pgo.sh \n.*/release/messenger"),
            ("BUILD_PROFILE=dev", 0, "--bin messenger\n.*/debug/messenger"),
            ("BUILD_PROFILE=dev PGO=1", 2, "requires release"),
        ):
            self.assertRegex(self.shell(f"{arguments} deploy/image/compile.sh out", status), expected)


class RocksDb(Machine):
    """Tests .ci/rocksdb and .ci/release-cargo."""

    def test_packages_are_downloaded_once_per_set_of_pins(self) -> None:
        """This also fails if the pins do not match the version in Cargo.lock."""
        self.assertIn("downloading", self.shell(".ci/rocksdb"))
        self.assertTrue(Path(self.settings.read_text().split('"')[1], "librocksdb.so").exists())
        self.assertEqual(self.shell(".ci/rocksdb"), "")
        self.assertIn("downloading", self.shell("echo shared 0 another >>.ci/rocksdb.lock; .ci/rocksdb"))

    def test_advice_precedes_a_build_from_source(self) -> None:
        """Each cause has its own advice."""
        for program, body, advice in (
            (".ci/conda-unpack", "false", "the download failed"),
            ("bin/uname", "echo Linux aarch64", "install micromamba"),
        ):
            self.settings.touch()
            self.fake(program, body)
            self.assertIn(advice, self.shell(".ci/rocksdb"))
            self.assertFalse(self.settings.exists())

    def test_arm_uses_a_conda_client_only_for_development(self) -> None:
        """A release never links unpinned packages."""
        self.fake("bin/uname", "echo Linux aarch64")
        self.fake("bin/mamba", 'mkdir -p "$5/lib"; touch "$5/lib/librocksdb.so"')
        self.fake("bin/cc", "echo Cargo.lock")
        self.shell(".ci/rocksdb")
        self.assertIn("1|static:-bundle=stdc++|||build", self.shell(".ci/release-cargo build"))
        self.assertTrue(self.settings.exists())
        self.fake("bin/cc", "echo libstdc++.a")
        self.assertIn("libstdc++-static", self.shell(".ci/release-cargo build", 1))

    def test_a_release_replaces_an_unmarked_directory(self) -> None:
        """Cargo receives the feature before any `--`."""
        link = Path(self.shell(".ci/rocksdb static").splitlines()[-1])
        (link.parent / ".installed").rename(link / "stale")
        self.assertIn(f"\n||1|{link}|test --features rocksdb/snappy -- a", self.shell(".ci/release-cargo test -- a"))
        self.assertFalse((link / "stale").exists())

    def test_a_wrong_checksum_stops_the_build(self) -> None:
        """The real .ci/conda-unpack runs, with a fake pip and a library that downloads the wrong content."""
        shutil.copy(ROOT / ".ci/conda-unpack", self.home / ".ci")
        self.fake("bin/python3", f'[ "$1" = -c ] || PYTHONPATH=$HOME exec "{sys.executable}" "$@"')
        (self.home / "pip.py").touch()
        library = self.home / "rattler"
        library.mkdir()
        (library / "__init__.py").write_text("from unittest.mock import MagicMock\nClient = Channel = networking = MagicMock()")
        (library / "package_streaming.py").write_text("async def download_to_path(client, url, path): path.write_text('wrong')")
        for command in (".ci/rocksdb", ".ci/release-cargo build"):
            self.assertIn("has the SHA-256 checksum", self.shell(command, 1))
        self.assertEqual([path for path in (self.home / ".cache/messenger").iterdir() if path.is_dir()], [])


if __name__ == "__main__":
    unittest.main()
