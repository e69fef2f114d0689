"""Keeps finished steps, so that a resumed run doesn't repeat them.

cwltool's --cachedir doesn't do: it runs equal steps of one run only once, which is wrong for
random trials, and it misses changes within directories.
"""

import collections
import contextlib
import hashlib
import json
import os
import re
import shutil
from typing import Any, Counter, Dict, Optional, Tuple

from schema_salad.ref_resolver import uri_file_path

# cwltool names literals and anonymous tools anew in every run.
RANDOM_NAME = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


class Checkpoints:
    """A directory for each step, named after its tool and inputs, with its outputs in NAME.json."""

    def __init__(self, top: str, remote: Dict[str, Any]) -> None:
        self.top = top
        self.remote = remote  # files that were left at other sites, whose URLs stand for their content
        self.seen: Counter[str] = collections.Counter()
        self.digests: Dict[str, str] = {}

    def directory(self, description: Any) -> str:
        *tool, inputs = description
        stable = [*self.stable(tool, ("id", "name")), self.stable(inputs, ())]
        key = hashlib.sha256(json.dumps(stable, default=str).encode()).hexdigest()[:32]
        self.seen[key] += 1
        return os.path.join(self.top, f"{key}-{self.seen[key]}")

    def stable(self, value: Any, generated: Tuple[str, ...], member: str = "") -> Any:
        """Returns a value as it is in every run, with the content of the user's files.

        cwltool may have made up the members that generated lists. A UUID elsewhere is the user's, and tells inputs apart.
        """
        if isinstance(value, dict):
            location = str(value.get("location"))
            if location.startswith("_:"):  # a literal, which is named after its location by default
                value = {name: RANDOM_NAME.sub("", inner) if inner in (location, location[2:]) else inner for name, inner in value.items()}
            return sorted((str(name), self.stable(inner, generated, name)) for name, inner in value.items())
        if isinstance(value, list):
            return [self.stable(inner, generated) for inner in value]
        if not isinstance(value, str):
            return value
        if member == "location" and value.startswith("file://"):
            return [value, self.digest(uri_file_path(value))]
        return RANDOM_NAME.sub("", value) if member in generated else value

    def digest(self, path: str) -> str:
        if path not in self.digests:
            content = hashlib.sha256()
            if os.path.isdir(path):
                for name in sorted(os.listdir(path)):
                    inner = os.path.join(path, name)
                    if inner != self.top:
                        content.update(ascii([name, os.readlink(inner) if os.path.islink(inner) else self.digest(inner)]).encode())
            elif path in self.remote:
                content.update(self.remote[path]["url"].encode())
            elif os.path.isfile(path):
                with open(path, "rb") as file:
                    for chunk in iter(lambda: file.read(1 << 20), b""):
                        content.update(chunk)
            self.digests[path] = content.hexdigest()
        return self.digests[path]

    def load(self, directory: str) -> Optional[Any]:
        """Returns the outputs of a step that has finished, or else empties its directory."""
        try:
            with open(directory + ".json") as file:
                return json.load(file)
        except FileNotFoundError:
            shutil.rmtree(directory, ignore_errors=True)
            return None

    def save(self, directory: str, outputs: Any) -> None:
        with open(directory + ".new", "w") as file:
            json.dump(outputs, file)
        os.replace(directory + ".new", directory + ".json")

    def forget(self, path: str) -> None:
        """Has a resumed run repeat the step that made a file."""
        with contextlib.suppress(FileNotFoundError):
            os.remove(os.path.join(self.top, os.path.relpath(path, self.top).partition("/")[0] + ".json"))

    def remove(self) -> None:
        shutil.rmtree(self.top, ignore_errors=True)
