"""Finds out what this machine can install."""

import importlib.util
import json
import os
import shutil
import subprocess
import sys
import tempfile

from commands import Failure, Unreachable
from installers import Pip, bundled_wheels
from order import Order


def platform() -> str:
    """Return what compiled packages depend on, as installer.Platform does."""
    library = os.confstr("CS_GNU_LIBC_VERSION") if "CS_GNU_LIBC_VERSION" in os.confstr_names else ""
    return f"{os.uname().machine} {library or ''}".strip()


def why_uv_gets_no_pip(order: Order) -> str:
    try:
        with tempfile.TemporaryDirectory() as order.environment:
            Pip(order).create()
    except Unreachable:
        pass  # jobs are tried again until the index answers
    except Failure:
        return "its Python has no pip, and uv can't get one: install Python's own (on Debian, python3-venv), or add pip to the index"
    return ""


def why_no_uv() -> str:
    if not shutil.which("uv"):
        return "its jobs find no uv"
    return "" if "--no-install-local" in subprocess.getoutput("uv sync --help") else "its uv is too old: it has no --no-install-local"


def check(order: Order) -> None:
    has_pip = bool(bundled_wheels(order.index))
    if not importlib.util.find_spec("venv") or not has_pip and not shutil.which("uv"):
        sys.exit("it has neither uv nor Python's venv with pip (on Debian, python3-venv)")
    json.dump({
        "version": sys.version.split()[0],
        "platform": platform(),
        "fault": "" if has_pip or not order.check else why_uv_gets_no_pip(order),
        "noUV": why_no_uv(),
        "noConda": "" if shutil.which("micromamba") else "its jobs find no micromamba",
    }, sys.stdout)
