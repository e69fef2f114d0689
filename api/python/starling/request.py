"""Builds the request that `starling run` builds of the same command and options."""

from __future__ import annotations

import os
import re
import shlex
from datetime import datetime, timezone
from typing import Any, Callable, NamedTuple
from urllib.parse import quote

from . import kinds, mentions, places, upload, values
from .errors import warn
from .node import Document, Node, site_of
from .options import HEADERS, Change, Options, checked, pairs, word, words
from .volumes import WORKDIR, Volumes, split_mount, split_output

_IMAGE_DIRECTORY = "/starling-image"
DIRECTIVE = re.compile(rb"(?m)^[ \t]*#(SBATCH|STARLING|PBS|BSUB)[ \t]*-")


class Request(NamedTuple):
    document: Document
    workdir: list[upload.Entry]  # what was sent of the option workdir


def command_words(command: Any) -> list[str]:
    """Return a command as a list. A string is split as a shell does, or is run by one if it needs that."""
    if not isinstance(command, str) or os.path.isfile(command):
        return words(command)
    if re.search(r"[|&;<>$`*?~\n]|^\s*\w+=", re.sub(r"""'[^']*'|"[^"$`]*\"""", "", command)):
        return ["sh", "-c", command]
    # A shell would expand "'$X'". Scripts may rely on the literal text, as for awk, so this only warns.
    for double_quoted in re.findall(r""""([^"]*)"|'[^']*'""", command):
        for variable in re.findall(r"\$\{?[A-Za-z_]\w*\}?", double_quoted):
            warn(f'{variable} is not expanded, since it is between apostrophes: to expand it, pass ["sh", "-c", command]; '
                 "to keep it as it is, pass the command as a list of words")
    return shlex.split(command)


def script_text(path: str) -> bytes:
    """Return the beginning of a local file that has a #! line; nothing for all else."""
    if not os.path.isfile(path):
        return b""
    with open(path, "rb") as file:
        text = file.read(1 << 20)
    return text if text.removeprefix(b"\xef\xbb\xbf").startswith(b"#!") else b""


def headers(options: dict[str, Any]) -> dict[str, str]:
    found = {"Prefer": "wait=0"}  # the client waits for catalogues itself
    for keyword, (header, switch) in HEADERS.items():
        if value := ",".join(words(options.get(keyword))) if keyword in ("site", "retry_on") else options.get(keyword):
            found[header] = word(switch or value).encode().decode("latin-1")
    return found


def checked_change(options: Any, caller: str) -> dict[str, Any]:
    return checked(options, caller, Options.__annotations__.keys() - Change.__annotations__.keys())


def change(options: dict[str, Any]) -> Document:
    """Write the keywords of Change as a node takes them."""
    sizes = {"cores": values.COUNT, "memory": values.GIBIBYTES, "storage": values.GIBIBYTES}
    return _present({
        **{name: values.amount(name, options[name], units) for name, units in sizes.items() if name in options},
        "duration": "for_" in options and values.iso_duration(values.duration("for_", options["for_"])),
        "sites": [name.strip() for text in words(options.get("site")) for name in text.split(",")],
        "maxCost": "max_cost" in options and _costs(options)[0]["max"],
    })


def ignored_by_node(session: Document, options: dict[str, Any]) -> str:
    """Return an option that a node of an earlier release has ignored; "" if there is none."""
    sites = {name.strip() for name in ",".join(words(options.get("site"))).split(",")}
    ignored = {
        "priority": str(options.get("priority")).lower() != "normal" and not session.get("priority"),
        "requeue": not session.get("requeue"),
        "crate": not session.get("crate"),
        "no_restart": not session.get("noRestart"),
        "retry_with_more": not session.get("retryWithMore"),
        "retries": not session.get("retries"),
        "notify": not session.get("notify"),
        "share": not session.get("sharedWith"),
        "site": not session["array"].get("sites") if "array" in session else site_of(session) not in sites,
        **dict.fromkeys(("gpus", "gpu_model", "attribute"), not session.get("compute", {}).get("extras")),
    }
    return next((name for name, absent in ignored.items() if absent and options.get(name) and options[name] != "0"), "")


