"""Formats HTTP/1.1 requests and parses responses for both transports. It does no I/O.

The standard library has no HTTP client for asyncio, and its blocking client cannot limit the total
time of a request.
"""

import re
import ssl
from collections.abc import Generator, Mapping
from typing import NamedTuple

HEAD_BYTES_MAX = 64 * 1024
BODY_BYTES_MAX = 64 * 1024 * 1024
# Each read allocates this much. From 128 KiB on, malloc may need system calls for that.
READ_BYTES_MAX = 64 * 1024

# A node closes a connection that has been idle for five seconds. A write that is sent at that
# moment has an unknown outcome, so the client discards idle connections earlier.
IDLE_SECONDS_MAX = 3.0

ADMIN_PORT = 7402

# These are OpenSSL's codes for an issuer that is missing, self-signed, or did not sign the chain.
_UNKNOWN_CA_CODES = (2, 7, 18, 19, 20, 21)
_NOT_TLS_REASONS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG")
_HTTP2_FRAME_TYPES = (4, 7)  # A server begins with SETTINGS, or refuses with GOAWAY.


class Endpoint(NamedTuple):
    host: str
    port: int
    is_tls: bool

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class HttpResponse(NamedTuple):
    status: int
    headers: Mapping[str, str]
    body: bytes
    is_reusable: bool
    """Whether the connection can carry another request."""


class NoAnswer(Exception):
    """An exchange ended without a response."""

    def __init__(self, cause: BaseException, *, was_sent: bool) -> None:
        self.was_sent = was_sent
        self.is_timeout = isinstance(cause, TimeoutError)
        super().__init__(str(cause) or ("timed out" if self.is_timeout else type(cause).__name__))
        self._cause = cause

    def explain(self, endpoint: Endpoint) -> str:
        """Returns the failure's text, with advice if a wrong endpoint or CA would explain it."""
        cause = self._cause
        if isinstance(cause, GrpcResponse):
            url = f"http{'s' * endpoint.is_tls}://{endpoint._replace(port=ADMIN_PORT)}"
            return f"{endpoint} looks like a gRPC port: give the admin port's URL, such as {url}"
        if isinstance(cause, ssl.SSLCertVerificationError):
            if cause.verify_code not in _UNKNOWN_CA_CODES:
                return str(self)
            return (
                "the node's certificate is not signed by a CA that this client trusts: "
                f"set SCHEDD_AUTHORITY to the cluster's CA file ({self})"
            )
        if isinstance(cause, ssl.SSLError) and cause.reason in _NOT_TLS_REASONS:
            return f"the node does not use TLS: write http:// ({self})"
        if self.was_sent and not endpoint.is_tls and isinstance(cause, (Silence, ConnectionError)):
            fix = "write https:// and set SCHEDD_AUTHORITY to its CA file"
            return f"{self}. If the node uses TLS, {fix}"
        return str(self)


class BadResponse(OSError):
    """The received bytes are not a complete HTTP response."""


class GrpcResponse(BadResponse):
    """The other end speaks HTTP/2, as a node's gRPC port does."""


class Silence(BadResponse):
    """The other end has not answered in HTTP at all, as a port that requires TLS does."""


def format_request(verb: str, target: str, headers: Mapping[str, str], body: bytes) -> bytes:
    lines = [f"{verb} {target} HTTP/1.1", *(f"{name}: {one}" for name, one in headers.items())]
    if verb != "GET":
        lines += ["content-type: application/json", f"content-length: {len(body)}"]
    return "\r\n".join([*lines, "", ""]).encode("ascii") + body


class ResponseParser:
    """Reads one response. Its private generators yield whenever they need more bytes."""

    def __init__(self) -> None:
        self._buffer = bytearray()
        self._is_closed = self._has_data = False
        self._steps = self._read_response()

    def feed(self, data: bytes) -> HttpResponse | None:
        """Consumes received bytes, or b"" at the end. Returns the response once it is complete."""
        self._buffer += data
        self._is_closed = not data
        self._has_data |= bool(data)
        try:
            next(self._steps)
        except StopIteration as end:
            response: HttpResponse = end.value
            return response
        if self._is_closed:
            raise (BadResponse if self._has_data else Silence)("the connection was closed")
        return None

    def _read_response(self) -> Generator[None, None, HttpResponse]:
        status = 100
        while status < 200:
            status, headers, is_reusable = yield from self._read_head()
        if status in (204, 304):
            body = b""
        elif headers.get("transfer-encoding", "").lower() == "chunked":
            body = yield from self._read_chunks()
        elif "content-length" in headers:
            body = yield from self._read_exactly(_parse_size(headers["content-length"], 10))
        else:
            body, is_reusable = (yield from self._read_to_end()), False
        return HttpResponse(status, headers, body, is_reusable and not self._buffer)

    def _read_head(self) -> Generator[None, None, tuple[int, dict[str, str], bool]]:
        while len(self._buffer) < len(b"HTTP/"):
            yield
        if not self._buffer.startswith(b"HTTP/"):
            is_http2 = self._buffer[0] == 0 and self._buffer[3] in _HTTP2_FRAME_TYPES
            raise (GrpcResponse if is_http2 else Silence)("it does not speak HTTP/1.1")
        first, *lines = (yield from self._read_until(b"\r\n\r\n")).split("\r\n")
        found = re.match(r"HTTP/1\.([01]) ([1-5][0-9][0-9])( |$)", first)
        if found is None:
            raise BadResponse("the status line is malformed")
        pairs = (line.partition(":") for line in lines)
        headers = {name.lower(): value.strip() for name, _, value in pairs}
        is_reusable = found[1] == "1" and "close" not in headers.get("connection", "").lower()
        return int(found[2]), headers, is_reusable

    def _read_chunks(self) -> Generator[None, None, bytes]:
        body = bytearray()
        while size := _parse_size((yield from self._read_until(b"\r\n")).partition(";")[0], 16):
            _check_size(len(body) + size)
            body += yield from self._read_exactly(size)
            if (yield from self._read_exactly(2)) != b"\r\n":
                raise BadResponse("a chunk is longer than it says")
        while (yield from self._read_until(b"\r\n")):
            pass  # Trailers.
        return bytes(body)

    def _read_to_end(self) -> Generator[None, None, bytes]:
        while not self._is_closed:
            _check_size(len(self._buffer))
            yield
        return (yield from self._read_exactly(len(self._buffer)))

    def _read_until(self, mark: bytes) -> Generator[None, None, str]:
        while (end := self._buffer.find(mark, 0, HEAD_BYTES_MAX)) < 0:
            if len(self._buffer) >= HEAD_BYTES_MAX:
                raise BadResponse(f"the headers are longer than {HEAD_BYTES_MAX} bytes")
            yield
        return (yield from self._read_exactly(end + len(mark)))[:end].decode("latin-1")

    def _read_exactly(self, count: int) -> Generator[None, None, bytes]:
        _check_size(count)
        while len(self._buffer) < count:
            yield
        taken = bytes(self._buffer[:count])
        del self._buffer[:count]
        return taken


def _parse_size(text: str, base: int) -> int:
    if not re.fullmatch(r"[0-9]{1,16}" if base == 10 else r"[0-9a-fA-F]{1,16}", text):
        raise BadResponse("a length is malformed")
    return int(text, base)


def _check_size(count: int) -> None:
    if count > BODY_BYTES_MAX:
        raise BadResponse(f"the body is longer than {BODY_BYTES_MAX} bytes")
