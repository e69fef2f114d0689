"""The programs that build an environment."""

import glob
import json
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from typing import Dict, List, Tuple, Type
from urllib.parse import unquote

from commands import Failure, Unreachable, run
from listing import Package, canonical, python_packages, read_json, reported_origins, site_directories
from order import Order
from sources import named_sources, resolved

OWN_INDEX = re.compile(r"(?m)^\s*(?:-i|--(?:extra-)?index-url)[\s=]*\S+")
EDITABLE = re.compile(r"^\s*(?:-e|--editable)[\s=]*")
PIP_WITH_REPORT, PIP_WITH_EDITABLE_BACKENDS = (22, 2), (21, 3)


def bundled_wheels(index: str) -> List[str]:
    """Return the wheels of pip and setuptools that venv would install, or else those in the site's directory."""
    major, minor = sys.version_info[:2]
    places = [str(sysconfig.get_config_var("WHEEL_PKG_DIR") or ""), os.path.join(sysconfig.get_path("stdlib"), "ensurepip", "_bundled"),
              *(f"/usr/share/python{version}-wheels" for version in (f"{major}.{minor}", f"{major}{minor}", major, "")), index]
    for place in filter(None, places):
        wheels = [sorted(glob.glob(f"{glob.escape(place)}/{name}-[0-9]*.whl")) for name in ("pip", "setuptools")]
        if wheels[0]:
            return [found[-1] for found in wheels if found]
    return []


def write(text: str) -> str:
    with open(os.path.join(tempfile.mkdtemp(prefix=""), "requirements.txt"), "w", encoding="utf-8") as file:
        file.write(text)
    return file.name


