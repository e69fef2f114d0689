"""Carries the variables of the user's modules to a site, which imports those modules anew.

A variable is sent if the source shows that it was set after the import. One that the import computes may be
meant to differ, as a path or a number of cores is. So the site only compares it, and reports a difference.
"""

from __future__ import annotations

import ast
import collections
import hashlib
import importlib.machinery
import os
import re
import types
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Callable, Container, Dict, Iterator, Tuple

if TYPE_CHECKING:  # a site loads this module without the rest of the package
    from .modules import Module

# A larger value, in bytes, is probably a cache. It is only compared.
_MAX_VALUE = 16 << 20
_MAX_DEPTH = 6
# The objects of these modules hold no settings.
_MACHINERY = ("logging", "typing", "__future__", "threading", "_thread", "_io", "_abc", "starling")

# The variables of one module by their names: the pickles of those that are sent, and the fingerprints of the others.
State = Tuple[Dict[str, bytes], Dict[str, str]]


def capture(own: dict[str, Module], dumps: Callable[[Any], bytes]) -> dict[str, State]:
    states = {}
    for module_name, m in own.items():
        values = {}
        variables = {name: value for name, value in vars(m.module).items() if _is_variable(name, value)}
        for name in _changed((m.root / m.path).read_bytes(), variables):
            with suppress(Exception):  # it can't be pickled, so it is compared
                if len(pickled := dumps(variables[name])) <= _MAX_VALUE:
                    values[name] = pickled
        states[module_name] = values, {name: _fingerprint(value, m.module, own) for name, value in variables.items() if name not in values}
    return states


def _is_variable(name: str, value: Any) -> bool:
    return not name.startswith("__") and not isinstance(value, types.ModuleType)


def _changed(source: bytes, variables: dict[str, Any]) -> Iterator[str]:
    """Yield the variables that the source doesn't set, or sets to another literal."""
    try:
        tree = ast.parse(source)
    except SyntaxError:  # it was edited after the import, and the call may not need it
        return
    mentions = collections.Counter(_mentions(tree))
    if not mentions["*", True] and not mentions["globals", False]:
        yield from (name for name in variables if not mentions[name, True])
    for statement in tree.body:
        if not isinstance(statement, (ast.Assign, ast.AnnAssign)) or not statement.value:
            continue
        name = getattr(statement.targets[0] if isinstance(statement, ast.Assign) else statement.target, "id", "")
        with suppress(Exception):  # it is no literal
            default = ast.literal_eval(statement.value)
            filled_by_import = isinstance(default, (dict, list, set)) and mentions[name, False]
            if mentions[name, True] == 1 and not filled_by_import and repr(default) != repr(variables[name]):
                yield name


def _mentions(node: ast.AST) -> Iterator[tuple[str, bool]]:
    """Yield the names in the code that an import runs, each with whether it is bound there."""
    if isinstance(node, ast.Name):
        yield node.id, not isinstance(node.ctx, ast.Load)
    elif isinstance(node, ast.alias):
        yield node.asname or node.name, True
    elif isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
        yield node.name, True
    else:
        for child in ast.iter_child_nodes(node):
            yield from _mentions(child)


def _fingerprint(value: Any, module: types.ModuleType, own: Container[str]) -> str:
    """Return a digest that is the same for equal values on two machines, wherever the module lies."""
    root = os.path.abspath(str(module.__file__))
    for _ in range(module.__name__.count(".") + 1 + hasattr(module, "__path__")):
        root = os.path.dirname(root)

    def describe(x: Any, within: tuple[int, ...]) -> Any:
        kind, inner = type(x), (*within, id(x))
        if len(within) > _MAX_DEPTH or id(x) in within or kind.__module__.partition(".")[0] in _MACHINERY:
            return ""
        if isinstance(x, (str, os.PathLike)):
            return str(x).replace(os.path.realpath(root), "").replace(root, "")
        if isinstance(x, (list, tuple)):
            return [describe(item, inner) for item in x]
        if isinstance(x, (dict, set, frozenset)):
            return sorted(ascii(describe(item, inner)) for item in (x.items() if isinstance(x, dict) else x))
        if (x.__module__ if isinstance(x, type) else kind.__module__) in own and hasattr(x, "__dict__"):
            return describe({name: item for name, item in vars(x).items() if _is_variable(name, item)}, inner)
        if callable(x):
            return getattr(x, "__qualname__", "")
        if hasattr(x, "tobytes"):  # the repr of an array leaves out its middle
            return hashlib.sha256(x.tobytes()).hexdigest()
        return re.sub(r"0x[0-9a-fA-F]+", "", repr(x)).replace(root, "")

    try:
        return hashlib.sha256(ascii(describe(value, ())).encode()).hexdigest()
    except Exception:  # of the object's own methods
        return ""


class Restorer:
    """An entry of sys.meta_path at a site. It sets a module's variables when that is imported, since a call may need few of them."""

    def __init__(self, states: dict[str, State], loads: Callable[[bytes], Any]) -> None:
        self.differing: list[str] = []
        self._states, self._loads = states, loads
        self._importing = 0
        self._imported: list[types.ModuleType] = []

    def find_spec(self, name: str, path: Any, target: Any = None) -> Any:
        spec: Any = importlib.machinery.PathFinder.find_spec(name, path) if name in self._states else None
        if spec and spec.loader:
            execute = spec.loader.exec_module
            spec.loader.exec_module = lambda module: self._import(execute, module)
        return spec

    def _import(self, execute: Callable[[types.ModuleType], None], module: types.ModuleType) -> None:
        """Variables are set after the outermost import, as the user has set them."""
        self._importing += 1
        try:
            execute(module)
            self._imported.append(module)
        finally:
            self._importing -= 1
            if not self._importing:
                imported, self._imported = self._imported, []
                for step in self._restore, self._compare:
                    for each in imported:
                        step(each)

    def _restore(self, module: types.ModuleType) -> None:
        values, _ = self._states[module.__name__]
        for name, pickled in values.items():
            try:
                value = self._loads(pickled)
            except Exception:  # such as an object of a package that the site lacks
                self.differing.append(f"{module.__name__}.{name}")
                continue
            present = vars(module).get(name)
            if type(present) is dict and type(value) is dict:  # other modules may have imported it by name
                present.clear()
                present.update(value)
            else:
                setattr(module, name, value)

    def _compare(self, module: types.ModuleType) -> None:
        _, fingerprints = self._states[module.__name__]
        for name, fingerprint in fingerprints.items():
            if _fingerprint(vars(module).get(name), module, self._states) != fingerprint:
                self.differing.append(f"{module.__name__}.{name}")
