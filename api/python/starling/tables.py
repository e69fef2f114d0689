"""Shows jobs and offers as tables, in Jupyter and at the prompt."""

from __future__ import annotations

import html
from typing import Protocol, Sequence, TypeVar


class Row(Protocol):
    def _cells(self) -> dict[str, str]: ...


R = TypeVar("R", bound=Row)


def as_html(rows: Sequence[Row]) -> str:
    def line(tag: str, cells: Sequence[str]) -> str:
        return "<tr>" + "".join(f"<{tag}>{html.escape(cell)}</{tag}>" for cell in cells) + "</tr>"

    head, *body = _grid(rows)
    # The classes keep MathJax from typesetting what stands between dollar signs.
    return (f'<table class="tex2jax_ignore mathjax_ignore"><thead>{line("th", head)}</thead>'
            f'<tbody>{"".join(line("td", cells) for cells in body)}</tbody></table>')


def _grid(rows: Sequence[Row]) -> list[list[str]]:
    cells = [row._cells() for row in rows]
    head = list(dict.fromkeys(name for row in cells for name in row if any(other.get(name) for other in cells)))
    return [head] + [["".join(c if c.isprintable() else " " for c in row.get(name, "")) for name in head] for row in cells]


class Table(list[R]):
    """A list of jobs or offers."""

    def __repr__(self) -> str:
        grid = _grid(self)
        grid[0] = [name.upper() for name in grid[0]]
        widths = [max(map(len, column)) for column in zip(*grid)]
        return "\n".join("  ".join(map(str.ljust, line, widths)).rstrip() for line in grid) or "[]"

    def _repr_html_(self) -> str | None:
        return as_html(self) if self else None
