"""Joins the application's traces if it has OpenTelemetry, and does nothing otherwise."""

import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

TRACESTATE_CHARS_MAX = 512


def _is_tracing() -> bool:
    # An application that uses tracing has already imported OpenTelemetry. Other applications should
    # not pay for importing it.
    return "opentelemetry.trace" in sys.modules


def active_trace_context() -> dict[str, str] | None:
    """Returns the W3C trace context of the active span, in the form of a task's JSON."""
    if not _is_tracing():
        return None
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

    carrier: dict[str, str] = {}
    TraceContextTextMapPropagator().inject(carrier)
    # Drop an oversized tracestate, or the server would refuse the task because of a value that the
    # caller never chose to send.
    if len(carrier.get("tracestate", "")) > TRACESTATE_CHARS_MAX:
        del carrier["tracestate"]
    return carrier or None


@contextmanager
def process_span(
    name: str,
    carrier: Mapping[str, str],
    attributes: Mapping[str, str | int],
    harmless: tuple[type[Exception], ...] = (),
) -> Iterator[None]:
    """Runs a handler in a child span of its attempt. `harmless` exceptions are not span errors."""
    if not _is_tracing():
        yield
        return
    from opentelemetry import trace
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

    parent = TraceContextTextMapPropagator().extract(carrier)
    active = trace.get_current_span().get_span_context()
    # A web framework may have opened a span for the request already.
    is_inside = active.trace_id == trace.get_current_span(parent).get_span_context().trace_id
    with trace.get_tracer("schedd").start_as_current_span(
        name,
        context=None if is_inside else parent,
        kind=trace.SpanKind.CONSUMER,
        attributes={"messaging.system": "schedd", **attributes},
        record_exception=False,
        set_status_on_exception=False,
    ) as span:
        try:
            yield
        except Exception as error:
            # Record only the error's type, because its message may quote the payload.
            if not isinstance(error, harmless):
                span.set_attribute("error.type", type(error).__name__)
                span.set_status(trace.StatusCode.ERROR)
            raise
