"""Installs a job's requirements into a virtual environment. It runs in the job's sandbox, since packages run code.

Without arguments it prints Python's version, or fails with the reason why it couldn't install anything.
With DIRECTORY [INDEX] it reads requirements.txt there, and leaves env and packages.txt. Its last line says what has failed.
"""

import glob
import importlib.util
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from typing import List

UNREACHABLE = re.compile(r"Retrying \(Retry\(total=0|Max retries exceeded|Read timed out|Connection broken|error sending request"
                         r"|Could not fetch URL|5\d\d Server Error|HTTP error 5\d\d|status server error"
                         r"|Could not resolve host|Failed to connect|429 (Client Error|Too Many)")
CA_BUNDLES = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt")
LIST_PACKAGES = "import importlib.metadata as m\nfor d in m.distributions(): print(d.metadata['Name'], d.version, sep='==')"


def pip_wheel() -> str:
    """Return the wheel that venv would install, or "". pip runs from it too, which saves ten seconds and leaves the environment empty."""
    bundled = os.path.join(sysconfig.get_path("stdlib"), "ensurepip", "_bundled")
    directories = [sysconfig.get_config_var("WHEEL_PKG_DIR") or bundled, bundled, "/usr/share/python-wheels"]
    return next((wheel for directory in directories for wheel in sorted(glob.glob(directory + "/pip-*.whl"), reverse=True)), "")


def check() -> None:
    if sys.version_info < (3, 8):
        sys.exit("its python3 is older than 3.8")
    if not importlib.util.find_spec("venv") or not shutil.which("uv") and not pip_wheel():
        sys.exit("it has neither uv nor Python's venv with pip (on Debian, python3-venv)")
    print(sys.version.split()[0])


def cause(output: str) -> str:
    """Return the last error that isn't mere advice. uv continues one on indented lines, and earlier releases of it begin with a cross."""
    errors = re.findall(r"(?mi)^(?:error:| *\u00d7) (.*(?:\n +\S.*)*)", output)
    errors = [text for text in errors if not text.startswith("ResolutionImpossible")]
    errors = errors or output.strip().splitlines() or ["no reason was given"]
    return " ".join(re.sub(r"[\u2500-\u25ff]", " ", errors[-1].split("cause: ")[-1]).split())


def run(command: List[str]) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          encoding="utf-8", errors="replace")
    if done.returncode == 0:
        return
    unreachable = UNREACHABLE.search(done.stdout)
    print(done.stdout.rstrip(), file=sys.stderr)
    reason = "a server of packages doesn't answer" if unreachable else cause(done.stdout)[:500]
    print("the requirements can't be installed:", reason, file=sys.stderr)
    sys.exit(os.EX_TEMPFAIL if unreachable else os.EX_DATAERR)


def install(directory: str, index: str = "") -> None:
    os.chdir("/tmp")  # the job's own files must not configure what later jobs get
    os.environ.update(HOME="/tmp", UV_LINK_MODE="copy", PIP_DISABLE_PIP_VERSION_CHECK="1")
    for bundle in filter(os.path.isfile, CA_BUNDLES):  # uv would trust only the authorities that it was built with
        os.environ.setdefault("SSL_CERT_FILE", bundle)
    env, uv = os.path.join(directory, "env"), shutil.which("uv")
    python = os.path.join(env, "bin", "python")
    subprocess.run([sys.executable, "-I", "-m", "venv", "--without-pip", env], check=True)
    pip = [python, "-I", pip_wheel() + "/pip", "install", "--no-input"]
    installer = [uv, "pip", "install", "--python", python, "--compile-bytecode"] if uv else pip
    source = ["--no-index", "--find-links", index] if index.startswith("/") else ["--index-url", index] if index else []
    run([*installer, "--quiet", "--no-cache-dir", *source, "--requirement", os.path.join(directory, "requirements.txt")])
    packages = set(subprocess.check_output([python, "-I", "-c", LIST_PACKAGES], universal_newlines=True).split())
    with open(os.path.join(directory, "packages.txt"), "w", encoding="utf-8") as file:
        file.write("\n".join(sorted(packages, key=str.lower)))


if __name__ == "__main__":
    if sys.argv[1:]:
        install(*sys.argv[1:])
    else:
        check()
