"""How long transfers wait for the network."""

from __future__ import annotations

import threading
import time

from .errors import warn_without_raising

# In seconds: ten minutes, and time for a laptop to join the network again.
MAX_OUTAGE = 660
# For how many seconds a transfer waits without a warning.
QUIET_OUTAGE = 5


class Outage:
    """A time without any answer of a node. All transfers share it, so a thousand files wait no longer than one."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._answered: float | None = None
        self._since: float | None = None
        self._told = False

    def end(self) -> None:
        """Note an answer of a node."""
        with self._lock:
            self._answered = time.monotonic()
            self._since = None
            self._told = False

    def follows_recent_answer(self) -> bool:
        with self._lock:
            return self._answered is not None and time.monotonic() - self._answered < QUIET_OUTAGE

    def excuses_failure(self) -> bool:
        """Note a failure. The first after an answer isn't excused, or a request that always breaks would be repeated for ever."""
        with self._lock:
            if self._since is None:
                self._since = time.monotonic()
                return False
            lasted = time.monotonic() - self._since
            if self._answered is None or lasted > MAX_OUTAGE:
                return False
            if lasted > QUIET_OUTAGE and not self._told:
                self._told = True
                warn_without_raising("the transfer has lost its connection; waiting")
            return True
