"""The client of a federation."""

from __future__ import annotations

import itertools
import os
import re
import secrets
import shutil
import sys
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any, Iterable, Union

from . import download, ids, kinds, login, places, program, request
from .errors import Error, JobFailed, NodeError, NothingNew, Refused, Unreachable, warn
from .failover import Nodes
from .job import ACCEPTED, Job, Offer
from .node import Document, Node, pauses, problems
from .options import AFTER_OFFERS, HEADERS, Change, Options, PathLike, checked, word, words
from .tables import Table
from .transport import Transport
from .upload import Entry

if TYPE_CHECKING:
    from typing_extensions import Unpack

Command = Union[PathLike, Iterable[object], None]

_TOO_OLD = "this node's release is too old for {}: use another node"
_HOURS = {"core-seconds": "core-hours", "gpu-seconds": "GPU-hours"}


class Client:
    """Talks to one node, and through it to all sites. It can be shared by threads.

    The arguments are the global options of the command line, and have the same defaults: STARLING_NODE,
    STARLING_TOKEN or your login, STARLING_PROPOSAL and STARLING_CA. `timeout` is for each answer, in seconds.
    If the node of your login is unreachable, or the first of several in `node`, it warns and continues at another.
    """

    def __init__(
        self, node: str | None = None, *, token: str | None = None, token_file: PathLike | None = None,
        proposal: str | None = None, ca: PathLike | None = None, timeout: float = 45,
    ) -> None:
        nodes = Nodes(node, bool(token or token_file))
        self.proposal = proposal or os.environ.get("STARLING_PROPOSAL")
        self._ca = os.path.abspath(ca) if ca else os.environ.get("STARLING_CA")
        transport = Transport(self._ca, timeout)
        file = Path(token_file).absolute() if token_file else None
        named = [nodes.own] if nodes.of_login else [nodes.own, *nodes.alternates]
        self._node = Node(nodes, transport, {url: login.find_tokens(url, token, file, transport) for url in named}, file)

    def __repr__(self) -> str:
        return f"<Client of {self._node.url}>"

    def run(self, command: Command = None, **options: Unpack[Options]) -> Job:
        """Run a command at the best site. The keywords are the options of `starling run`: see starling.Options.

        It returns when the job is accepted; with `download`, `sync` or `detach=False`, when it has ended.
        It raises Refused if the answer is NO, and NothingNew if `unless_exists` leaves out every file or value.
        """
        given = self._prepare(options, "Client.run")
        then = {name: given.pop(name) for name in AFTER_OFFERS if name in given}
        line = request.command_words(command)
        if then.get("detach") and (then.get("sync") or "download" in then):
            raise ValueError("detach: can't be combined with download or sync, which wait for the job to end")
        if places.is_site_directory(given.get("workdir")) and (then.get("sync") or "download" in then and not given.get("output")):
            raise ValueError(f"workdir: the job's files stay in {given['workdir']}, so use Client.cp instead of sync or download")
        if then.get("sync") and ("workdir" not in given or "array" in given or program.needed_for(line, given)):
            raise ValueError("sync: it needs workdir and works only for a plain command, not an array; use download for other jobs")
        job, sent = self._start(line, given, then.get("pick"))
        if then.get("verbose"):
            print(f"accepted {job.id} at {job.site}", file=sys.stderr)
        if then.get("detach") is False:
            job.wait()
            if not then.get("quiet"):
                print(job.logs(), end="")
                print(job.logs(stderr=True), end="", file=sys.stderr)
        if "download" in then:
            job.download(then["download"], crate=bool(given.get("crate")))
        if then.get("sync"):
            if job.wait().phase != "COMPLETED":  # its files may be half written
                raise JobFailed(f"{given['workdir']} was not updated: {job._failure()}", job)
            if results := (job.runs()[0] if "array" in job.document else job)._results():
                download.write_back(results, word(given["workdir"]), sent)
        return job

    def offers(self, command: Command = None, *, estimate: bool = False, **options: Unpack[Options]) -> Table[Offer]:
        """Return the offers of all sites, the best first. Raise Refused if there are none.

        Without a command, or with `estimate`, the sites hold nothing, and no offer can be accepted.
        """
        only_for_run = (*AFTER_OFFERS, "array", "each", "files_per_run", "values", "key", "max_failures", "after", "after_any",
                        "after_each", "table", "unless_exists", "fresh_workdir", "resume", "notebook", "idle")
        given = self._prepare(options, "Client.offers", only_for_run)
        line = request.command_words(command)
        if not line and not given.keys() & {"file", "image"}:
            line, estimate = ["true"], True
        if program.needed_for(line, given):
            return self._offers_in(program.call(self._node, self._ca, ["offers"], line, {**given, "estimate": estimate}), given)
        offers = self._offers_in(self._submit("/requests", line, given, estimate)[0], given)
        if estimate:  # a node of an earlier release holds them all the same
            _reject(offers)
        return offers

    def request(self, command: Command = None, **options: Unpack[Options]) -> Document:
        """Return the request that `run` would send, as `--print-request` does. Its local files are uploaded."""
        given = self._prepare(options, "Client.request", AFTER_OFFERS)
        line = request.command_words(command)
        if "file" in given or program.needed_for(line, given):
            return program.call(self._node, self._ca, ["run", "--print-request"], line, given)
        return request.build(self._node, line, given, self._id_of).document

    def rerun(self, job: Job | str, *, failed: bool = False, **options: Unpack[Change]) -> Job:
        """Run a job again with all its options, or with `failed` the runs of an array that have not completed.

        cores, memory, storage, for_, site and max_cost replace what it asked for.
        Files that the program `starling` uploaded for it are uploaded again if they have changed. Others stay as they were.
        """
        given = request.checked_change(options, "Client.rerun")
        before = self.job(str(job))
        if _has_uploads(before.document):
            if shutil.which("starling"):  # it knows where its uploads came from
                return Job(self._node, program.call(self._node, self._ca, ["rerun", "--detach"], [before.id], {"failed": failed, **given}))
            warn("the job uses its files as they were when first uploaded; to send the current versions, use Client.run")
        headers = {**request.headers({}), "Idempotency-Key": secrets.token_hex(16)}
        body = {"change": request.change(given)} if given else {}
        document = self._post(f"/sessions/{before.id}/rerun" + ("?failed=true" if failed else ""), body, headers)
        for problem in problems(document):
            warn(problem)
        return Job(self._node, document)

    def job(self, id_or_name: str) -> Job:
        """Find a job by its id or the beginning of that, or the newest of a name. Run 17 of an array is NAME_17 or ID_17."""
        if not id_or_name.strip():
            raise NodeError("the id or name of the job is empty", 404)
        if re.fullmatch(ids.UUID + "(_[0-9]+)?", id_or_name):
            return Job(self._node, self._node.get(f"/sessions/{id_or_name}"))
        if found := self._find(id_or_name):
            return found
        if (run := re.fullmatch(r"(.+)_([0-9]+)", id_or_name)) and (array := self._find(run[1])):
            try:
                return self.job(f"{array}_{run[2]}")
            except NodeError as error:
                if error.status not in (400, 404):  # earlier releases refuse such an id
                    raise
        raise NodeError(f"there is no job {id_or_name!r}", 404)

    def _find(self, text: str) -> Job | None:
        if named := self.jobs(name=text, limit=1):
            return named[0]
        found = ids.find_by_prefix(self._node, text)
        return Job(self._node, found) if found else None

    def jobs(self, *, name: str | None = None, phase: str | Iterable[str] = ACCEPTED, limit: int = 20) -> Table[Job]:
        """Return your jobs at all sites, the newest first."""
        if name is not None and not name.strip():
            raise ValueError("name: the value is empty; omit it to list all jobs")
        found = self._node.sessions(name=name, phase=",".join(words(phase)).upper(), owner=self._user(), limit=min(limit, 1000))
        return Table(Job(self._node, document) for document in itertools.islice(found, limit))

    def budget(self) -> str:
        """Return a sentence that says how much is used of your budgets, as `starling budgets` does."""
        return _answer(self._node.get("/budgets"), "Client.budget")

    def charges(self, proposal: str | None = None, *, by: str = "user") -> list[dict[str, Any]]:
        """Return what was charged each month, by "user" or by "site": for your own jobs, or for all jobs of a proposal.

        There is a row for each resource, as in `starling charges -o csv`, so `pandas.DataFrame` takes the list.
        """
        if by not in ("user", "site"):
            raise ValueError(f'by: {by!r} is neither "user" nor "site"')
        owner = None if proposal is None else "proposal:" + proposal
        rows = []
        for total in self._node.get("/charges", owner=owner, by=by if by == "user" else None)["charges"]:
            whose = {"month": total["month"], "proposal": total.get("proposal"), "attempts": total["attempts"]}
            whose.update({"user": total["user"], "name": total.get("userName")} if by == "user" else {"site": total["node"]})
            for charge in total.get("charges", []):
                resource, unit, amount = charge["name"], charge.get("unit"), float(charge["amount"])
                if resource in _HOURS and unit == "s":
                    resource, unit, amount = _HOURS[resource], "h", amount / 3600
                rows.append({**whose, "resource": resource, "unit": unit, "charged": amount})
        return rows

    def health(self) -> str:
        """Return a sentence that says whether your node is well, as `starling health` does."""
        try:
            document = self._node.call("GET", "/readyz", only=self._node.nodes.own)
        except NodeError as error:
            if "ready" not in error.document:  # a node that isn't ready answers with status 503
                raise
            document = error.document
        return _answer(document, "Client.health")

    def load(self, site: str | None = None) -> str:
        """Return a sentence that says how full a site is, as `starling nodes` does. The default is your node's site."""
        name = self._node.get("/").get("node") if site is None else site
        sites = {entry["name"]: entry for entry in self._node.get("/federation/nodes")["nodes"]}
        if name not in sites:
            raise NodeError(f"there is no site {name!r}; the sites are {', '.join(sites)}", 404)
        return _answer(sites[name], "Client.load")

    def ls(self, place: str = "home:") -> list[str]:
        """Return the places of the files in a directory of a home or a store, or of a pattern's matches. A directory's ends with /."""
        name = place.partition(":")[2].rpartition("/")[2]
        is_pattern = bool(re.search(r"[*?[]", name))
        found = [places.short(file["location"]) for file in self._files("ls", places.operands(place), directory=is_pattern)["files"]]
        if is_pattern and len(found) == 1 and found[0].endswith((f":{name}/", f"/{name}/")):  # a directory has that very name
            return self.ls(place + "/")
        return found

    def cp(
        self, source: PathLike | Iterable[PathLike], target: PathLike, *,
        recursive: bool = False, no_clobber: bool = False, update: bool = False,
    ) -> None:
        """Copy files to, from and between homes and stores, as `starling cp` does."""
        operands = places.operands(source) + places.operands([target])
        self._files("cp", operands, recursive=recursive, no_clobber=no_clobber, update=update)

    def mv(self, source: str | Iterable[str], target: str, *, even_if_needed: bool = False) -> None:
        """Rename files in homes and stores, as `starling mv` does."""
        self._files("mv", places.operands(source) + places.operands([target]), even_if_needed=even_if_needed)

    def rm(self, place: str | Iterable[str], *, recursive: bool = False, even_if_needed: bool = False) -> None:
        """Remove files from a home or a store, or with "session:JOB" a job's results, as `starling rm` does."""
        self._files("rm", places.operands(place), recursive=recursive, even_if_needed=even_if_needed)

    def _files(self, command: str, operands: list[str], **flags: bool) -> Document:
        return program.call(self._node, self._ca, [command, *operands], [], {"proposal": self.proposal, **flags})

    def _user(self) -> str | None:
        """Operators would get everybody's jobs without it."""
        return self._node.get("/").get("user")

    def _prepare(self, options: Any, caller: str, unsupported: Iterable[str] = ()) -> dict[str, Any]:
        given = checked(options, caller, unsupported)
        if self.proposal:
            given.setdefault("proposal", self.proposal)
        for keyword in given.keys() & {"after", "after_any", "after_each"}:
            given[keyword] = [self._id_of(name) for name in words(given[keyword])]
        return given

    def _id_of(self, id_or_name: str) -> str:
        return self.job(id_or_name).id

    def _start(self, line: list[str], options: dict[str, Any], pick: str | int | None) -> tuple[Job, list[Entry]]:
        """Have a job accepted. Also return what was sent of workdir."""
        if program.needed_for(line, options):
            picked = options if pick is None else {**options, "pick": pick}
            return Job(self._node, program.call(self._node, self._ca, ["run", "--detach"], line, picked)), []
        if "workdir" in options and not options.get("fresh_workdir") and (options.get("after") or options.get("after_any")):
            warn("the job gets your local copy of workdir, without the changes of the jobs before it: "
                 'read their results with data=f"session:{job}", submit all steps with `starling run`, '
                 'or share a directory at a site with workdir="home@SITE:PATH"')
        if pick is None:
            document, sent = self._submit("/direct", line, options)
            if not document:  # a request in a file can have unlessExists
                raise NothingNew("nothing is new")
            if ignored := request.ignored_by_node(document, options):
                Job(self._node, document).cancel()
                raise Error(_TOO_OLD.format(ignored))
            for problem in problems(document):
                warn(problem)
            return Job(self._node, document), sent
        if not re.fullmatch(r"best|earliest|cheapest|[1-9]\d*", str(pick)):
            raise ValueError(f"pick: {pick!r} is not 'earliest', 'cheapest' or an offer number (1 or higher)")
        document, sent = self._submit("/requests", line, options)
        return _accept(self._offers_in(document, options), str(pick)), sent

    def _submit(self, path: str, line: list[str], options: dict[str, Any], estimate: bool = False) -> tuple[Document, list[Entry]]:
        headers = request.headers(options)
        if estimate:
            headers["Starling-Estimate"] = "yes"
        if path == "/direct":
            headers["Idempotency-Key"] = secrets.token_hex(16)
        body: Document | bytes
        sent: list[Entry] = []
        if "file" in options:
            if line or set(options) - {"file", *HEADERS}:
                raise ValueError(f"file: the file holds the whole request; the only other keywords allowed are {', '.join(HEADERS)}")
            file = Path(options["file"])
            body, headers["Content-Type"] = file.read_bytes(), program.REQUEST_TYPES[file.suffix.lower()]
        else:
            url = self._node.url
            body, sent = request.build(self._node, line, options, self._id_of)
            if self._node.url != url:  # some uploads may be at the node that is down
                body, sent = request.build(self._node, line, options, self._id_of)
        return self._post(path, body, headers), sent

    def _post(self, path: str, body: Document | bytes, headers: dict[str, str]) -> Document:
        delays = pauses()
        while True:
            try:
                return self._node.call("POST", path, body, headers)
            except Unreachable as error:
                if path != "/requests" and error.sent:
                    raise Unreachable(f"{error}; the job may have been submitted anyway: check with Client.jobs()", error.url) from error
                raise
            except NodeError as error:
                if error.document.get("phase") == "FAILED":
                    raise _refusal(error.document) from None
                if error.document.get("type") != "urn:starling:problem:pending":  # a catalogue is looking up the data
                    raise
            time.sleep(next(delays))

    def _offers_in(self, offer_set: Document, options: dict[str, Any]) -> Table[Offer]:
        if offer_set.get("result") != "YES":
            raise _refusal(offer_set)
        for offer in offer_set["offers"]:
            if ignored := request.ignored_by_node(offer, options):
                raise Error(_TOO_OLD.format(ignored))
        for problem in problems(offer_set):
            warn(problem)
        return Table(Offer(self._node, offer) for offer in offer_set["offers"])


