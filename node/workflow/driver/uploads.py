"""Tells the files that were sent with a workflow from its results: uploads.py note|list|remove, in the run's directory."""

import contextlib
import glob
import json
import os
import sys
from pathlib import PurePath
from typing import Dict, List, Optional

# What was sent. A resumed run has the first run's, since its own uploads include the results so far.
NOTED = ".starling-uploads"
# A failed run keeps its uploads for --resume, and names them here so that clients can skip them.
UNCHANGED = ".starling-unchanged"

# The size and time of each file, and None for each directory.
Versions = Dict[str, Optional[List[int]]]


def scan(directory: str = "") -> Versions:
    found: Versions = {}
    for entry in os.scandir(directory or "."):
        path = os.path.join(directory, entry.name)
        if path.startswith(".starling-") or path in (".steps", "outputs"):  # cwltool may copy an upload there, with its time
            continue
        if entry.is_dir(follow_symlinks=False):
            found[path] = None
            found.update(scan(path))
        elif entry.name == "table.lock":  # reading a Measurement Set changes it
            found[path] = []
        else:
            status = entry.stat(follow_symlinks=False)
            found[path] = [status.st_size, 0 if entry.is_symlink() else status.st_mtime_ns]
    return found


def above(path: str) -> List[str]:
    return [str(parent) for parent in PurePath(path).parents]


def unchanged() -> List[str]:
    """Lists what was sent and is no part of a result, each directory after its content."""
    with open(NOTED) as file:
        sent, now = json.load(file), scan()
    made = set(path for path, version in now.items() if sent.get(path, []) != version)
    # A directory with an extension is one dataset, as obs.ms is. A part of it would look whole.
    whole = set(parent for path in made for parent in above(path) if PurePath(parent).suffix)
    whole.update(os.path.relpath(os.path.realpath(path)) for path in made if os.path.islink(path))
    needed = made.union(whole, *map(above, made | whole))
    return sorted((path for path in now if path not in needed and whole.isdisjoint(above(path))), reverse=True)


def main(action: str) -> None:
    if action == "note":
        with open(NOTED, "w") as file:
            json.dump(scan(), file)
    elif not os.path.exists(NOTED):  # it has resumed a run of an earlier release
        pass
    elif action == "list":
        with open(UNCHANGED, "wb") as names:
            names.write(b"\0".join(map(os.fsencode, unchanged() + glob.glob(".starling-*"))))
    else:
        for path in unchanged():
            with contextlib.suppress(OSError):  # the workflow has protected it
                (os.rmdir if os.path.isdir(path) and not os.path.islink(path) else os.remove)(path)


if __name__ == "__main__":
    main(*sys.argv[1:])
