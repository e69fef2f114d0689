"""What happens when the user's own node is down."""

import json
import os
import tempfile
import threading
import unittest
import warnings
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from unittest import mock

import starling


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        node = self.server
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        node.down = node.down or self.command == node.dies_at
        if not node.down:
            node.requests.append(self.command)
            answer = {"node": "n", "alternates": node.alternates, "meta": {"uuid": node.url}, "phase": node.phase}
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n" + json.dumps(answer).encode())

    do_POST = do_GET


class Failover(unittest.TestCase):
    def serve(self, phase, *alternates):
        node = HTTPServer(("127.0.0.1", 0), Handler)
        node.url, node.phase, node.alternates = f"http://127.0.0.1:{node.server_port}", phase, alternates
        node.down, node.dies_at, node.requests = False, "", []
        threading.Thread(target=node.serve_forever, args=[0.01]).start()
        self.addCleanup(node.server_close)
        self.addCleanup(node.shutdown)
        return node

    def setUp(self):
        self.other = self.serve("COMPLETED")
        self.own = self.serve("RUNNING", self.other.url, "http://plain.invalid")
        home = tempfile.TemporaryDirectory()
        self.addCleanup(home.cleanup)
        self.file = Path(home.name, "starling", "nodes.json")
        self.file.parent.mkdir()
        self.file.write_text(json.dumps({"node": self.own.url}))
        environment = mock.patch.dict(os.environ, XDG_CONFIG_HOME=home.name, STARLING_NODE="", STARLING_TOKEN="")
        environment.start()
        self.addCleanup(environment.stop)
        self.job = starling.Client().run(["true"])

    def test_a_wait_continues_at_a_secure_alternate_with_one_warning(self):
        self.assertEqual([self.other.url], json.loads(self.file.read_text())["alternates"])
        self.own.down = True
        with warnings.catch_warnings(record=True) as said:
            warnings.simplefilter("always", starling.StarlingWarning)
            self.assertEqual("COMPLETED", self.job.wait().refresh().phase)
        self.assertEqual(1, sum("continuing at" in str(warning.message) for warning in said))

    def test_a_submission_that_may_have_arrived_is_not_repeated_elsewhere(self):
        self.own.dies_at = "POST"
        with self.assertWarns(starling.StarlingWarning):
            self.assertRaisesRegex(starling.Unreachable, "may have been submitted", starling.Client().run, ["true"])
        self.assertNotIn("POST", self.other.requests)

    def test_a_named_node_and_a_home_have_no_alternate_but_a_list_has(self):
        self.own.down = True
        with mock.patch("time.sleep"):
            self.assertRaises(starling.Unreachable, starling.Client(self.own.url).jobs)
            self.assertRaisesRegex(starling.Unreachable, "your own node", starling.Client().run, ["true"], data="home:x")
            with mock.patch.dict(os.environ, STARLING_FAILOVER="off"):
                self.assertRaises(starling.Unreachable, starling.Client().jobs)
        self.assertEqual([], self.other.requests)
        with self.assertWarns(starling.StarlingWarning):
            self.assertEqual(self.other.url, starling.Client(f"{self.own.url},{self.other.url}").run(["true"]).id)
