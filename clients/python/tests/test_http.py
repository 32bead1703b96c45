"""If this breaks, an answer is misread, or a broken one ends a call with a foreign exception."""

import asyncio
import contextlib
import http.client
import io
import itertools
import json
import os
import random
import socket
import socketserver
import threading
import time
import unittest
from collections.abc import Iterator
from datetime import timedelta
from typing import Any, cast

from schedd import Backoff, Client, SchedulerError, Worker
from schedd._async.runtime import AsyncTransport
from schedd._blocking import Transport
from schedd._clock import monotonic
from schedd._http import HEAD_BYTES_MAX, BadResponse, HttpResponse, NoAnswer, ResponseParser
from schedd._retries import Call

SEED = int(os.environ.get("SEED", "1"))


def random_response(chance: random.Random) -> bytes:
    body = bytes(chance.choices(b"ab\r\n0;\xff", k=chance.choice([0, 1, 20, 300])))
    head = b"HTTP/1.1 100 Continue\r\n\r\n" * chance.randrange(2)
    head += b"HTTP/1.1 %d Text\r\nRetry-After:  7\r\n" % chance.choice([200, 404, 503])
    framing = chance.choice(["length", "chunks", "close"])
    if framing == "length":
        return head + b"Content-Length: %d\r\n\r\n" % len(body) + body
    if framing == "close":
        return head + b"\r\n" + body
    chunks = b"".join(b"%X;x=y\r\n%b\r\n" % (len(one), one) for one in pieces(chance, body))
    trailer = b"a: b\r\n" * chance.randrange(2)
    return head + b"Transfer-Encoding: Chunked\r\n\r\n" + chunks + b"0\r\n" + trailer + b"\r\n"


def pieces(chance: random.Random, data: bytes) -> Iterator[bytes]:
    while data:
        size = chance.choice([1, 2, 17, 1000])
        yield data[:size]
        data = data[size:]


def parse(chance: random.Random, data: bytes) -> HttpResponse:
    parser = ResponseParser()
    for piece in [*pieces(chance, data), b""]:
        if (response := parser.feed(piece)) is not None:
            return response
    raise AssertionError("the parser waits beyond the end")


class Recorded:
    def __init__(self, data: bytes) -> None:
        self.makefile = lambda _: io.BytesIO(data)


class ParserTest(unittest.TestCase):
    def test_it_agrees_with_the_standard_library_however_the_bytes_arrive(self) -> None:
        chance = random.Random(SEED)
        for _ in range(500):
            data = random_response(chance)
            theirs = http.client.HTTPResponse(cast(Any, Recorded(data)))
            theirs.begin()
            status, headers, body, is_reusable = parse(chance, data)
            self.assertEqual(
                (status, headers["retry-after"], body, is_reusable),
                (theirs.status, "7", theirs.read(), not theirs.will_close),
                f"SEED={SEED}: {data!r}",
            )

    def test_a_response_that_is_cut_short_is_never_taken_for_whole(self) -> None:
        chance = random.Random(SEED)
        for _ in range(500):
            data = random_response(chance)
            if parse(chance, data).is_reusable:
                with self.assertRaises(BadResponse, msg=f"SEED={SEED}: {data!r}"):
                    parse(chance, data[: chance.randrange(len(data))])

    def test_damaged_bytes_raise_nothing_else(self) -> None:
        chance = random.Random(SEED)
        for _ in range(2000):
            data = bytearray(random_response(chance))
            for _ in range(chance.randint(1, 4)):
                at = chance.randrange(len(data))
                data[at : at + chance.randrange(3)] = chance.choice(
                    [b"-", b"9" * 15, b"\xb2", b"\r\n"]
                )
            with contextlib.suppress(BadResponse):
                parse(chance, bytes(data))

    def test_limits(self) -> None:
        for data in (b"x: " + b"y" * HEAD_BYTES_MAX, b"content-length: 99999999999\r\n\r\n"):
            with self.assertRaisesRegex(BadResponse, "longer than"):
                ResponseParser().feed(b"HTTP/1.1 200 OK\r\n" + data)


@contextlib.contextmanager
def server_that_says(answers: list[bytes], requests: list[bytes] | None = None) -> Iterator[Client]:
    def serve() -> None:
        with contextlib.suppress(OSError):
            for answer in itertools.cycle(answers):
                with listener.accept()[0] as connection:
                    (requests if requests is not None else []).append(connection.recv(65536))
                    connection.sendall(answer)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        endpoint = f"127.0.0.1:{listener.getsockname()[1]}"
        with Client(
            endpoint, timeout=timedelta(seconds=30), backoff=Backoff(max_tries=3)
        ) as client:
            yield client


