"""Runs in a step of Snakemake: undeclared.py DECLARED LINKS COMMAND...

Rules often write files that they don't declare, such as an index beside its table. This runs the command,
and makes a link in the directory LINKS to each such file, so that the task delivers it.
DECLARED is a JSON file with the paths that are delivered anyway.
"""

import json
import os
import subprocess
import sys
from typing import Dict, Set, Tuple

# Reading a Python module writes the first, and reading a Measurement Set the second.
IGNORED = ("__pycache__", "table.lock")


def scan(directory: str, skipped: Set[str]) -> Dict[str, Tuple[int, int, bool]]:
    """Returns the time and size of each file and link, and whether a link leads anywhere. Hidden directories have only caches."""
    found = {}
    for entry in os.scandir(directory):
        if entry.path in skipped or entry.name in IGNORED:
            continue
        if entry.is_symlink() or entry.is_file():
            status = entry.stat(follow_symlinks=False)
            found[entry.path] = status.st_mtime_ns, status.st_size, os.path.exists(entry.path)
        elif entry.is_dir() and not entry.name.startswith("."):
            found.update(scan(entry.path, skipped))
    return found


def main(declared: str, links: str, *command: str) -> int:
    with open(declared) as file:
        skipped = set(json.load(file))
    before = scan(os.getcwd(), skipped)
    code = subprocess.call(command)
    for path, status in scan(os.getcwd(), skipped).items():
        if before.get(path) != status:
            link = os.path.join(links, os.path.relpath(path))
            os.makedirs(os.path.dirname(link), exist_ok=True)
            os.symlink(os.readlink(path) if os.path.islink(path) else os.path.relpath(path, os.path.dirname(link)), link)
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
