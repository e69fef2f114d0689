"""Large outputs of steps stay at the sites that made them, and the next steps go there.

Engines look for outputs in their own directory. So each has a placeholder there: a sparse file of
the right size, which nobody may read. It is replaced by the real file when the engine itself, or a
program in its session, needs the content.
"""

import json
import os
import re
import shutil
import stat
import sys
import threading
import urllib.parse
from pathlib import Path
from typing import Any, Callable, Dict, Iterable, List, Optional

from service import Service

# The backend parameters of a step. Smaller files are sent to the engine; directories are never shared.
PARAMETERS = {"leave_above": str(16 << 20), "mount": "no"}

RESULT = re.compile(r"starling://[^/]+/sessions/([0-9a-f-]{36})/(.*)")


def within(path: str, directory: str) -> bool:
    return path == directory or path.startswith(directory + "/")


def is_placeholder(path: str) -> bool:
    try:
        return os.stat(path).st_mode == stat.S_IFREG
    except (OSError, ValueError):
        return False


def directory_url(entry: Any, path: str) -> str:
    """The URL of a directory, by its path in the step that has made a file."""
    return "/".join(entry["url"].split("/")[:5]) + urllib.parse.quote(path) + "/"


class Placeholders:
    """The placeholders of a run. The index file tells users, and a resumed run, where the files are."""

    def __init__(self, service: Service, index: str) -> None:
        self.service, self.index = service, index
        self.files: Dict[str, Any] = {}  # by path
        self.lock = threading.RLock()
        if os.path.exists(index):
            with open(index) as file:
                for name, entry in json.load(file).items():
                    self.add(os.path.abspath(name), entry)
        sys.addaudithook(self.on_open)

    def add(self, path: str, entry: Any) -> None:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if os.path.lexists(path):
            os.remove(path)
        with open(path, "wb") as file:
            file.truncate(entry["bytes"])
        if "modified" in entry:
            os.utime(path, (entry["modified"], entry["modified"]))
        os.chmod(path, 0)
        self.files[path] = entry

    def add_outputs(self, files: List[Any], roots: Iterable[str], local: Callable[[str], str]) -> None:
        """Makes placeholders for those files of a task that it has left at its site.

        Roots are the outputs that it has declared, and local translates its paths.
        """
        with self.lock:
            for file in files:
                if RESULT.fullmatch(file["url"]):
                    root = next((root for root in roots if within(file["path"], root)), file["path"])
                    self.add(local(file["path"]), {"url": file["url"], "bytes": int(file["size_bytes"]),
                                                   "path": file["path"], "output": root})

    def add_undeclared(self, files: List[Any]) -> None:
        """Does the same for files that a task hasn't declared. Large ones stay at their site for good."""
        with self.lock:
            changed = set(directory for file in files for directory in map(str, Path(file["path"]).parents))
            for entry in self.files.values():
                if entry["output"] in changed:  # the directory at its site is out of date
                    entry["output"] = entry["path"]
            self.add_outputs(files, [], lambda path: path)
            for file in files:
                if RESULT.fullmatch(file["url"]):
                    self.files[file["path"]]["intermediate"] = True

    def below(self, path: str) -> List[str]:
        """Lists the placeholders at or below a path."""
        path = os.path.realpath(path)
        found = [os.path.join(top, name) for top, _, names in os.walk(path) for name in names] if os.path.isdir(path) else [path]
        return [p for p in found if p in self.files and is_placeholder(p)]

    def url(self, path: str) -> Optional[str]:
        """Returns where a step finds a file or directory at its site; None if it is whole here."""
        with self.lock:
            found, path = self.below(path), os.path.realpath(path)
            if not found:
                return None
            for name in found:
                self.files[name]["intermediate"] = True
            first = self.files[found[0]]
            if found[0] == path:
                return str(first["url"])
            remote = first["path"][:len(path) - len(found[0])]
            # What a link led to may lie outside the directory at the site.
            there = urllib.parse.unquote(directory_url(first, remote))
            whole = all(urllib.parse.unquote(self.files[name]["url"]).startswith(there) for name in found)
            if whole and within(remote, first["output"]):  # else several steps have filled the directory
                return directory_url(first, remote)
        self.fetch([path])
        return None

    def fetch(self, paths: Iterable[str]) -> None:
        """Replaces the placeholders at or below some paths by their files."""
        for name in [name for path in paths if self.files for name in self.below(path)]:
            with self.lock:
                if is_placeholder(name):
                    self.replace(name)

    def replace(self, path: str) -> None:
        entry, was = self.files[path], os.stat(path)
        session, name = entry["url"].split("/", 5)[4:]
        partial = os.path.join(os.path.dirname(path), ".starling-partial")
        try:
            with open(partial, "wb") as file:
                self.service.download(f"/sessions/{session}/files/{name}", entry["bytes"], file)
        except Exception as error:
            os.remove(partial)
            raise OSError(f"{entry['url']} can't be fetched: {error}") from None
        os.utime(partial, ns=(was.st_atime_ns, was.st_mtime_ns))
        os.replace(partial, path)

    def on_open(self, event: str, arguments: Any) -> None:
        """Fetches a file that Python is about to read, as the workflow's own code may."""
        if event == "open" and self.files and not isinstance(arguments[0], int) and is_placeholder(arguments[0]):
            self.fetch([os.fsdecode(arguments[0])])

    def remaining(self) -> Dict[str, Any]:
        return {path: entry for path, entry in self.files.items() if is_placeholder(path)}

    def close(self, finished: bool = False) -> None:
        """Removes the placeholders, which must not pass for results, and writes the index.

        A finished run doesn't keep the rest of a directory that lacks files: that would look whole.
        """
        left = self.remaining()
        for path, entry in left.items():
            entry["modified"] = os.path.getmtime(path)
            os.remove(path)
        if finished:
            left = {e["output"]: {"url": e["url"] if e["output"] == e["path"] else directory_url(e, e["output"])} for e in left.values()}
            for output in filter(os.path.isdir, left):
                shutil.rmtree(output)
        if left:
            with open(self.index, "w") as file:
                json.dump({os.path.relpath(path): entry for path, entry in left.items()}, file, indent=1)
        elif os.path.exists(self.index):
            os.remove(self.index)
