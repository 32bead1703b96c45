"""Holds a client's TLS context, and builds it again when its files change (CLIENT-50)."""

import os
import re
import ssl
from dataclasses import dataclass
from pathlib import Path

from schedd._clock import monotonic
from schedd._errors import invalid_argument
from schedd._warnings import OnWarning, SchedulerWarning, report_warning

# Calls look at the files at most this often. No thread does, so an idle client does nothing.
REREAD_SECONDS = 1.0

FilePath = str | os.PathLike[str]


@dataclass(frozen=True)
class TlsFiles:
    """The paths of PEM files. A client follows changes to them, so they can be replaced."""

    authority: FilePath | None = None
    """The cluster's CA, which is then the only one that is trusted. The default is the system's."""
    certificate: FilePath | None = None
    """The client certificate for mutual TLS."""
    key: FilePath | None = None
    """The certificate's private key, unless the certificate's file has it too."""


@dataclass(frozen=True)
class EnvironmentAuthority(TlsFiles):
    """The file that SCHEDD_AUTHORITY names. An error then blames that variable."""


class TlsContext:
    """Threads share it without a lock, which a fork could leave locked. A race costs one read."""

    def __init__(self, tls: bool | ssl.SSLContext | TlsFiles) -> None:
        self._contents: list[bytes] | None = None
        self._read_at = monotonic()
        self._last_problem = ""
        if not isinstance(tls, TlsFiles):
            self.current = tls if isinstance(tls, ssl.SSLContext) else ssl.create_default_context()
            return
        if tls.key and not tls.certificate:
            raise invalid_argument("tls.key", "has no effect without a certificate")
        given = [
            os.fspath(one) if one else None for one in (tls.authority, tls.certificate, tls.key)
        ]
        # The program may change its directory later.
        self._paths = [os.path.abspath(path) if path else None for path in given]
        try:
            # A pipe can be read only once, so it is not followed.
            if all(os.path.isfile(path) for path in self._paths if path):
                self._contents = self._read()
            self.current = _build_context(*given)
        except OSError as error:
            name = "SCHEDD_AUTHORITY" if isinstance(tls, EnvironmentAuthority) else "tls"
            raise invalid_argument(name, str(error)) from None

    def refresh(self, on_warning: OnWarning) -> None:
        """Replaces `current` if the files have changed, and can be used."""
        if self._contents is None or monotonic() - self._read_at < REREAD_SECONDS:
            return
        self._read_at = monotonic()
        try:
            contents = self._read()
            if contents != self._contents:
                for path, pem in zip(filter(None, self._paths), contents, strict=False):
                    _check_whole(path, pem)
                self.current, self._contents = _build_context(*self._paths), contents
            self._last_problem = ""
        except OSError as error:
            if str(error) != self._last_problem:
                self._last_problem = str(error)
                text = f"the TLS files cannot be used, so their last contents stay in use: {error}"
                report_warning(SchedulerWarning("TLS_FILES_UNUSABLE", "tls", text), on_warning)

    def _read(self) -> list[bytes]:
        return [Path(path).read_bytes() for path in self._paths if path]


def _check_whole(path: str, pem: bytes) -> None:
    """Refuses a file whose last certificate is cut off, which may be the one that nodes use."""
    if not 0 < pem.count(b"-----BEGIN") == len(re.findall(rb"-----END [^-]+-----", pem)):
        raise OSError(f"{path} is not a whole PEM file")


def _build_context(
    authority: str | None, certificate: str | None, key: str | None
) -> ssl.SSLContext:
    try:
        context = ssl.create_default_context(cafile=authority)
    except OSError as error:
        cause = "is not a PEM certificate" if isinstance(error, ssl.SSLError) else error.strerror
        raise OSError(f"{authority}: {cause}; give the path of the cluster's CA file") from None
    if certificate is None:
        return context
    try:
        # Without a password, OpenSSL would ask for that of an encrypted key on the terminal.
        context.load_cert_chain(certificate, key, password="")
    except OSError as error:
        is_malformed = isinstance(error, ssl.SSLError)
        cause = "the key does not belong to the certificate" if is_malformed else error.strerror
        fix = "give a client certificate and its unencrypted key, in PEM"
        raise OSError(f"{certificate} and {key or 'its key'}: {cause}; {fix}") from None
    return context
