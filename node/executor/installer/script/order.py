"""What the executor wants installed, and where. installer.go has the same fields."""

import json
import os
import re
from dataclasses import dataclass, field
from typing import Dict, List
from urllib.parse import quote

VARIABLE = re.compile(r"\$\{([A-Z0-9_]+)\}")  # as pip has it
SHORTEST_SECRET = 4  # hiding "1" would garble every line


@dataclass
class Order:
    installer: str = "pip"
    requirements: str = ""
    constraints: str = ""
    channels: List[str] = field(default_factory=list)
    packages: List[str] = field(default_factory=list)
    paths: Dict[str, str] = field(default_factory=dict)
    index: str = ""
    uploads: str = ""
    environment: str = ""
    project: str = ""
    previous: str = ""
    has_project: bool = False
    check: bool = False
    patience_seconds: float = 0
    # indirect are the dependencies that installed packages have. They are found here, and no part of order.json.
    indirect: str = ""

    def hide_secrets(self, text: str) -> str:
        """Return a text for the job's log, which colleagues may read. The query of a URL may be a signature."""
        for query in re.findall(r"://[^\s?]*\?([^\s#]+)", expand(self.requirements + "\n" + self.constraints)):
            text = text.replace("?" + query, "?(hidden)")  # some messages have only the path of a URL
        text = re.sub(r"(://[^\s?]*\?)(?!\(hidden\))[^\s'\"]+", r"\1(hidden)", re.sub(r"://[^\s/?#]*@", "://(hidden)@", text))
        return self.hide_variables(text)

    def hide_variables(self, text: str) -> str:
        """Put the names of the variables back in the place of their values."""
        names = set(VARIABLE.findall(self.requirements + self.constraints))
        for value, name in sorted(((os.environ.get(name, ""), name) for name in names), key=lambda pair: -len(pair[0])):
            if len(value) >= SHORTEST_SECRET:
                text = re.sub(re.escape(value) + "|" + re.escape(quote(value, safe="")), "${" + name + "}", text)
        return text


def expand(text: str) -> str:
    return VARIABLE.sub(lambda found: os.environ.get(found[1]) or found[0], text)


def read_order() -> Order:
    with open(os.path.join(os.path.dirname(__file__), "order.json"), encoding="utf-8") as file:
        return Order(**json.load(file))
