"""Short spellings of places in homes and stores, as `starling run` takes them: home:PATH, proposal:PATH, STORE@NODE:PATH."""

from __future__ import annotations

import os
import re
from typing import Any
from urllib.parse import quote, unquote_to_bytes

from .errors import NodeError, Unreachable
from .node import Node
from .options import is_collection, word

# A site's store needs its node, since SCOPE:NAME is a dataset of a catalogue.
_SHORT = re.compile(r"(?s)(?:(home|proposal)|([a-z0-9][a-z0-9-]*)@([A-Za-z0-9][A-Za-z0-9-]*)):(?!//)(.*)")


def expand_input(node: Node, text: str) -> str:
    """Replace a short spelling in a value of `data` by its location. A local file of that name comes first."""
    if os.path.lexists(text) or not _SHORT.fullmatch(text):
        return text
    mount = text.rfind(":/")
    if mount <= text.index(":"):
        mount = len(text)
    return _location(node, text[:mount]) + text[mount:]


def is_site_directory(workdir: Any) -> bool:
    """Report whether a value of `workdir` names a directory at a site. A local one of that name comes first."""
    return isinstance(workdir, str) and bool(_SHORT.fullmatch(workdir) or workdir.startswith("starling://")) and not os.path.isdir(workdir)


def expand_output(node: Node, text: str) -> str:
    """Likewise for a value of `output`."""
    if _SHORT.fullmatch(text):
        raise ValueError(f"output: specify which directory or file to send there, as in 'results={text}'")
    path, equals, place = text.partition("=")
    return path + equals + _location(node, place)


def literally(node: Node, proposal: str | None, text: str) -> str:
    """Return the location, which has no wildcards, of a stored file of exactly this name; or else the text."""
    if not _SHORT.fullmatch(text):
        return text
    try:
        location = _location(node, text)
        holder, store, path = location.removeprefix("starling://").split("/", 2)
        headers = {"Starling-Proposal": word(proposal).encode().decode("latin-1")} if proposal else {}
        node.call("GET", f"/stores/{store}/files/{path}?view=stat&node={holder}", headers=headers, only=node.url)
    except (NodeError, Unreachable, ValueError):  # the submission reports any error that matters
        return text
    return location


def short(location: str) -> str:
    """Return the short spelling of a location in a store."""
    node, store, path = location.removeprefix("starling://").split("/", 2)
    return f"{store}@{node}:{os.fsdecode(unquote_to_bytes(path))}"


def operands(names: Any) -> list[str]:
    """Return arguments for `starling cp`, `mv`, `ls` and `rm`. A path object is a local file, whatever its name."""
    found = []
    for name in names if is_collection(names) else [names]:
        text = word(name)
        text = text if os.path.lexists(text) else os.path.expanduser(text)
        found.append(os.path.join(".", text) if isinstance(name, os.PathLike) or text.startswith("-") else text)
    if not found:
        raise ValueError("the list of files is empty")
    return found


def _location(node: Node, text: str) -> str:
    short = _SHORT.fullmatch(text)
    if not short:
        return text
    names = short[4].removeprefix("~/").split("/")
    if ".." in names:
        raise ValueError(f"{text}: a path in a store must not contain a '..' component")
    path = "/".join(quote(os.fsencode(name), safe="$&+=@") for name in names if name not in ("", "."))
    if path and names[-1] in ("", "."):
        path += "/"
    holder = (short[3] or _own_name(node, text)).lower()
    return f"starling://{holder}/{short[1] or short[2]}/" + re.sub(r"%7B(index|file|name|stem)%7D", r"{\1}", path)


def _own_name(node: Node, place: str) -> str:
    try:
        return str(node.call("GET", "/", only=node.nodes.own)["node"])
    except Unreachable as error:
        raise Unreachable(f"{place} is at your own node, which can't be reached: {error}", error.url) from error
