# The configuration of a notebook's server, which runs it: Jupyter 6 and later.
import datetime
import http.client
import json
import os
import shutil
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

from tornado.web import GZipContentEncoding, OutputTransform

c = get_config()  # noqa: F821
base = os.environ["NOTEBOOK_BASE"]
host = os.environ.get("STARLING_HOST", "0.0.0.0")
port = int(os.environ.get("STARLING_PORT_8888", "8888"))
lab = os.path.basename(sys.argv[0]) == "jupyter-lab"


def notebook(location):
    """The name of the notebook to open, fetched if need be."""
    path = urllib.parse.unquote(urllib.parse.urlparse(location).path)
    if location.startswith("file:"):
        return os.path.relpath(path, "/work")
    name = os.path.basename(path)
    if not os.path.exists(name):  # it may have been worked on
        try:
            with urllib.request.urlopen(location, timeout=60) as source, open(name + ".part", "wb") as copy:
                while True:
                    piece = source.read(1 << 20)
                    if not piece:
                        break
                    copy.write(piece)
                if source.length:  # read() takes a broken connection for the end
                    raise OSError("the download broke off, and %d bytes are missing" % source.length)
            os.rename(name + ".part", name)
        except (OSError, http.client.HTTPException) as e:
            sys.exit("the notebook can't be fetched from %s: %s" % (location.partition("?")[0], e))
    return name


# The node says in the header Sunset when the session's time is nearly up, which nobody sees who
# looks at a page of Jupyter's.
WARNING = b"""<script>
(() => {
  const box = document.createElement("div");
  box.id = "starling-ends";
  box.style.cssText = "position:fixed;bottom:0;left:0;right:0;z-index:100000;padding:8px 16px;background:#fc6;color:#000;font:14px sans-serif";
  let read = "";
  box.onclick = () => { if (!String(getSelection())) { read = box.dataset.ends; box.remove(); } };
  const look = () => fetch("BASEapi").then((answer) => {
    const ends = answer.headers.get("Sunset");
    if (!ends || ends === read) return box.remove();
    const at = new Date(ends).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" });
    box.dataset.ends = ends;
    box.textContent = `This notebook is stopped at ${at}. Its files are kept, and its variables are lost. For an hour more, type: starling extend SESSION 1h`;
    document.body.append(box);
  }).catch(() => {});
  setInterval(look, 30000);
  addEventListener("focus", look);
  look();
})();
</script></body>""".replace(b"BASE", base.encode()).replace(b"SESSION", base.split("/")[2].encode())


class Warn(OutputTransform):
    """Has Jupyter's own pages warn their user; files of hers stay as they are."""

    def __init__(self, request):
        name = request.path[len(base):].split("/")[0]
        self.own = name in ("lab", "doc", "tree", "notebooks", "edit", "consoles", "terminals")

    def transform_first_chunk(self, status, headers, chunk, finishing):
        if self.own and finishing and headers.get("Content-Type", "").startswith("text/html"):
            chunk = chunk.replace(b"</body>", WARNING)
            if "Content-Length" in headers:
                headers["Content-Length"] = str(len(chunk))
        return status, headers, chunk


# A terminal reads the login profile, which may reset the PATH, and then gets the kernels' PATH back.
shell = os.environ.get("SHELL") or shutil.which("bash") or "sh"
terminal = [shutil.which("bash") or "sh", "-lc", 'PATH=$1:$PATH; exec "$0"', shell, os.environ.get("PATH", os.defpath)]

servers = [c.ServerApp]
if "notebook.notebookapp" in sys.modules:  # later versions warn of each setting of Notebook 6
    servers.append(c.NotebookApp)
for server in servers:
    server.ip, server.port, server.port_retries = host, port, 0
    server.base_url = base
    server.open_browser = False
    server.allow_remote_access = True  # the node sees to who comes from where
    server.allow_root = True
    server.tornado_settings = {"transforms": [Warn, GZipContentEncoding]}
    server.terminado_settings = {"shell_command": terminal}
if os.environ.get("NOTEBOOK_LOCATION"):
    name = urllib.parse.quote(notebook(os.environ["NOTEBOOK_LOCATION"]))
    for application in servers + [c.LabApp, c.JupyterNotebookApp]:  # whose own value replaces the server's
        application.default_url = ("/lab/tree/" if lab else "/notebooks/") + name
c.Application.log_level = "WARN"

direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ask(what, data=None):
    url = "http://%s:%d%sapi/%s" % ("127.0.0.1" if host == "0.0.0.0" else host, port, base, what)
    headers = {"Authorization": "token " + os.environ["JUPYTER_TOKEN"]}
    with direct.open(urllib.request.Request(url, data, headers), timeout=60) as answer:
        return answer.read()


def last_worked(kernel, now):
    if kernel.get("execution_state") == "busy":
        return now
    at = datetime.datetime.strptime(kernel["last_activity"][:19], "%Y-%m-%dT%H:%M:%S")
    return at.replace(tzinfo=datetime.timezone.utc).timestamp()


def end_when_idle(idle):
    """Ends the server when no kernel has worked for so many seconds. An open page is no work."""
    used = None  # until it answers, nobody can use it
    while True:
        time.sleep(min(60, max(1, idle / 10)))
        try:
            working = json.loads(ask("kernels").decode())
            try:
                working += json.loads(ask("terminals").decode())
            except urllib.error.HTTPError:
                pass  # it has none
            now = time.time()
            used = used or now
            for kernel in working:
                used = max(used, last_worked(kernel, now))
            if now - used >= idle:
                print("nobody has used the notebook for %d s: it ends" % idle, file=sys.stderr, flush=True)
                ask("shutdown", b"")
                return
        except (OSError, ValueError, KeyError):
            pass  # it is starting, ending, or too busy to answer


idle = int(os.environ["NOTEBOOK_IDLE"])
if idle > 0:
    threading.Thread(target=end_when_idle, args=(idle,), daemon=True).start()


def ended(kind, error, trace):
    """To be shut down while a kernel starts makes some versions fail."""
    if "Event loop stopped before Future completed" in str(error):
        os._exit(0)
    sys.__excepthook__(kind, error, trace)


sys.excepthook = ended
