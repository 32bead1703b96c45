"""Sends the items of `create_many` in batches, and retries items that had a transient error."""

from collections.abc import Sequence
from datetime import timedelta

from schedd._async.calls import AsyncCalls
from schedd._async.runtime import Interruption, sleep
from schedd._batch import Item, split_into_batches
from schedd._clock import monotonic
from schedd._errors import SchedulerError, build_cancellation
from schedd._results import BatchResult
from schedd._retries import Call, Retries
from schedd._wire import Json, decode

_THROTTLE_SECONDS_MAX = 5.0


class AsyncBatches:
    """Creates resources of one `kind`, "task" or "schedule". Each request includes `options`."""

    def __init__(self, calls: AsyncCalls, kind: str, options: Json) -> None:
        self._calls = calls
        self._kind = kind
        self._options = options
        self._throttle = timedelta()
        """The sum of the waits that overloaded nodes have asked for."""

    async def create(self, items: Sequence[Item], request_id: str) -> None:
        """Creates the items, and stores each outcome in its item."""
        ends = monotonic() + self._calls.settings.timeout.total_seconds()
        try:
            for batch in split_into_batches(items):
                await self._create_batch(batch)
            # The wait comes last, so that it slows the caller down without making its tasks late.
            asked = self._throttle.total_seconds()
            seconds = min(asked, _THROTTLE_SECONDS_MAX, (ends - monotonic()) / 2)
            if seconds > 0:
                await sleep(seconds)
        except Interruption as interruption:
            # Report the request id of the whole call, not that of the interrupted batch. A caller
            # who repeated the call with an item's request id would create all items again.
            raise interruption from build_cancellation(request_id, "sameRequestId")

    async def _create_batch(self, batch: Sequence[Item]) -> None:
        retries = Retries(self._calls.settings)
        while True:
            try:
                results = await self._send(batch, retries)
            except SchedulerError as error:
                for item in batch:
                    item.record(error)
                return
            for item, result in zip(batch, results, strict=False):
                outcome = decode(BatchResult, result)
                item.id = result.get(f"{self._kind}Id") or item.id
                item.existing = outcome.existing
                item.maybe_done = item.maybe_done or retries.maybe_done
                item.record(outcome.error)
            batch = [item for item in batch if item.transient_error]
            waits = [item.transient_error.retry_after for item in batch if item.transient_error]
            seconds = retries.next_wait(max(waits)) if waits else None
            if seconds is None:
                return
            await sleep(seconds)

    async def _send(self, batch: Sequence[Item], retries: Retries) -> Sequence[Json]:
        plural = f"{self._kind}s"
        request_ids = [item.request_id for item in batch]
        body = {plural: [item.body for item in batch], "requestIds": request_ids, **self._options}
        call = Call("POST", self._calls.path(f"{plural}:batchCreate"), body, True, request_ids[0])
        answer = await self._calls.call(call, retries)
        self._throttle += decode(timedelta, answer.get("throttleTime") or "0s")
        results: Sequence[Json] = answer.get("results", ())
        if len(results) != len(batch):
            message = f"the node answered for {len(results)} of {len(batch)} {plural}"
            raise SchedulerError("INTERNAL", message, answered=True)
        return results