def build(node: Node, command: list[str], options: dict[str, Any], find: Callable[[str], str]) -> Request:
    """Build a request, and upload the local files that go with it. `after` has the ids of jobs, and `find` gives that of a name."""
    image, workdir = word(options.get("image", "")), word(options.get("workdir", ""))
    if not command and not image:
        raise ValueError('there is nothing to run: give a command, such as ["python3", "fit.py"]')
    command, script = _with_interpreter(command, workdir)
    executable = _executable(command, image, options)
    document: Document = {"executable": executable, "compute": _compute(options), "schedule": _schedule(options), "costs": _costs(options)}
    document["notify"] = _notify(options)

    volumes = Volumes(word(options.get("name", "")))
    inputs = [places.expand_input(node, text) for text in words(options.get("data"))]
    outputs = [split_output(places.expand_output(node, text)) for text in words(options.get("output"))]
    paths = [directory for directory, _ in outputs] + [split_mount(text)[1] for text in inputs]
    mentions.warn_of_foreign(command, workdir, paths)
    if workdir:
        entries = upload.directory(workdir)
    else:
        entries = upload.files(mentions.files_to_send(command, script, paths, bool(image)))
    if workdir or entries or any(not directory.startswith("/") for directory, _ in outputs):
        volumes.add_workdir(entries if workdir or entries else None, workdir or "the files of the command")
        executable["workdir"] = WORKDIR
    for text in inputs:
        volumes.add_input(text, find)
    if _is_local_image(image):
        volumes.add_local(image, _IMAGE_DIRECTORY)
    volumes.mount_inputs()
    kept = [volumes.add_output(directory, location) for directory, location in outputs]
    if "storage" in options:
        volumes.resize(values.amount("storage", options["storage"], values.GIBIBYTES), kept[0] if kept else None)

    volumes.send(node)
    if volumes.per_run:
        kind = kinds.PIPELINE if "max_failures" in options else kinds.RUNS
        document["schedule"]["timing"].update(kind=kind, inputs=volumes.per_run)
    document.update(compute=_present({**document["compute"], "volumes": volumes.mounts}), storage=volumes.storage, data=volumes.data)
    return Request(_present(document), entries)


def _present(members: Document) -> Document:
    return {name: value for name, value in members.items() if value}


def _with_interpreter(command: list[str], workdir: str) -> tuple[list[str], str]:
    """Put the interpreter of a job script before it, so that it needn't be executable. Also return the script, if any."""
    for name in command[1:2]:
        if directive := DIRECTIVE.search(script_text(name)):
            warn(f"the #{directive[1].decode()} lines of {name} are not read: to use them, name the script first")
    text = script_text(command[0]) if command and not mentions.is_installed(command[0]) else b""
    if not text:
        if command and command[0].endswith((".py", ".sh")) and "/" not in command[0] and os.path.isfile(command[0]):
            raise ValueError(f"{command[0]} has no #! line: add one, or begin the command with the program that runs it")
        return command, ""
    script = command[0]
    if workdir and os.path.relpath(script, workdir) != os.path.normpath(script) or os.path.isabs(script):
        script = os.path.relpath(script, workdir or ".")
    return [*os.fsdecode(text[2:].partition(b"\n")[0]).split(), script, *command[1:]], script


def _is_local_image(image: str) -> bool:
    return image.endswith(".sif") and not image.startswith("/") and "://" not in image


def _executable(command: list[str], image: str, options: dict[str, Any]) -> Document:
    if _is_local_image(image):
        image = f"{_IMAGE_DIRECTORY}/{os.path.basename(image)}"
    return _present({
        "kind": kinds.CONTAINER if image else kinds.PROCESS,
        "meta": _present({"name": word(options.get("name", ""))}),
        "image": image and {"locations": ["file://" + quote(os.path.normpath(image)) if image.startswith("/") else image]},
        "command": command,
        "environment": dict(pairs("env", options.get("env"))),
    })


