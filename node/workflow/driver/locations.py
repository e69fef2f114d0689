"""Where a step finds data that aren't at the location by which the workflow knows them."""

import copy
import hashlib
import os
import re
import urllib.parse
from typing import Any, Dict, List

from cwltool.builder import content_limit_respected_read
from cwltool.errors import WorkflowException
from cwltool.stdfsaccess import StdFsAccess
from cwltool.utils import get_listing, visit_class
from schema_salad.ref_resolver import file_uri, uri_file_path


def is_remote(location: str) -> bool:
    return "://" in location and not location.startswith("file://")


def data_in(value: Any) -> List[Any]:
    """Lists the File and Directory objects in a value that have a location."""
    found: List[Any] = []
    visit_class(value, ("File", "Directory"), found.append)
    return [data for data in found if "location" in data]


def use_mounted(parameters: Any) -> None:
    """Points the parameters to those data of the sites' stores that are inputs of this session. See data.go."""
    for data in data_in(parameters):
        parent, slash, name = data["location"].rstrip("/").rpartition("/")
        path = os.path.join("/stored-data", hashlib.sha256((parent + slash).encode()).hexdigest()[:16], urllib.parse.unquote(name))
        if os.path.exists(path):
            data["location"] = file_uri(path)


def at_sites(value: Any) -> List[Any]:
    return [data for data in data_in(value) if data["location"].startswith("starling://")]


def list_if_here(fs_access: Any, directory: Any, recursive: bool = True) -> None:
    """Replaces cwltool's get_listing, which it calls unasked: for every valueFrom, and for all inputs in CWL 1.0."""
    for data in [directory] if directory.get("class") == "Directory" else data_in(directory):
        if data["class"] == "Directory" and not data.get("location", "").startswith("starling://"):
            get_listing(fs_access, data, recursive)


class Access(StdFsAccess):
    """Lets a step pass on, as an output, an input that lies at a site."""

    def join(self, path: str, *paths: str) -> Any:
        return paths[-1] if paths and paths[-1].startswith("starling://") else super().join(path, *paths)

    def isfile(self, location: str) -> Any:
        return location.startswith("starling://") or super().isfile(location)

    def isdir(self, location: str) -> Any:
        return location.startswith("starling://") or super().isdir(location)


def check_listing_unused(tool: Any, inputs: Any) -> None:
    """Fails a step that would take a directory at a site for an empty one."""
    for data in at_sites(inputs):
        if data["class"] == "Directory" and "listing" not in data and re.search(r"(?<!self\[0])\.listing\b", str(tool)):
            raise WorkflowException(f"the engine cwltool-tes can't list {data['location']}: write its listing in the parameters, "
                                    "or use the engine cwltool")


def canonical(location: str) -> str:
    return str(file_uri(os.path.realpath(uri_file_path(location)))) if location.startswith("file://") else location.rstrip("/")


class Updates:
    """InplaceUpdateRequirement for a step that can't change the original: it changes a copy, and later steps get that."""

    def __init__(self) -> None:
        self.copies: Dict[str, str] = {}  # locations, by those of the originals

    def add(self, original: str, path: str) -> None:
        if canonical(original) != canonical(file_uri(path)):
            self.copies[canonical(original)] = canonical(file_uri(path))

    def newest(self, location: str) -> str:
        directory = location
        while directory and directory not in self.copies:
            directory = directory.rpartition("/")[0]
        return self.newest(self.copies[directory] + location[len(directory):]) if directory else location

    def apply(self, value: Any) -> Any:
        """Returns inputs or outputs with the newest version of all their data."""
        if not self.copies:
            return value
        value = copy.deepcopy(value)
        for data in data_in(value):
            before = canonical(data["location"])
            if (location := self.newest(before)) != before:
                relocate(data, location)
        return value


def relocate(data: Any, location: str) -> None:
    data["location"] = location
    for stale in ("path", "dirname", "size", "checksum", "http://commonwl.org/cwltool#generation"):
        data.pop(stale, None)
    if data.pop("listing", None) is not None:
        get_listing(StdFsAccess(""), data, recursive=True)
    if "contents" in data:
        with open(uri_file_path(location), "rb") as file:
            data["contents"] = content_limit_respected_read(file)
