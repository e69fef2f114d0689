"""Finds out whether what a URL names has changed: a branch, a tag, or a file without a hash."""

import base64
import contextlib
import hashlib
import http.client
import os
import re
import ssl
import string
import subprocess
import urllib.request
from typing import List
from urllib.parse import quote, unquote, urlsplit

from listing import Package
from order import Order, expand

TIMEOUT_SECONDS = 20
USER = re.compile(r"(?<=://)[^/\s]*@")
INCLUDED = re.compile(r"(?m)^\s*(?:-[rc]|--requirement|--constraint)[\s=]*(https?://\S+)")
NAMED = re.compile(r"(?m)^\s*(?:-e\s*|--editable[\s=]*)?(?:([\w.-]+)(?:\[.*?\])?\s*@\s*)?((?:git\+\w+|https?)://[^\s#]+)(\S*)")


class Unknown(Exception):
    """Nobody knows whether a source has changed."""


def lines_of(order: Order) -> str:
    return expand(order.requirements + "\n" + order.constraints)


def with_password(url: str, order: Order) -> str:
    """Return a recorded URL with the user and the password that the requirements, or a package, have for it."""
    url = expand(url)
    for named in re.findall(r"[\w+]+://\S+", lines_of(order) + "\n" + order.indirect):
        user = USER.search(named)
        if user and USER.sub("", named, count=1).startswith(url):
            return url.replace("://", "://" + user[0], 1)
    return url


def commit_at(url: str, revision: str, timeout: float = TIMEOUT_SECONDS) -> str:
    names = ["refs/heads/" + revision, "refs/tags/" + revision + "^{}", "refs/tags/" + revision, revision] if revision else ["HEAD"]
    try:
        listed = subprocess.run(["git", "ls-remote", "--", url, *names], stdin=subprocess.DEVNULL, capture_output=True,
                                encoding="utf-8", errors="replace", timeout=timeout, check=True).stdout
    except (OSError, subprocess.SubprocessError) as error:
        raise Unknown("git can't read its repository") from error
    commits = dict(line.split("\t")[::-1] for line in listed.splitlines())
    for name in names:
        if name in commits:
            return commits[name]
    raise Unknown("its repository no longer has " + (revision or "a default branch"))


def sha256_at(url: str, timeout: float = TIMEOUT_SECONDS) -> str:
    parts, digest = urlsplit(url), hashlib.sha256()
    escaped = parts._replace(path=quote(parts.path, string.punctuation), query=quote(parts.query, string.punctuation))  # as pip does
    request = urllib.request.Request(USER.sub("", escaped.geturl(), count=1), headers={"User-Agent": "starling"})
    if parts.username:
        login = unquote(parts.username + ":" + (parts.password or ""))
        request.add_unredirected_header("Authorization", "Basic " + base64.b64encode(login.encode()).decode())
    try:
        trust = ssl.create_default_context(cafile=os.environ.get("PIP_CERT"))
        with urllib.request.urlopen(request, timeout=timeout, context=trust) as answer:
            for block in iter(lambda: answer.read(1 << 20), b""):
                digest.update(block)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Unknown("its server doesn't send it") from error
    return digest.hexdigest()


def can_move(source: Package, order: Order) -> bool:
    url, revision = source.get("url", ""), source.get("revision", "")
    if "commit" in source or url.startswith("git+"):
        return not (re.fullmatch("[0-9a-f]{4,}", revision) and source.get("commit", revision).startswith(revision))
    return url.startswith("http") and ("sha256" not in source or source["sha256"] not in lines_of(order))


def has_moved(source: Package, order: Order, timeout: float) -> bool:
    url = with_password(source["url"], order)
    if url.startswith("git+"):
        return commit_at(url[len("git+"):], expand(source.get("revision", "")), timeout) != source.get("commit")
    if "commit" in source:
        raise Unknown("only git's repositories are checked")
    return sha256_at(url, timeout) != source.get("sha256")


def resolved(source: Package, order: Order) -> Package:
    """Add the commit or the hash that a source has now. Without it, the next job installs again."""
    url, revision = with_password(source["url"], order), source.get("revision", "")
    with contextlib.suppress(Unknown):
        if not url.startswith("git+"):
            source["sha256"] = sha256_at(url)
        else:
            source["commit"] = revision if re.fullmatch("[0-9a-f]{40}", revision) else commit_at(url[len("git+"):], revision)
    return source


def included_files(order: Order) -> List[Package]:
    urls = [USER.sub("", url, count=1) for url in INCLUDED.findall(lines_of(order))]
    return [resolved({"name": "list " + os.path.basename(urlsplit(url).path), "url": url}, order) for url in urls]


def named_sources(order: Order, with_files: bool) -> List[Package]:
    """Resolve the URLs in the requirements. pip keeps no record of an editable one, nor an older pip of one with only a setup.py."""
    sources = []
    for name, address, fragment in NAMED.findall(lines_of(order)):
        url, revision = USER.sub("", address, count=1), ""
        if url.startswith("git+"):
            url, _, revision = url.partition("@")
        elif not with_files:
            continue
        egg = re.search(r"egg=([\w.-]+)", fragment)
        name = name or (egg[1] if egg else re.split(r"-\d|\.git$", os.path.basename(urlsplit(url).path))[0])
        sources.append(resolved({"name": name, "url": url, "revision": revision}, order))
    return sources
