"""Runs the installers, and finds out why one has failed."""

import collections
import os
import re
import subprocess
import sys
from typing import Callable, Deque, List

UNREACHABLE = re.compile(r"Retrying \(Retry\(total=0|Max retries exceeded|Read timed out|Connection broken|error sending request"
                         r"|Could not fetch URL|5\d\d Server Error|HTTP error 5\d\d|status server error|returned error: 5\d\d"
                         r"|Could not resolve host|Failed to connect|429 (Client Error|Too Many)|Download error \(\d+\)")
CA_BUNDLES = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt")
KEPT_LINES = 5000
LONGEST_REASON = 500


class Failure(Exception):
    status = os.EX_DATAERR

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason


class Unreachable(Failure):
    status = os.EX_TEMPFAIL


def prepare_environment() -> None:
    os.chdir("/tmp")  # the job's own files must not configure what later jobs get
    os.environ.update(HOME="/tmp", PIP_DISABLE_PIP_VERSION_CHECK="1", GIT_TERMINAL_PROMPT="0", UV_LINK_MODE="copy", UV_NO_PROGRESS="1")
    for name in ("UV_DEFAULT_INDEX", "UV_INDEX_URL"):  # of sites at which uv has read requirements files
        if os.environ.get(name):
            os.environ.setdefault("PIP_INDEX_URL", os.environ[name])
    if os.environ.get("SSL_CERT_FILE"):
        os.environ.setdefault("PIP_CERT", os.environ["SSL_CERT_FILE"])
    for bundle in filter(os.path.isfile, CA_BUNDLES):  # uv would trust only the authorities that it was built with
        os.environ.setdefault("SSL_CERT_FILE", bundle)


def undeclared_import(output: str) -> str:
    module = re.search(r"(?m)^ +ModuleNotFoundError: No module named '([^']+)'", output)
    if not module:
        return ""
    begun = r"(?m)^ *(?:Collecting|Processing|Obtaining|Building wheel for) (?:\S*/)?([\w.-]+?)(?:-\d\S*)?(?![\w.-])"
    packages = re.findall(begun, output[:module.start()]) or ["a package"]
    return f"{packages[-1]} imports {module[1]} while it is built, and doesn't declare that; build its wheel yourself, and name the wheel"


def last_error(output: str) -> str:
    """Return the last error that isn't mere advice. uv continues one on indented lines, and earlier releases of it begin with a cross."""
    errors = re.findall(r"(?mi)^(?:error(?::| +libmamba)| *\u00d7) (.*(?:\n +\S.*)*)", output)
    errors = [text for text in errors if not text.startswith("ResolutionImpossible")]
    errors = re.findall(r"(?m)^ *fatal: (.*)", output) or errors  # pip says only that git has failed
    errors = errors or re.findall(r"(?m)^critical libmamba (.*)", output) or output.strip().splitlines() or ["no reason was given"]
    return " ".join(re.sub(r"[\u2500-\u25ff]", " ", errors[-1].split("cause: ")[-1]).split())


def run(command: List[str], hide_secrets: Callable[[str], str], quiet: bool = False) -> None:
    """Show the command's lines as they come, or if it is quiet, once it has failed."""
    lines: Deque[str] = collections.deque(maxlen=KEPT_LINES)
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          encoding="utf-8", errors="replace") as process:
        for line in process.stdout or ():
            lines.append(hide_secrets(line))
            if not quiet:
                print(lines[-1].rstrip("\n"), file=sys.stderr, flush=True)
    if process.returncode == 0:
        return
    output = "".join(lines)
    if quiet:
        print(output.rstrip(), file=sys.stderr)
    if UNREACHABLE.search(output):
        raise Unreachable("a server of packages doesn't answer")
    raise Failure((undeclared_import(output) or last_error(output))[:LONGEST_REASON])