class Pip:
    """Installs a requirements file into a virtual environment."""

    # resolves says that other dependencies of a project need another environment.
    resolves = True

    def __init__(self, order: Order) -> None:
        self.order, self.env = order, os.path.join(order.environment, "env")
        self.python = os.path.join(self.env, "bin", "python")
        self.warnings: List[str] = []
        self.sources: List[Package] = []  # that the requirements name, and that no package is known to come from
        self.copies = os.path.join(order.project, "src")
        self.requirements = self.in_copies(order.requirements)

    def in_copies(self, text: str) -> str:
        return text.replace(self.order.uploads + "/projects/", self.copies + "/")

    def run(self, *command: str, quiet: bool = False) -> None:
        run(list(command), self.order.hide_secrets, quiet)

    def install(self) -> List[Package]:
        """Build the environment, and return what it has for the requirements."""
        self.create()
        return self.install_requirements()

    def variables(self) -> Dict[str, str]:
        """Return what programs need in their environment, besides PATH."""
        return {}

    def is_pinned(self, package: Package) -> bool:
        name = re.escape(canonical(package["name"]))
        lines = canonical(self.order.requirements + "\n" + self.order.constraints)
        return "url" in package or bool(re.search(rf"(?m)^\s*{name}\s*(\[.*\])?\s*===?\s*[^\s*]+(\s|$)", lines))

    def create(self) -> None:
        subprocess.run([sys.executable, "-I", "-m", "venv", "--without-pip", self.env], check=True)
        wheels = bundled_wheels(self.order.index)
        if wheels:
            self.unpack_pip(wheels)
            return
        setuptools = ["setuptools<81"] if sys.version_info < (3, 12) else []  # with pkg_resources, where venv would install that
        self.uv_install("--quiet", "pip", *setuptools)
        with open(os.path.join(self.env, "pip.conf"), "w", encoding="utf-8") as file:  # PyPI's pip, too, brings its own authorities
            file.write(f"[global]\ncert = {os.environ.get('SSL_CERT_FILE', '')}\n")

    def unpack_pip(self, wheels: List[str]) -> None:
        """These wheels need only be unpacked. pip would take seconds to install itself, since it would compile its modules twice."""
        for wheel in wheels:
            with zipfile.ZipFile(wheel) as archive:
                archive.extractall(site_directories(self.env)[0])
        for name in ("pip", "pip3", "pip{}.{}".format(*sys.version_info)):
            with open(os.path.join(self.env, "bin", name), "w", encoding="utf-8") as script:
                script.write(f"#!{self.python}\nimport runpy\nrunpy.run_module('pip', run_name='__main__')\n")
                os.fchmod(script.fileno(), 0o755)

    def uv_install(self, *arguments: str) -> None:
        index = self.order.index
        source = ["--no-index", "--find-links", index] if index.startswith("/") else ["--index-url", index] if index else []
        self.run("uv", "pip", "install", "--no-cache", "--python", self.python, *source, *arguments)

    def pip_version(self) -> Tuple[int, ...]:
        version = next(p["version"] for p in python_packages(self.env) if p["name"] == "pip")
        return tuple(int(number) for number in re.findall(r"\d+", version)[:2])

    def pip_install(self, requirements: str, *options: str) -> None:
        if self.pip_version() < PIP_WITH_EDITABLE_BACKENDS:
            requirements = "\n".join(EDITABLE.sub("", line) if self.is_project(line) else line for line in requirements.splitlines())
        command = [self.python, "-I", "-m", "pip", "install", "--no-input", "--no-cache-dir", "--progress-bar", "off", *options]
        index = self.order.index
        if not index.startswith("/"):
            self.run(*command, *(["--index-url", index] if index else []), "-r", write(requirements))
            return
        if OWN_INDEX.search(requirements):
            keeps_the_sites = not re.search(r"(?m)^\s*(-i|--index-url)", requirements)
            source = ["--index-url", "file://" + index, "--find-links", index] if keeps_the_sites else []
            try:
                self.run(*command, *source, "--retries", "1", "-r", write(requirements))
                return
            except Unreachable:
                self.warnings.append("the index that the requirements name didn't answer, so the packages are from the site's directory")
        self.run(*command, "--no-index", "--find-links", index, "-r", write(OWN_INDEX.sub("", requirements)))

    def install_requirements(self) -> List[Package]:
        before = python_packages(self.env)
        report, has_report = write("{}"), self.pip_version() >= PIP_WITH_REPORT
        self.sources = named_sources(self.order, with_files=not has_report)  # first, so that a change meanwhile is noticed next time
        self.pip_install(self.requirements, *(["--report", report] if has_report else []), "-c", write(self.order.constraints))
        if subprocess.run([self.python, "-I", "-c", ""], stdin=subprocess.DEVNULL).returncode != 0:
            raise Failure("one of the packages keeps Python from starting")
        known = {canonical(source["name"]): source for source in self.sources}
        known.update(reported_origins(read_json(report)))
        packages = [{**known.get(canonical(p["name"]), {}), **p} for p in python_packages(self.env) if p not in before]
        self.sources = [source for source in self.sources if not any(p.get("url") == source["url"] for p in packages)]
        return [resolved(p, self.order) if p.get("url", "").startswith("http") and "sha256" not in p else p for p in packages]

    def is_project(self, line: str) -> bool:
        return bool(self.order.project) and self.copies + "/" in line

    def project_site(self) -> str:
        return os.path.join(self.order.project, os.path.relpath(site_directories(self.env)[0], os.path.realpath(self.env)))

    def install_projects(self) -> None:
        """Install the user's own code apart, so that a change of it leaves the environment as it is."""
        lines = [line for line in self.requirements.splitlines() if self.is_project(line) or re.match(r"\s*(-[if]|--(?!editable))", line)]
        os.environ["PYTHONPATH"] = self.project_site()  # or setup.py develop refuses
        try:
            self.pip_install("\n".join(lines), "--no-deps", "--ignore-installed", "--no-warn-script-location",
                             "--prefix", self.order.project)
        finally:
            del os.environ["PYTHONPATH"]

    def uninstall(self, names: List[str]) -> None:
        self.run(self.python, "-I", "-m", "pip", "uninstall", "--yes", *names, quiet=True)


