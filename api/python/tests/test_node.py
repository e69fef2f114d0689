"""What happens when connections break, with a server that breaks them."""

import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from unittest import mock

import starling


class Node(unittest.TestCase):
    def serve(self, *responses):
        """Send these bytes, each in a connection of its own. Return a node, and the headers of its requests."""
        requests, left = [], list(responses)

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                requests.append(self.headers)
                self.wfile.write(left.pop(0))

            do_HEAD = do_POST = do_PUT = do_GET

        server = HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.client = starling.Client(f"http://site.localhost:{server.server_port}", token="secret")
        return self.client._node, requests

    def test_a_download_goes_on_where_it_broke_off(self):
        node, requests = self.serve(
            b"HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nab",
            b"HTTP/1.1 206 Partial Content\r\nContent-Length: 4\r\n\r\ncd",
            b"HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nabcdef",
        )
        self.assertEqual(b"abcdef", b"".join(node.stream("/file")))
        self.assertEqual([None, "bytes=2-", "bytes=4-"], [request["Range"] for request in requests])

    def test_a_submission_whose_answer_is_lost_is_repeated_with_its_key(self):
        accepted = b'HTTP/1.1 303 See Other\r\nLocation: /elsewhere\r\n\r\n{"meta": {"uuid": "u"}}'
        _, requests = self.serve(b"", b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 0\r\n\r\n", accepted)
        self.assertEqual("u", self.client.run(["true"]).id)
        self.assertEqual(3, len(requests))
        self.assertEqual({requests[0]["Idempotency-Key"]}, {request["Idempotency-Key"] or "none" for request in requests})

    def test_an_upload_waits_for_longer_than_the_timeout(self):
        node, _ = self.serve(b"HTTP/1.1 503 Busy\r\nRetry-After: 600\r\n\r\n", b'HTTP/1.1 200 OK\r\n\r\n{"bytes": 1}')
        with mock.patch("time.sleep") as sleep, self.assertWarnsRegex(Warning, "waiting"):
            self.assertEqual({"bytes": 1}, node.call("PUT", "/uploads/abc", b"x"))
        sleep.assert_called_once_with(600)

    def lose_network(self, node, seconds):
        """Let requests after the first fail for some time, which passes at once."""
        now, calls, real = [0], [], node.transport.open

        def flaky(*arguments):
            calls.append(arguments)
            if len(calls) > 1 and now[0] < seconds:
                raise OSError("Network is unreachable")
            return real(*arguments)

        def sleep(pause):
            now[0] += pause

        clock = mock.patch("time.sleep", sleep), mock.patch("time.monotonic", lambda: now[0])
        for patch in *clock, mock.patch.object(node.transport, "open", flaky):
            patch.start()
            self.addCleanup(patch.stop)

    def test_a_download_survives_ten_minutes_without_a_network(self):
        node, _ = self.serve(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nab",
                             b"HTTP/1.1 206 Partial Content\r\nContent-Length: 2\r\n\r\ncd")
        self.lose_network(node, 600)
        with self.assertWarnsRegex(Warning, "lost its connection"):
            self.assertEqual(b"abcd", b"".join(node.stream("/file")))

    def test_the_output_of_a_job_is_not_waited_for_at_a_node_that_has_gone(self):
        node, _ = self.serve(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nab", b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\ncd")
        self.lose_network(node, 600)
        self.assertEqual(b"ab", b"".join(node.stream("/stdout")))
        with self.assertRaises(starling.Unreachable):
            b"".join(node.stream("/stdout"))
        with self.assertWarnsRegex(Warning, "lost its connection"):
            self.assertEqual(b"cd", b"".join(node.stream("/next-file", has_begun=True)))

    def test_an_upload_waits_for_the_network_between_its_requests(self):
        room = b'HTTP/1.1 200 OK\r\n\r\n{"largestBytes": 99999999, "location": "here/"}'
        node, _ = self.serve(room, b"HTTP/1.1 200 OK\r\n\r\n")
        self.lose_network(node, 600)
        with self.assertWarnsRegex(Warning, "lost its connection"):
            self.assertRegex(starling.upload.send_file(node, __file__, "name"), "^here/")

    def test_a_download_gives_up_after_a_longer_outage(self):
        node, _ = self.serve(b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nab")
        self.lose_network(node, 720)
        with self.assertWarnsRegex(Warning, "lost its connection"), self.assertRaises(starling.Unreachable):
            b"".join(node.stream("/file"))

    def test_an_upload_that_a_proxy_cuts_off_goes_on_from_what_has_arrived(self):
        node, requests = self.serve(b"HTTP/1.1 499 Client Closed Request\r\n\r\n", b'HTTP/1.1 200 OK\r\n\r\n{"bytes": 3}')
        self.assertEqual({"bytes": 3}, node.upload("/uploads/abc?bytes=5", 0, b"abcde"))
        self.assertEqual(["5", "0"], [request["Content-Length"] for request in requests])

    def test_a_proxys_refusal_is_called_the_proxys(self):
        node, _ = self.serve(b"HTTP/1.1 413 Request Entity Too Large\r\nContent-Type: text/html\r\n\r\n<html>")
        self.assertRaisesRegex(starling.NodeError, "the proxy .* 413 .* limit on uploads", node.call, "PUT", "/uploads/abc", b"x")

    def test_a_token_follows_no_redirect(self):
        node, requests = self.serve(b"HTTP/1.1 302 Found\r\nLocation: /elsewhere\r\n\r\n")
        self.assertRaisesRegex(starling.NodeError, "302", node.get, "/")
        self.assertEqual(["Bearer secret"], [request["Authorization"] for request in requests])
