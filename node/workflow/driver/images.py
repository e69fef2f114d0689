"""Fails a run before its first step if a later one couldn't have its container.

The node refuses such a workflow if it is told the images. It isn't told those of a workflow at a URL.
"""

from typing import Any, Dict, Iterator, Tuple

from cwltool.command_line_tool import CommandLineTool
from cwltool.errors import UnsupportedRequirement

from service import Refused, Service

NO_IMAGE = "a DockerRequirement needs dockerPull: sites don't build or import images"


def image_of(container: Dict[str, str]) -> str:
    return container.get("dockerPull") or container.get("dockerImageId") or ""


def containers(process: Any) -> Iterator[Tuple[str, bool]]:
    """Yields the image of each tool that has one, and whether it is required. A step with a condition may never run."""
    if isinstance(process, CommandLineTool):
        container, required = process.get_requirement("DockerRequirement")
        if container:
            yield image_of(container), bool(required)
    for step in getattr(process, "steps", []):
        if "when" not in step.tool:
            yield from containers(step.embedded_tool)


def check_none_required(process: Any) -> None:
    for image, required in sorted(containers(process)):  # cwltool shuffles the steps
        if required:
            raise UnsupportedRequirement(f'it requires the image "{image}", and the engine cwltool runs no containers: '
                                         "add --engine cwltool-tes (in WES: workflow_engine)" if image else NO_IMAGE)


def check_accepted(process: Any, service: Service) -> None:
    """Asks for a task in each image, and cancels it: TES has no other way to ask. A single tool is its own check."""
    if isinstance(process, CommandLineTool):
        return
    for image in sorted(set(image for image, _ in containers(process))):
        if not image:
            raise UnsupportedRequirement(NO_IMAGE)
        try:
            session = service.create({"name": "check of " + image, "executors": [{"image": image, "command": ["true"]}]})
        except Refused as reason:
            raise UnsupportedRequirement(f'a step in the image "{image}" would be refused: {reason}') from None
        service.cancel(session)
