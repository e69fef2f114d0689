"""The package's exceptions and warnings. Wrong arguments raise TypeError and ValueError, as elsewhere."""

from __future__ import annotations

import logging
import os
import sys
import warnings
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .job import Job


class Error(Exception):
    """The base of Starling's exceptions."""


class Unreachable(Error):
    """No answer came from the node at `url`. `sent` says whether the request may have arrived."""

    def __init__(self, reason: str, url: str = "", sent: bool = True) -> None:
        super().__init__(reason)
        self.url, self.sent = url, sent


class LoginError(Error):
    """There is no usable token."""


class NodeError(Error):
    """The node answered with an error. `status` is the HTTP status, and `document` the body."""

    def __init__(self, reason: str, status: int = 0, document: dict[str, Any] | None = None) -> None:
        super().__init__(reason)
        self.status = status
        self.document = document or {}


class Refused(Error):
    """The answer is NO. `reasons` has what each site said."""

    def __init__(self, reasons: list[str]) -> None:
        super().__init__(reasons)
        self.reasons = reasons

    def __str__(self) -> str:
        return "\n  ".join(["no site can run this job:", *self.reasons])


class NothingNew(Error):
    """`unless_exists` has left out every file or value, so there is no job. Nothing has failed."""


class JobFailed(Error):
    """A job has failed, was cancelled, or is blocked by a lack of funds or a quota."""

    def __init__(self, reason: str, job: Job | None = None) -> None:
        super().__init__(reason)
        self.job = job


class Incomplete(Error):
    """Some results are missing. The others have been saved."""


class StarlingWarning(UserWarning):
    """Something was left out or changed, such as a file that isn't sent along."""


def warn(text: str) -> None:
    """Issue a warning at the line of the user's that called the package."""
    frame, level = sys._getframe(), 1
    while frame.f_back and os.path.dirname(frame.f_code.co_filename) == os.path.dirname(__file__):
        frame, level = frame.f_back, level + 1
    warnings.warn(text, StarlingWarning, stacklevel=level)


def warn_without_raising(text: str) -> None:
    """Log the warning where warnings are errors: an exception would lose a job that has been submitted."""
    try:
        warn(text)
    except StarlingWarning:
        logging.getLogger("starling").warning(text)
