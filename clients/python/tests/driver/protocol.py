"""Writes the driver's replies and events, one JSON object per line."""

import json
import threading
from datetime import datetime, timedelta
from typing import Any

from schedd import JobFailed, SchedulerError

Json = dict[str, Any]
MS = timedelta(milliseconds=1)

output_lock = threading.Lock()


def write(**message: object) -> None:
    with output_lock:
        print(json.dumps(message, default=datetime.isoformat), flush=True)


def describe_error(error: BaseException) -> Json:
    if isinstance(error, JobFailed):
        how = {"errorType": error.error_type, "state": error.state, "endReason": error.end_reason}
        return {"code": "JOB_FAILED", "tryAgain": "no", "message": error.message, **how}
    if not isinstance(error, SchedulerError):
        error = SchedulerError("DRIVER_FAILED", repr(error))
    details = {
        "code": error.code,
        "tryAgain": error.try_again,
        "message": error.message,
        "retryAfterMs": error.retry_after // MS,
        "metadata": error.metadata,
        "fields": [violation.field for violation in error.violations],
    }
    return {**details, "requestId": error.request_id} if error.request_id else details
