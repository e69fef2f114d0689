"""Many runs and files cost few round trips, with a server that counts requests and holds them until many have come."""

import base64
import hashlib
import json
import os
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qs, urlsplit

import starling
from starling import download

ARRAY = "019a0000-0000-8000-8000-ffffffffffff"


def run_id(index):
    return f"019a0000-0000-8000-8000-{index:012}"


def parts_of(job_id):
    text = f"result {int(job_id[-12:])}\n".encode()
    digest = hashlib.sha256(text).hexdigest()
    listed = {"attempt": job_id, "files": [{"name": "out", "bytes": len(text), "sha256": digest}]}
    return listed, {"stdout": text, "pack": text, "manifest": f"f 644 - {len(text)} {digest} 0 out\n".encode()}


class Server(ThreadingHTTPServer):
    request_queue_size = 128


class Many(unittest.TestCase):
    def serve(self, runs, bundles=True, together=1):
        """Return a completed array. Requests for single runs or uploads are answered only when `together` have come."""
        self.requests, gathering = [], threading.Barrier(together, timeout=30)
        requests = self.requests

        def answer(method, path, query):
            if path == "/sessions":
                return {"sessions": [{"meta": {"uuid": run_id(i)}, "part": str(i), "phase": "COMPLETED"} for i in range(runs)]}
            if path in ("/sessions/" + ARRAY, "/direct"):
                return {"meta": {"uuid": ARRAY}, "phase": "COMPLETED", "array": {"completed": runs}}
            if path == "/uploads":
                return {"location": "starling://a/uploads/", "largestBytes": 1 << 30}
            if path.startswith("/uploads/"):
                gathering.wait()
                return {"bytes": int(query["bytes"][0])} if method == "PUT" else None
            job_id, what = path.split("/")[2:]
            if what != "bundle":
                gathering.wait()
                return parts_of(job_id)[0] if what == "files" else parts_of(job_id)[1][what]
            jobs = {i: parts_of(i) for i in [job_id, *filter(None, query.get("with", [""])[0].split(","))]}
            return {"jobs": {
                i: {"list": listed, "content": {name: base64.b64encode(data).decode() for name, data in content.items()}}
                for i, (listed, content) in jobs.items()
            }} if bundles else None

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                url = urlsplit(self.path)
                requests.append(url.path)
                found = answer(self.command, url.path, parse_qs(url.query))
                body = found if isinstance(found, bytes) else json.dumps(found or {}).encode()
                self.send_response_only(404 if found is None else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                if self.command != "HEAD":
                    self.wfile.write(body)

            do_HEAD = do_PUT = do_POST = do_GET

        server = Server(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = directory.name
        self.client = starling.Client(f"http://127.0.0.1:{server.server_port}", token="secret")
        return self.client.job(ARRAY)

    def check_results(self, array, runs):
        self.assertEqual("".join(f"{i}: result {i}\n" for i in range(runs)), array.logs())
        self.assertEqual([f"{i}/out" for i in range(runs)], array.files())
        array.download(self.directory)
        self.assertEqual([f"result {i}\n" for i in range(runs)], [Path(self.directory, str(i), "out").read_text() for i in range(runs)])

    def test_the_results_of_runs_come_in_bundles(self):
        for runs, bundles in (10, 1), (1000, 8):
            self.check_results(self.serve(runs), runs)
            self.assertEqual(1 + 3 * (1 + bundles), len(self.requests))

    def test_an_older_node_is_asked_for_many_runs_at_a_time(self):
        self.check_results(self.serve(32, bundles=False, together=32), 32)

    @mock.patch.object(download, "_RANGE", 1 << 20)
    def test_large_results_come_in_several_ranges_at_a_time(self):
        contents = {name: os.urandom(size) for name, size in (("a", 5 << 19), ("b", 4 << 20), ("c", 7 << 20))}
        manifest = "".join(f"f 644 - {len(c)} {hashlib.sha256(c).hexdigest()} 0 {name}\n" for name, c in contents.items())
        first_seven = threading.Barrier(7, timeout=30)

        def stream(path, start, end, has_begun):
            name = urlsplit(path).path[-1]
            if name != "c":
                first_seven.wait()
            yield contents[name][start:end]

        with tempfile.TemporaryDirectory() as directory:
            results = download.Results(mock.Mock(stream=stream), ARRAY, "1", {"manifest": manifest.encode(), "pack": b""})
            download.download(results, directory)
            self.assertTrue(contents == {name: Path(directory, name).read_bytes() for name in contents})

    def test_files_of_some_megabytes_are_uploaded_several_at_a_time(self):
        self.serve(0, together=7)
        files = [os.path.join(self.directory, str(i)) for i in range(7)]
        for file in files:
            Path(file).write_bytes(os.urandom(2 << 20))
        self.client.run(["true"], data=files, detach=True)
        self.assertEqual(7, len({path for path in self.requests if path.startswith("/uploads/")}))

    def test_small_files_are_uploaded_many_at_a_time(self):
        self.serve(0, together=20)
        files = [os.path.join(self.directory, str(i)) for i in range(20)]
        for file in files:
            Path(file).write_text(file)
        self.client.run(["true"], data=files, detach=True)
        self.assertEqual(20, len({path for path in self.requests if path.startswith("/uploads/")}))
