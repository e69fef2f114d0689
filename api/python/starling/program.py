"""Hands over to the `starling` program what only it can read: workflows, notebooks and scripts with options."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import tempfile
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from . import lists, login, values
from .advice import with_own_advice
from .errors import Error, NothingNew, Refused, warn
from .mentions import is_installed
from .node import Document, Node, problems
from .options import FOR_THE_PROGRAM, word, words
from .places import is_site_directory, literally
from .request import DIRECTIVE, script_text
from .upload import is_local
from .volumes import is_arguments

REQUEST_TYPES = {".yaml": "application/yaml", ".yml": "application/yaml", ".json": "application/json", ".xml": "application/xml"}


def needed_for(command: list[str], options: dict[str, Any]) -> str:
    """Return what the program is needed for; "" if it isn't."""
    for name in FOR_THE_PROGRAM:
        if options.get(name):
            return name
    if is_site_directory(options.get("workdir")):
        return f"the directory {options['workdir']}"
    for place in words(options.get("data")) + words(options.get("output")):
        if "array" in options and "{index" in place and not is_arguments(place):
            return f"the placeholder in {place}"
        if place.endswith((":rw", ":rw,keep")) and not os.path.lexists(place):
            return f"the writable input {place}"
    if "file" in options:
        with open(options["file"], "rb") as file:
            is_request = os.path.splitext(file.name)[1].lower() in REQUEST_TYPES and b"cwlVersion" not in file.read()
        return "" if is_request else word(options["file"])
    if not command:
        return ""
    text = script_text(command[0])
    if DIRECTIVE.search(text):
        return f"the options in {command[0]}"
    if text and not is_installed(command[0]):
        inside = is_local(os.path.relpath(command[0], options.get("workdir") or "."))
        if not inside or not text.startswith(b"#!") or b"\r\n" in text:
            return f"{command[0]} is outside the uploaded directory, or was saved on Windows"
    return ""


def _flags(node: Node, options: dict[str, Any], directory: str) -> list[str]:
    flags = []
    for name, value in options.items():
        if name in ("cores", "memory", "storage", "gpus"):
            value = values.range_text(value)
        elif name in ("for_", "idle") and not isinstance(value, str):
            value = values.iso_duration(values.duration(name, value))
        elif name == "start" and not isinstance(value, str):
            value = values.start(value, datetime.now(timezone.utc))
        elif name == "array":
            value = values.indices(value)
        elif name == "each" and isinstance(value, list):
            value = lists.each_flags(value, directory, lambda place: literally(node, options.get("proposal"), place))
        elif name == "values" and not isinstance(value, str):
            value = lists.values_flag(words(value), directory)
        if value is not False:
            flags += [f"--{name.rstrip('_').replace('_', '-')}={text}" for text in words(value)]
    return flags


def call(node: Node, ca: str | None, arguments: list[str], command: list[str], options: dict[str, Any]) -> Document:
    """Run `starling ARGUMENTS`, and return the document that it prints."""
    program = shutil.which("starling")
    if not program:
        feature = needed_for(command, options) or ("file" if "file" in options else arguments[0])
        raise Error(f"{feature}: this needs the program `starling`, which is not on the PATH; install it")
    nodes = ",".join([node.nodes.own, *node.nodes.alternates])
    token = node.token(node.nodes.own)
    # A long transfer outlasts a token, so the program must read the file or the login itself.
    if node.token_file and node.token_file.is_file():
        options = {**options, "token_file": node.token_file}
    elif login.is_of_login(token, node.nodes.own, node.transport):
        token = ""
    environment = {**os.environ, "STARLING_NODE": nodes, "STARLING_TOKEN": token, "STARLING_CA": ca or ""}
    dashes = ["--"] if command and ("file" in options or "resume" in options) else []  # before the arguments of an engine
    stdin = None if options.get("stdin") else subprocess.DEVNULL
    with tempfile.TemporaryDirectory() as directory:
        line = [program, *arguments, "--format=json", *_flags(node, options, directory), *dashes, *command]
        remedies = Path(directory, "remedies.json")
        environment["STARLING_REMEDIES"] = str(remedies)
        done = subprocess.run(line, env=environment, stdin=stdin, capture_output=True, text=True, errors="replace")
        said = with_own_advice(done.stderr, json.loads(remedies.read_bytes()) if remedies.exists() else [])
    said = re.sub(rf"(the list |@)?{re.escape(directory)}/\.\d+", "the list", said)
    document: Document = json.loads(done.stdout or "{}")
    if document.get("result") == "NO":
        raise Refused(problems(document))
    if done.returncode:
        raise Error(said.strip())
    lines = [text for text in said.splitlines() if not text.endswith(f"; continuing at {node.url}")]  # that was said
    nothing_new = lines.pop() if arguments[0] == "run" and not document and lines else ""
    for text in lines:
        warn(text)
    if nothing_new:
        raise NothingNew(nothing_new)
    return document
