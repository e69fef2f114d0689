"""Amounts, durations and times, as Python objects or as the command line takes them."""

from __future__ import annotations

import math
import re
from datetime import datetime, timedelta, timezone
from typing import Any

from .errors import warn
from .options import word, words

# As for batch systems, 4G is 4 GiB.
GIBIBYTES = {"": 1.0} | {
    prefix + suffix: base ** power / 2 ** 30
    for power, prefix in enumerate("kmgt", 1) for suffix, base in (("", 1024), ("ib", 1024), ("b", 1000))
}
COUNT = {"": 1.0, "core": 1.0, "cores": 1.0}

_SECONDS = {
    name: seconds
    for names, seconds in (
        ("s sec secs second seconds", 1), ("m min mins minute minutes", 60), ("h hr hrs hour hours", 3600),
        ("d day days", 86400), ("w week weeks", 604800),
    ) for name in names.split()
}
_NUMBER = r"\d+(?:\.\d*)?|\.\d+"


def range_text(value: Any) -> str:
    """Write (2, 8) as 2:8."""
    if isinstance(value, (tuple, list)) and len(value) == 2:
        return ":".join("" if end is None else word(end) for end in value)
    return word(value).strip()


def amount(option: str, value: Any, units: dict[str, float]) -> dict[str, int]:
    """Read N, MIN:MAX, MIN: or :MAX, rounded up to whole units."""
    bounds = {}
    for key, text in zip(("min", "max"), range_text(value).split(":", 1)):
        if not text.strip():
            continue
        match = re.fullmatch(rf"({_NUMBER})\s*([a-z]*)", text.strip().lower().replace("byte", "b"))
        if not match or match[2] not in units or float(match[1]) == 0:
            example = '4, "512M" or (2, 8)' if units is GIBIBYTES else "4 or (2, 8)"
            raise ValueError(f"{option}: {value!r} is not an amount greater than 0; write it as {example}")
        exact = float(match[1]) * units[match[2]]
        bounds[key] = max(1, math.ceil(exact - 1e-9))
        if bounds[key] > exact + 1e-9 and bounds[key] != float(match[1]):  # 4GB for 4 GiB is no surprise
            warn(f"{option}: {text} is rounded up to {bounds[key]}" + (" GiB" if units is GIBIBYTES else ""))
    if not bounds or bounds.get("min", 0) > bounds.get("max", math.inf):
        raise ValueError(f"{option}: {value!r} is not a range; write it as (2, 8), with the minimum first")
    return bounds


def whole(option: str, value: Any) -> int:
    if not word(value).isdecimal() or int(value) < 1:
        raise ValueError(f"{option}: {value!r} is not a whole number of 1 or more")
    return int(value)


def indices(value: Any) -> str:
    """Write the indices of an array. The node checks them."""
    if isinstance(value, int):
        raise ValueError(f"array: write range({value}) for {value} runs, or [{value}] for one run with this index")
    if isinstance(value, range) and len(value) > 1 and value.step > 0:
        return f"{value[0]}-{value[-1]}" + (f":{value.step}" if value.step > 1 else "")
    text = ",".join(words(value))
    if not text.strip():
        raise ValueError('array: it is empty; write the indices as range(50) or "1-50"')
    return text


def _span(text: str) -> timedelta | None:
    text = text.strip().lower()
    if clock := re.fullmatch(r"(?:(\d+)-)?(\d+):([0-5]\d):([0-5]\d)", text):
        text = "{}d{}h{}m{}s".format(*clock.groups("0"))
    elif iso := re.fullmatch(r"p((?:[\d.]+[wd])*)(?:t((?:[\d.]+[hms])+))?", text):
        text = "".join(iso.groups(""))
    part = rf"({_NUMBER})\s*([a-z]+)\s*"
    parts = re.findall(part, text)
    if not re.fullmatch(f"(?:{part})+", text) or any(unit not in _SECONDS for _, unit in parts):
        return None
    return timedelta(seconds=sum(float(n) * _SECONDS[unit] for n, unit in parts))


def duration(option: str, value: Any) -> timedelta:
    span = value if isinstance(value, timedelta) else _span(str(value))
    if span is None or span <= timedelta():
        raise ValueError(f'{option}: {value!r} is not a duration; write it as "10m", "1h30m", "2d", "1:30:00" or a timedelta')
    return span


def iso_duration(span: timedelta) -> str:
    hours, rest = divmod(span.total_seconds(), 3600)
    parts = zip((hours, *divmod(rest, 60)), "HMS")
    return "PT" + "".join(f"{n:f}".rstrip("0").rstrip(".") + unit for n, unit in parts if n)


def instant(text: str) -> datetime:
    """Read an ISO 8601 time. One without a zone is UTC."""
    return _utc(_zoned(text))


def _zoned(text: str) -> datetime:
    # Before Python 3.11, fromisoformat takes neither Z nor any number of decimals.
    text = re.sub(r"\.(\d+)", lambda m: "." + m[1].ljust(6, "0")[:6], re.sub(r"(?i) ?(z|utc|gmt)$", "", text))
    at = datetime.fromisoformat(text.upper())
    return at if at.tzinfo else at.replace(tzinfo=timezone.utc)


def _utc(at: datetime) -> datetime:
    return at.astimezone(timezone.utc) if at.tzinfo else at.replace(tzinfo=timezone.utc)


def _time(text: str, now: datetime) -> datetime:
    text = " ".join(text.lower().split())
    if text == "now":
        return now
    if span := _span(re.sub(r"^(now ?\+|\+|in )", "", text)) if ":" not in text else None:
        return now + span
    named = re.fullmatch(r"(today|tomorrow)? ?(?:(\d?\d)(:\d\d.*))?", text)
    if named and text:
        clock = _zoned(f"{now.date()} {named[2] or '0':0>2}{named[3] or ':00'}")
        day = now.astimezone(clock.tzinfo).date() + timedelta(days=named[1] == "tomorrow")
        return _utc(datetime.combine(day, clock.timetz()))
    return instant(text)


def _end(text: str, start: datetime, now: datetime) -> datetime:
    """Read the end of an interval. A time of day is the next one after start."""
    if re.match(r"(?i) *(now|today|tomorrow|in)\b", text):
        return _time(text, now)
    end = _time(text, start)
    return end + timedelta(days=1) if end < start and re.match(r" *\d+:", text) else end


def start(value: Any, now: datetime) -> str:
    """Return the interval in which a job may start. A time stands for the minute that it begins."""
    if isinstance(value, (datetime, timedelta)):
        value = (_utc(value) if isinstance(value, datetime) else now + value).isoformat()
    first, _, rest = str(value).partition("/")
    try:
        at = _time(first, now)
        span = _span(rest or "1m") if ":" not in rest else None
        return _iso(at) + "/" + (iso_duration(span) if span else _iso(_end(rest, at, now)))
    except ValueError:
        raise ValueError(
            f'start: {value!r} is not a time; give a datetime, or write "2026-12-24 18:00", "18:00", "tomorrow 8:00", '
            '"now+2h" or "2026-12-01/P1D" (all UTC)'
        ) from None


def _iso(at: datetime) -> str:
    return at.isoformat().replace("+00:00", "Z")
