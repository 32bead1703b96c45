"""Implements `client.reports`, for webhook receivers that finish their work after responding."""

from datetime import timedelta

from schedd._async.calls import AsyncCalls
from schedd._content import encode_result
from schedd._outcomes import build_success
from schedd._results import Heartbeat
from schedd._retries import escape_id
from schedd._wire import Json, decode, encode


class AsyncReports:
    """Reports on an attempt whose receiver answered 202 with `task-report-within: <seconds>`.

    `task_id` and `token` are the delivery's `task_id` and `report_token`. Each call fails with
    `STALE_LEASE` once the attempt has ended.
    """

    def __init__(self, calls: AsyncCalls) -> None:
        self._calls = calls

    async def complete(self, task_id: str, token: str, result: object = None) -> None:
        """Reports success. The result is stored with the task, cut to 64 KiB."""
        await self._report(task_id, token, "complete", build_success(encode_result(result)).fields)

    async def fail(
        self,
        task_id: str,
        token: str,
        message: str,
        *,
        error_type: str = "",
        permanent: bool = False,
        retry_after: timedelta | None = None,
    ) -> None:
        """Reports a failure. The task is retried by its policy, unless `permanent` is set."""
        failed = {"message": message, "errorType": error_type, "permanent": permanent}
        failed["retryAfter"] = encode(timedelta, retry_after, "retry_after")
        await self._report(task_id, token, "fail", {"failed": failed})

    async def heartbeat(
        self,
        task_id: str,
        token: str,
        *,
        within: timedelta | None = None,
        progress: str | None = None,
    ) -> Heartbeat:
        """Extends the attempt's deadline to `within` from now, or by the previous duration."""
        fields = {"leaseTtl": encode(timedelta, within, "within")}
        if progress is not None:
            fields["progress"] = {"progress": progress}
        return decode(Heartbeat, await self._report(task_id, token, "heartbeat", fields))

    async def _report(self, task_id: str, token: str, verb: str, fields: Json) -> Json:
        path = self._calls.path("tasks/" + escape_id("task_id", task_id, f":{verb}"))
        return await self._calls.write(path, {"report": {"reportToken": token}, **fields}, None)
