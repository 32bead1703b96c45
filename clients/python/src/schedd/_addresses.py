"""Decides in which order both transports try the addresses of a name. It does no I/O.

Like a browser (RFC 8305), a transport starts to connect to the next address when the last one has
failed or is slow, and takes the first connection that it gets.
"""

import ipaddress
from collections.abc import Sequence
from typing import Any

from schedd._clock import monotonic

NEXT_ADDRESS_SECONDS = 0.25
# After this long, an address that was silent has its usual place again.
AVOID_SECONDS = 60.0

# This is an entry of `socket.getaddrinfo`, whose last item is the address to connect to.
AddressInfo = tuple[Any, Any, int, str, Any]


class SilentAddresses:
    """The addresses that have lately not connected, or not answered, in time.

    A frozen node still accepts connections, so without this memory every try would go to it.
    """

    def __init__(self) -> None:
        self._silent_at: dict[Any, float] = {}

    def add(self, address: Any) -> None:
        # Threads share the dict without a lock, so it is replaced instead of changed.
        now = monotonic()
        recent = {one: at for one, at in self._silent_at.items() if now - at < AVOID_SECONDS}
        self._silent_at = {**recent, address: now}

    def put_last(self, found: Sequence[AddressInfo]) -> list[AddressInfo]:
        """Sorts a name's addresses. If all were silent, they take turns."""
        before = monotonic() - AVOID_SECONDS
        return sorted(found, key=lambda info: max(self._silent_at.get(info[4], before), before))


def is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True
