"""Lists the Python packages in an environment, without running their code."""

import glob
import json
import os
import re
from importlib import metadata
from typing import Any, Dict, List

# A package has the fields of installer.Package.
Package = Dict[str, str]


def canonical(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


def read_json(path: str) -> Any:
    with open(path, encoding="utf-8") as file:
        return json.load(file)


def site_directories(prefix: str) -> List[str]:
    return sorted({os.path.realpath(found) for found in glob.glob(prefix + "/lib/p*/site-packages")})


def distributions(prefix: str) -> List[metadata.Distribution]:
    paths = site_directories(prefix)
    for link in glob.glob(prefix + "/lib/p*/site-packages/*.egg-link"):
        with open(link, encoding="utf-8") as file:
            paths.append(file.readline().strip())
    return [found for found in metadata.distributions(path=paths) if found.metadata["Name"]]


def origin(record: Dict[str, Any]) -> Package:
    """Read direct_url.json, or the download_info of pip's report, which has the same form."""
    vcs, archive = record.get("vcs_info", {}), record.get("archive_info", {})
    algorithm, _, digits = archive.get("hash", "").partition("=")
    found = {
        "url": vcs["vcs"] + "+" + record["url"] if vcs else record.get("url", ""),
        "revision": vcs.get("requested_revision", ""),
        "commit": vcs.get("commit_id", ""),
        "sha256": archive.get("hashes", {}).get("sha256", digits if algorithm == "sha256" else ""),
    }
    return {name: value for name, value in found.items() if value}


def reported_origins(report: Dict[str, Any]) -> Dict[str, Package]:
    """Read pip's report. Of a package from an index, only the hash matters."""
    origins = {}
    for item in report.get("install", []):
        found = origin(item["download_info"])
        if not item.get("is_direct"):
            found.pop("url", None)
        if found and "dir_info" not in item["download_info"]:
            origins[canonical(item["metadata"]["name"])] = found
    return origins


def python_packages(prefix: str) -> List[Package]:
    found: Dict[str, Package] = {}
    for d in distributions(prefix):
        record = json.loads(d.read_text("direct_url.json") or "{}")
        is_clone = record.get("url", "").startswith(f"file://{prefix}/src/")  # of an editable repository
        package = {"name": d.metadata["Name"], "version": d.version, **({} if is_clone else origin(record))}
        found.setdefault(canonical(package["name"]), package)
    return list(found.values())


def dependencies(*prefixes: str) -> List[str]:
    return sorted({line for prefix in prefixes for d in distributions(prefix) for line in d.requires or []})


def data_paths(prefix: str) -> List[str]:
    """Return the files that packages have put beside their modules, relative to the prefix."""
    paths = []
    for directory, below, files in os.walk(prefix):
        if directory == prefix:
            below[:] = [name for name in below if name not in ("bin", "lib", "lib64", "src")]
        paths += [os.path.relpath(os.path.join(directory, name), prefix) for name in files]
    return sorted(paths)
