"""Finds, in all that cwltool logs, the one line that says why a run has failed."""

import logging
import re
import threading
from typing import List

# Executors take this many bytes of a program's last line.
MAX_HEADLINE = 900

STEP_PREFIX = re.compile(r"^\[job [^\]]*\] ")
ADVICE = re.compile(r",? try again with --debug for more information")
ENDING = re.compile(r"exited with status|was terminated by signal|exceeded time limit")


class Failures(logging.Handler):
    """The errors of a run: those of its steps, each of which has a thread, and cwltool's own."""

    def __init__(self) -> None:
        super().__init__(logging.WARNING)
        self.current = threading.local()
        self.steps: List[str] = []
        self.others: List[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        message = STEP_PREFIX.sub("", ADVICE.sub("", record.getMessage()))
        if record.exc_info and record.exc_info[1] and str(record.exc_info[1]) not in message:
            message += f": {record.exc_info[1]}"
        if record.levelno >= logging.ERROR or ENDING.match(message):
            getattr(self.current, "errors", self.others).append(message)

    def begin_step(self) -> None:
        self.current.errors = []

    def end_step(self, name: str, failed: bool, last_line: str) -> None:
        errors = self.current.errors
        del self.current.errors
        if failed:  # the first error is the cause: missing outputs follow from it
            self.steps.append(": ".join(filter(None, [f"step {name} failed", *errors[:1], last_line])))

    def headline(self) -> str:
        first = " ".join((self.steps + self.others + [""])[0].split())
        more = f" (and {len(self.steps) - 1} more)" if len(self.steps) > 1 else ""
        return first.encode(errors="replace")[:MAX_HEADLINE].decode(errors="ignore") + more
