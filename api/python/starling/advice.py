"""The package's own words for the remedies that the node and the program name."""

from __future__ import annotations

from typing import Any


def _own_advice(kind: str, values: dict[str, str]) -> str | None:
    if kind == "recursive":
        return "; recursive=True takes it with all its contents"
    if kind == "force" and values.get("until") == "deleted":
        return f"; delete its results first, with rm('session:{values['job']}', recursive=True), or add even_if_needed=True"
    if kind == "force":
        return "; wait until that job has ended, or add even_if_needed=True"
    return None


def with_own_advice(text: str, remedies: list[dict[str, Any]]) -> str:
    """Replace the advice for a terminal, where the package has its own way."""
    for remedy in remedies:
        own = _own_advice(remedy["kind"], remedy.get("values", {}))
        if own and remedy.get("advice"):
            text = text.replace(remedy["advice"], own)
    return text
