"""If this breaks, calls wait for a silent node, or never return to one that has recovered."""

import asyncio
import socket
import threading
import time
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer

from schedd import AsyncClient, Client
from schedd._nodes import Nodes


class NodesTest(unittest.TestCase):
    def test_a_node_is_avoided_until_a_probe_succeeds(self) -> None:
        server = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(server.close)
        paths: list[bytes] = []

        def serve() -> None:
            for status in (503, 200):
                with server.accept()[0] as connection:
                    paths.append(connection.recv(4096).split()[1])
                    connection.sendall(b"HTTP/1.1 %d\r\ncontent-length: 0\r\n\r\n" % status)

        threading.Thread(target=serve, daemon=True).start()
        port = server.getsockname()[1]
        nodes = Nodes([f"127.0.0.1:{port}", f"localhost:{port}"], False)
        sick = nodes.pick_first()
        healthy = nodes.fail_over(sick, has_answered=False)
        ends = time.monotonic() + 60
        while nodes.fail_over(healthy, has_answered=True) != sick:
            self.assertLess(time.monotonic(), ends)
            time.sleep(0.02)
        self.assertEqual(paths, [b"/servingz"] * 2)
        # Once all nodes are avoided, they are tried in turn.
        self.assertEqual(nodes.fail_over(sick, has_answered=False), healthy)
        self.assertEqual(nodes.fail_over(healthy, has_answered=False), sick)

    def test_a_node_that_says_it_is_sick_is_left_unless_it_is_the_last(self) -> None:
        hosts: list[str] = []

        class Sick(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                is_probe = self.path == "/servingz"
                if not is_probe:
                    hosts.append(self.headers["host"])
                self.send_response_only(503 if is_probe else 200)
                self.send_header("schedd-serving", "false")
                self.send_header("connection", "close")
                self.end_headers()
                self.wfile.write(b'{"task": {"taskId": "a"}}')

        server = HTTPServer(("127.0.0.1", 0), Sick)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        first, second = (f"{host}:{server.server_port}" for host in ("127.0.0.1", "localhost"))
        with Client([first, second]) as client:
            for _ in range(3):
                client.tasks.get("a")
        self.assertEqual(hosts, [first, second, second])

    def test_frequent_calls_take_turns_and_keep_their_connections(self) -> None:
        calls: list[tuple[str, int]] = []

        def have_taken_turns() -> bool:
            self.assertLess(len(calls), 5_000)
            return [host for host, _ in calls[-6:]] == endpoints * 3

        class Healthy(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                if self.path != "/servingz":
                    calls.append((self.headers["host"], self.client_address[1]))
                self.wfile.write(b'HTTP/1.1 200\r\ncontent-length: 12\r\n\r\n{"task": {}}')

        server = ThreadingHTTPServer(("127.0.0.1", 0), Healthy)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        endpoints = [f"{host}:{server.server_port}" for host in ("127.0.0.1", "localhost")]
        with Client(endpoints) as client:
            while not have_taken_turns():
                client.tasks.get("a")
        self.assertEqual(len(set(calls)), 2)
        calls.clear()

        async def call() -> None:
            async with AsyncClient(endpoints) as awaiting:
                while not have_taken_turns():
                    await awaiting.tasks.get("a")

        asyncio.run(call())
        self.assertEqual(len(set(calls)), 2)

    def test_no_call_leaves_a_working_node_for_a_silent_one(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            port = silent.getsockname()[1]
            nodes = Nodes([f"localhost:{port}", f"127.0.0.1:{port}"], False)
            self.assertEqual({nodes.pick_first().host for _ in range(50)}, {"localhost"})