def _compute(options: dict[str, Any]) -> Document:
    compute: Document = {"kind": kinds.COMPUTE, "extras": _gpus(options)}
    for name, units in ("cores", values.COUNT), ("memory", values.GIBIBYTES):
        if name in options:
            compute[name] = values.amount(name, options[name], units)
    for name, value in pairs("attribute", options.get("attribute")):
        compute["extras"].append({"kind": kinds.ATTRIBUTE, "name": name.strip(), "value": value.strip()})
    launchers = [name for name in ("mpi", "dask") if options.get(name)]
    if len(launchers) > 1:
        raise ValueError("dask: it can't be combined with mpi; choose one")
    if "ranks" in options:
        if not launchers:
            raise ValueError("ranks: it needs mpi or dask; without them the command runs once on each machine")
        compute["ranks"] = values.whole("ranks", options["ranks"])
    if launchers or "machines" in options:
        compute.update(kind=kinds.MACHINES, machines=values.whole("machines", options.get("machines", 1)), launcher="".join(launchers))
    return compute


def _gpus(options: dict[str, Any]) -> list[Document]:
    count, model = values.range_text(options.get("gpus", "")), word(options.get("gpu_model", "")).strip()
    if re.search("[a-zA-Z]", count) and not isinstance(options["gpus"], bool):  # MODEL or MODEL:N, as in Slurm
        if model:
            raise ValueError("gpus: give only a number, since gpu_model already sets the model")
        model, _, count = count.partition(":")
    if count in ("", "0") and not model:
        return []
    return [_present({"kind": kinds.GPUS, "count": count and values.amount("gpus", count, values.COUNT), "model": model})]


def _schedule(options: dict[str, Any]) -> Document:
    requested = {}
    if "for_" in options:
        requested["duration"] = values.iso_duration(values.duration("for_", options["for_"]))
    if "start" in options:
        if options.get("after") or options.get("after_any"):
            raise ValueError("start: it can't be combined with after, which starts the job when other jobs have completed")
        requested["start"] = values.start(options["start"], datetime.now(timezone.utc))
    indices = "array" in options and values.indices(options["array"])
    timing = _present({"indices": indices, "after": options.get("after"), "afterAny": options.get("after_any")})
    kind = kinds.RUNS if "afterAny" in timing else kinds.ARRAY
    if "max_failures" in options:
        if not indices:
            raise ValueError("max_failures: it applies only to arrays; add array or each")
        if not re.fullmatch(r"[1-9][0-9]*", str(options["max_failures"])):
            raise ValueError(f"max_failures: {options['max_failures']!r} is not a whole number greater than 0")
        kind, timing["maxFailures"] = kinds.PIPELINE, int(options["max_failures"])
    return _present({"requested": requested, "timing": timing and {"kind": kind, **timing}})


def _costs(options: dict[str, Any]) -> list[Document]:
    if "max_cost" not in options:
        return []
    if not re.fullmatch(r"[\d.]+(e[-+]?\d+)?", str(options["max_cost"])) or not float(options["max_cost"]):
        raise ValueError(f"max_cost: {options['max_cost']!r} is not a number greater than 0; leave it out for no limit")
    return [{"kind": kinds.COST, "type": kinds.MONEY, "max": float(options["max_cost"])}]


def _notify(options: dict[str, Any]) -> list[Document]:
    """No error repeats a target, which may be a secret."""
    events: list[str] = []
    for text in words(options.get("notify_on")):
        for event in text.lower().replace(" ", "").split(","):
            if event not in ("start", "begin", "end", "fail", "all"):
                raise ValueError(f"notify_on: {event!r} is not an event; write start, end or fail")
            events += {"all": ["start", "end", "fail"], "begin": ["start"]}.get(event, [event])
    targets = [re.sub(r"^(?=[^:/]*@[^:/]*$)", "mailto:", text.strip()) for text in words(options.get("notify"))]
    if not all(re.match(r"(?i)mailto:|https?://", target) for target in targets):
        raise ValueError("notify: give 'mailto:' to email the address in your token, or the https:// URL of a webhook")
    if events and not targets:
        raise ValueError("notify_on: it needs notify, to set where notifications are sent")
    return [_present({"to": target, "events": events}) for target in targets]