def _answer(document: Document, caller: str) -> str:
    if "answer" not in document:
        raise Error(_TOO_OLD.format(caller))
    return str(document["answer"])


def _has_uploads(job: Document) -> bool:
    """Data without a location are uploaded for each run."""
    locations = [data.get("location") for data in job.get("data", []) if data.get("kind") == kinds.DATA]
    return any(not location or re.match(r"starling://[^/]+/uploads/", location) for location in locations)


def _refusal(document: Document) -> Refused:
    return Refused([m.get("message", "") for m in document["meta"].get("messages", []) if m.get("level") != "DEBUG"])


def _accept(offers: Table[Offer], pick: str) -> Job:
    """Accept one offer. If that fails, release all, so that others can have what they hold."""
    try:
        if pick == "earliest":
            return min(offers, key=lambda offer: offer.start.timestamp() if offer.start else 0).accept()
        if pick == "cheapest":
            return _cheapest(offers).accept()
        number = 1 if pick == "best" else int(pick)
        if number > len(offers):
            raise Error(f"pick: there is no offer {number}, only {len(offers)}")
        return offers[number - 1].accept()
    except Error:
        _reject(offers)
        raise


def _cheapest(offers: Table[Offer]) -> Offer:
    best = min(offers, key=lambda offer: _charge(offer)[0])
    if best.cost and len({currency for _, currency in map(_charge, offers)}) > 1:
        warn("pick: the offers are in different currencies, so the lowest price may not be the cheapest; "
             "use site to compare only sites with the same currency")
    return best


def _charge(offer: Offer) -> tuple[float, str]:
    """Return the amount and the currency that an offer charges its payer, after any conversion."""
    for message in offer.document["meta"].get("messages", []):
        values = message.get("values", {})
        if message.get("kind") == "urn:starling:message:exchange" and {"amount", "unit"} <= values.keys():
            return float(values["amount"]), values["unit"]
    return offer.cost, offer.currency


def _reject(offers: Table[Offer]) -> None:
    for offer in offers:
        try:
            if offer.document["phase"] == "OFFERED":
                offer.reject()
        except Error:  # it expires by itself
            pass