class UV(Pip):
    """Installs what uv.lock lists."""

    resolves = False

    def install(self) -> List[Package]:
        os.environ.update(UV_PROJECT_ENVIRONMENT=self.env, UV_PYTHON_INSTALL_DIR=os.path.join(self.order.environment, "pythons"))
        self.run("uv", "sync", "--frozen", "--no-install-local", "--no-cache", "--compile-bytecode",
                 "--project", self.order.uploads + "/files")
        self.install_local([line for line in self.local_packages() if not self.is_project(line)])
        return python_packages(self.env)

    def variables(self) -> Dict[str, str]:
        return {"UV_PROJECT_ENVIRONMENT": self.env, "UV_NO_SYNC": "1"}  # for a command that begins with `uv run`

    def is_pinned(self, package: Package) -> bool:
        return True

    def local_packages(self) -> List[str]:
        """Return the requirements that uv would install from paths, with their markers, and with the paths of their uploads."""
        exported = write("")
        self.run("uv", "export", "--frozen", "--no-hashes", "--no-cache", "--python", self.python, "--output-file", exported,
                 "--project", self.order.uploads + "/files", quiet=True)
        with open(exported, encoding="utf-8") as file:
            local = re.findall(r"(?m)^(-e )?(?:\S+ @ )?(file://)?([./].*?)( ;.*)?$", file.read())
        uploads = {os.path.normpath(path): self.in_copies(upload) for path, upload in self.order.paths.items()}
        try:
            return [option + uploads[os.path.normpath(unquote(path) if scheme else path)] + rest for option, scheme, path, rest in local]
        except KeyError as path:
            raise Failure(f"uv.lock has the path {path}, which is missing on your machine") from None

    def install_local(self, lines: List[str], *options: str) -> None:
        if lines:
            self.uv_install("--no-deps", "--no-sources", *options, "-r", write("\n".join(lines)))

    def install_projects(self) -> None:
        self.install_local([line for line in self.local_packages() if self.is_project(line)], "--prefix", self.order.project)

    def uninstall(self, names: List[str]) -> None:
        pass  # install has left them out


class Conda(Pip):
    """Installs conda's packages with micromamba, and then the requirements with the environment's own pip."""

    def install(self) -> List[Package]:
        os.environ["MAMBA_ROOT_PREFIX"] = tempfile.mkdtemp()
        channels = [word for channel in self.order.channels for word in ("--channel", channel)]
        has_pip_section = bool(self.requirements.strip())
        self.run("micromamba", "create", "--yes", "--always-copy", "--prefix", self.env, "--override-channels", *channels,
                 *self.order.packages, *(["pip"] if has_pip_section else []))
        shutil.rmtree(os.environ["MAMBA_ROOT_PREFIX"], ignore_errors=True)
        records = map(read_json, glob.glob(self.env + "/conda-meta/*.json"))
        packages = [{name: record.get(name) or "" for name in ("name", "version", "build", "sha256")} for record in records]
        os.environ.update(self.variables(), PATH=self.env + "/bin:" + os.environ["PATH"])  # for the environment's compilers and git
        return packages + (self.install_requirements() if has_pip_section else [])

    def variables(self) -> Dict[str, str]:
        """Return what activation sets. Packages tell their programs there where their data are."""
        def after(scripts: List[str]) -> Dict[str, str]:
            dump = "import json, os; print(json.dumps(dict(os.environ)))"
            shell = 'for script in "${@:3}"; do . "$script" >&2; done; exec "$1" -I -c "$2"'
            clean = {"CONDA_PREFIX": self.env, "PATH": self.env + "/bin:/usr/bin:/bin", "LANG": "C.UTF-8"}
            done = subprocess.run(["bash", "-c", shell, "bash", sys.executable, dump, *scripts], env=clean, stdout=subprocess.PIPE)
            if done.returncode != 0 or not done.stdout:
                raise Failure("a package's script for the activation of the environment has failed")
            return dict(json.loads(done.stdout))

        before, active = after([]), after(sorted(glob.glob(self.env + "/etc/conda/activate.d/*.sh")))
        return {"CONDA_PREFIX": self.env, **{name: value for name, value in active.items() if before.get(name) != value and name != "PATH"}}

    def is_pinned(self, package: Package) -> bool:
        if "build" in package:
            return "{name}={version}={build}".format(**package) in self.order.packages
        return super().is_pinned(package)


INSTALLERS: Dict[str, Type[Pip]] = {"pip": Pip, "uv": UV, "conda": Conda}