class ForeignServerTest(unittest.TestCase):
    def test_what_is_no_node_says_so(self) -> None:
        for answer, expected in {
            b"\0\0\0\4\0\0\0\0\0": "OUTCOME_UNKNOWN: .*looks like a gRPC port.*:7402$",
            b"": "OUTCOME_UNKNOWN: .*If the node uses TLS",
            b"HTTP/1.0 200 OK\r\n\r\n<html>": "OUTCOME_UNKNOWN: .*not as a node",
            b"HTTP/1.0 200 OK\r\n\r\n{}": "INTERNAL: the node's response is not",
            b"HTTP/1.0 301 Moved\r\nlocation: /\r\n\r\n": "UNKNOWN: .*HTTP 301",
            b'HTTP/1.0 401 No\r\n\r\n{"error": "no"}': "UNAUTHENTICATED",
            b"HTTP/1.0 429 Slow\r\n\r\n": "UNAVAILABLE",
        }.items():
            with (
                server_that_says([answer]) as client,
                self.assertRaisesRegex(SchedulerError, f"^{expected}"),
            ):
                client.tasks.create(worker="a")

    def test_a_write_without_a_request_id_is_not_repeated(self) -> None:
        for fields, count in (({}, 1), ({"requestId": "a"}, 3)):
            requests: list[bytes] = []
            with (
                server_that_says([b""], requests) as client,
                self.assertRaisesRegex(SchedulerError, "^OUTCOME_UNKNOWN"),
            ):
                client.request("POST", "/v1/namespaces", fields)
            self.assertEqual(len(requests), count)

    def test_a_batch_repeats_only_its_transient_failures(self) -> None:
        info = {
            "@type": "google.rpc.ErrorInfo",
            "reason": "X",
            "metadata": {"try_again": "sameRequestId"},
        }
        results = [{"taskId": "a"}, {"error": {"details": [info]}}]
        answers = [results, [{"taskId": "b", "existing": True}]]
        requests: list[bytes] = []
        with server_that_says([ok({"results": one}) for one in answers], requests) as client:
            made = client.tasks.create_many([{"worker": "a"}, {"worker": "b"}], request_id="r")
        self.assertEqual([(one.task_id, one.error) for one in made], [("a", None), ("b", None)])
        self.assertIn(b'"requestIds":["r.1"]', requests[1])

    def test_a_poll_that_was_cut_off_is_repeated_once_the_node_has_ended_it(self) -> None:
        poll = Call("POST", "/v1/namespaces/a/tasks:lease", {}, True, "r", wait=0.5)
        began = time.monotonic()
        with server_that_says([b"", ok({})]) as client:
            client._calls.call(poll)
        self.assertGreater(time.monotonic() - began, 0.9 * poll.wait)

    def test_a_node_that_misses_shards_shows_no_idleness(self) -> None:
        requests: list[bytes] = []
        # The worker pauses between polls that return at once, so these outlast its idle timeout.
        answers = [*[ok({"mayMissTasks": True})] * 15, *[ok({})] * 100]
        with server_that_says(answers, requests) as client:
            Worker(client, {"a": print}, idle_timeout="1s").run()
        self.assertGreater(len(requests), 16)

    def test_on_error_can_stop_its_worker(self) -> None:
        with server_that_says([b""]) as client:
            worker: Worker = Worker(client, {"a": print}, on_error=lambda _: worker.stop())
            running = threading.Thread(target=worker.run, daemon=True)
            running.start()
            running.join(60)
        self.assertFalse(running.is_alive())


class ForgottenConnectionTest(unittest.TestCase):
    """The server answers only a connection's first request, as if a firewall then forgot it."""

    def setUp(self) -> None:
        both = threading.Barrier(2)

        class Forgetful(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                if self.rfile.readline() == b"together\n":
                    both.wait()
                self.wfile.write(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n")
                with contextlib.suppress(OSError):
                    self.rfile.read()

        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Forgetful)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        with Client(f"127.0.0.1:{server.server_address[1]}") as client:
            self.endpoint = client._calls.settings.nodes.current

    def test_one_timeout_gives_up_all_idle_connections(self) -> None:
        blocking, awaiting = Transport(None), AsyncTransport(None)

        async def check(exchange: Any) -> None:
            def send(request: bytes, seconds: float = 30) -> Any:
                return exchange(self.endpoint, request, monotonic() + seconds)

            await asyncio.gather(send(b"together\n"), send(b"together\n"))
            with self.assertRaises(NoAnswer):
                await send(b"lost\n", 1)
            self.assertEqual((await send(b"again\n")).status, 200)
            await awaiting.close()

        asyncio.run(check(awaiting.exchange))
        asyncio.run(check(lambda *given: asyncio.to_thread(blocking.exchange, *given)))
        blocking.close()


def ok(answer: object) -> bytes:
    return b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps(answer).encode()
