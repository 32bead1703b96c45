"""Verifies signatures and timestamps according to Standard Webhooks 1.0.0."""

import base64
import hmac
import re
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Literal, Protocol

# This limits the computation that one request can cause.
SIGNATURES_MAX = 16
SECRET_BYTES_MIN = 24
SECRET_BYTES_MAX = 64
PUBLIC_KEY_BYTES = 32

SignatureFault = Literal["HEADER_MISSING", "HEADER_MALFORMED", "TOO_OLD", "TOO_NEW", "NO_MATCH"]

# A key is a function that returns whether a signature of the given bytes was made with it.
_Key = Callable[[bytes, str], bool]


class Headers(Protocol):
    """The headers of any framework, or a dict. The case of their names does not matter."""

    def items(self) -> Iterable[tuple[str, str]]: ...


class SignatureError(Exception):
    """The request is not to be trusted."""

    def __init__(self, code: SignatureFault, message: str) -> None:
        super().__init__(message)
        self.code = code


@dataclass(frozen=True)
class VerifiedWebhook:
    id: str
    """The same for every attempt: the deduplication key."""
    sent_at: datetime


class Verifier:
    """Checks requests against `whsec_…` (HMAC-SHA256) and `whpk_…` (Ed25519) secrets.

    One of the secrets must match, so give both during a rotation. `tolerance` is how far a
    request's time may be from `now`, in both directions.
    """

    def __init__(
        self,
        secrets: str | Sequence[str],
        *,
        tolerance: timedelta = timedelta(minutes=5),
        now: Callable[[], float] = time.time,
    ) -> None:
        listed = [secrets] if isinstance(secrets, str) else secrets
        if not listed:
            raise ValueError("secrets: give at least one, whsec_… or whpk_…")
        self._keys = [_parse_secret(secret, f"secrets[{at}]") for at, secret in enumerate(listed)]
        self._tolerance_ms = tolerance // timedelta(milliseconds=1)
        self._now = now

    def verify(self, headers: Headers, body: bytes) -> VerifiedWebhook:
        """Checks a request, or raises SignatureError. `body` must be the raw, unparsed bytes."""
        named = normalize_headers(headers)
        webhook_id = _require_header(named, "webhook-id")
        timestamp = _require_header(named, "webhook-timestamp")
        signatures = _require_header(named, "webhook-signature").split(" ")
        sent_at = self._check_timestamp(timestamp)
        if len(signatures) > SIGNATURES_MAX:
            raise SignatureError("HEADER_MALFORMED", f"more than {SIGNATURES_MAX} signatures")
        signed = f"{webhook_id}.{timestamp}.".encode(errors="replace") + body
        if not any(matches(signed, one) for one in signatures for matches in self._keys):
            raise SignatureError("NO_MATCH", "no signature matches any of the secrets")
        return VerifiedWebhook(webhook_id, sent_at)

    def _check_timestamp(self, seconds: str) -> datetime:
        if not re.fullmatch(r"[0-9]{1,12}", seconds):
            raise SignatureError("HEADER_MALFORMED", "webhook-timestamp is not a number of seconds")
        age_ms = round(self._now() * 1000) - int(seconds) * 1000
        # The header has whole seconds, so the request may be up to 999 ms younger.
        if age_ms - 999 > self._tolerance_ms:
            raise SignatureError(
                "TOO_OLD", "webhook-timestamp is too long ago, or a clock is wrong"
            )
        if -age_ms > self._tolerance_ms:
            raise SignatureError("TOO_NEW", "webhook-timestamp is in the future: a clock is wrong")
        return datetime.fromtimestamp(int(seconds), UTC)


def read_stamp(headers: Mapping[str, str], verifier: Verifier | None) -> str | None:
    """Returns the stamp of a verified request, which tells tasks with the same id apart.

    A stamp that is not signed is ignored, or whoever replays a request could have it run again by
    changing its stamp.
    """
    stamp = headers.get("task-stamp", "")
    if not re.fullmatch(r"\d{1,16}:[\w-]{1,64}", stamp, re.ASCII):
        return None
    if verifier is None:
        return stamp
    text = f"{headers['webhook-id']}.stamp-{headers['webhook-timestamp']}.{stamp}"
    signed = text.encode(errors="replace")
    signatures = headers.get("task-stamp-signature", "").split(" ")[:SIGNATURES_MAX]
    is_signed = any(matches(signed, one) for one in signatures for matches in verifier._keys)
    return stamp if is_signed else None


def normalize_headers(headers: Headers) -> dict[str, str]:
    """Lowercases the names. Repeated headers are joined as in HTTP, so none overrides another."""
    named: dict[str, str] = {}
    for given, value in headers.items():
        name = given.lower()
        named[name] = f"{named[name]}, {value}" if name in named else value
    return named


def _require_header(headers: dict[str, str], name: str) -> str:
    if not headers.get(name):
        raise SignatureError("HEADER_MISSING", f"the header {name} is missing")
    return headers[name]


def _parse_secret(secret: str, field: str) -> _Key:
    """Parses a secret. Error messages never include it, because they end up in logs."""
    if not isinstance(secret, str):
        raise ValueError(f"{field} must be a string, not {type(secret).__name__}")
    if secret.startswith("whsk_"):
        raise ValueError(f"{field} is a key to sign with; a receiver needs its public half, whpk_…")
    if secret.startswith("whpk_"):
        key = _decode_base64(secret.removeprefix("whpk_"))
        if key is None or len(key) != PUBLIC_KEY_BYTES:
            raise ValueError(
                f"{field}: whpk_ must be followed by {PUBLIC_KEY_BYTES} bytes in base64"
            )
        return _build_asymmetric_key(key, field)
    key = _decode_base64(secret.removeprefix("whsec_"))
    if key is None or not SECRET_BYTES_MIN <= len(key) <= SECRET_BYTES_MAX:
        size = f"{SECRET_BYTES_MIN} to {SECRET_BYTES_MAX} bytes"
        raise ValueError(f"{field}: give whsec_ with {size} in base64, or whpk_…")
    return _build_symmetric_key(key)


def _build_symmetric_key(key: bytes) -> _Key:
    def matches(signed: bytes, signature: str) -> bool:
        given = _decode_signature(signature, "v1,")
        return given is not None and hmac.compare_digest(given, hmac.digest(key, signed, "sha256"))

    return matches


def _build_asymmetric_key(key: bytes, field: str) -> _Key:
    try:
        from cryptography.exceptions import InvalidSignature
        from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    except ImportError as error:
        raise ImportError(f"{field}: a whpk_ key needs the package cryptography") from error
    public_key = Ed25519PublicKey.from_public_bytes(key)

    def matches(signed: bytes, signature: str) -> bool:
        try:
            public_key.verify(_decode_signature(signature, "v1a,") or b"", signed)
        except InvalidSignature:
            return False
        return True

    return matches


def _decode_signature(signature: str, version: str) -> bytes | None:
    return _decode_base64(signature[len(version) :]) if signature.startswith(version) else None


def _decode_base64(text: str) -> bytes | None:
    """Decodes strictly, and returns None for invalid input that b64decode would partly accept."""
    plain = text.rstrip("=")
    try:
        decoded = base64.b64decode(plain + "==")
    except ValueError:
        return None
    return decoded if base64.b64encode(decoded).decode().rstrip("=") == plain else None
