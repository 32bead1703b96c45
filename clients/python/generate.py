"""Writes the generated parts of the package: python3 clients/python/generate.py [--check]

`models.py`, `_fields.py` and `_jobs/generated_options.py` are built from the JSON files in
proto/gen. `_sync/` is a copy of `_async/` without `async` and `await`, so that the blocking client
and the asyncio client have the same source.
"""

import json
import keyword
import re
import sys
import textwrap
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
PACKAGE = HERE / "src/schedd"
PROTO = HERE.parent.parent / "proto/gen"
COMMAND = "npm run generate"
BEHAVIOUR = "(google.api.field_behavior)"

# These messages, and all that they refer to, become dataclasses.
ROOTS = ["Task", "Schedule", "Queue", "DeadLetter", "Operation", "Explanation", "MatchingTime"]
ROOTS += ["LogLine", "AwaitedTask", "GroupPolicy", "JobStep", "SignalOutcome"]
# These messages become TypedDicts, because callers pass their fields as keyword arguments.
FILTERS = ["TaskFilter", "ScheduleFilter", "QueueFilter"]

# The Python type and default value of each scalar and well-known protobuf type.
PLAIN = {
    "string": ("str", '""'),
    "bytes": ("bytes", 'b""'),
    "bool": ("bool", "False"),
    "double": ("float", "0.0"),
    "int32": ("int", "0"),
    "uint32": ("int", "0"),
    "fixed32": ("int", "0"),
    "int64": ("int", "0"),
    "uint64": ("int", "0"),
    "google.protobuf.Timestamp": ("datetime", "None"),
    "google.protobuf.Duration": ("timedelta", "None"),
    "google.rpc.Status": ("SchedulerError", "None"),
}

# The fields that refuse 0, and whose default is therefore the zero of `_zero_limits.py`.
LIMITS = ["max_attempts", "max_dispatches_per_second", "max_concurrent_dispatches"]
LIMITS += ["max_runs", "max_concurrent_runs", "max_catchup_runs"]

# The messages that carry content, and the field that holds it.
CONTENT = {"Task": "payload", "TaskTemplate": "payload", "TaskResult": "data"}

MODELS_HEAD = '''"""The API's resources and policies. A field's default means "not set"."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Annotated, Any, Literal, TypedDict

from schedd._content import decode_content
from schedd._errors import SchedulerError
from schedd._policy import Policy as _Policy
from schedd._zero_limits import UNSET_FLOAT as _UNSET_FLOAT
from schedd._zero_limits import UNSET_INT as _UNSET_INT
'''

# A refusal of 0 advises None, which only the constructor takes. Readers always get a number.
RATE_LIMIT_INIT = '''
    def __init__(
        self,
        max_dispatches_per_second: float | None = _UNSET_FLOAT,
        max_burst_size: int = 0,
        max_concurrent_dispatches: int | None = _UNSET_INT,
    ) -> None:
        """In an update, None removes a limit, while a field that is left out stays as it is."""
        rate, concurrency = max_dispatches_per_second, max_concurrent_dispatches
        vars(self).update(
            max_dispatches_per_second=_UNSET_FLOAT if rate is None else rate,
            max_burst_size=max_burst_size,
            max_concurrent_dispatches=_UNSET_INT if concurrency is None else concurrency,
        )
'''

DECODED = '''
    def decoded(self) -> Any:
        """Decodes `{0}` by its content type, to a JSON value, a string or bytes."""
        return decode_content(self.{0}, self.content_type)
'''

FIELDS_HEAD = '''"""The keyword arguments that define tasks, schedules and queues."""

from collections.abc import Mapping, Sequence
from datetime import date, datetime, timedelta
from typing import TypedDict

from schedd import models
'''

# The keyword arguments whose name differs from that of their field in the API.
API_NAMES = {
    "at": "schedule_time",
    "retry": "retry_policy",
    "every": "intervals",
    "rrule": "rrules",
    "task": "task_template",
}

# The keyword arguments that also accept shorthands, which `_inputs.py` expands. The field's own
# type has to be the first member of each union.
WIDER = {
    "payload": "object",
    "task_id": "str | None",
    "max_runs": "int | None",
    "cron": "Sequence[str] | str",
    "rrule": "Sequence[str] | str",
    "every": "Sequence[models.IntervalSpec] | models.IntervalSpec | timedelta",
    "task": "TemplateFields",
    "end_time": "datetime | date | None",
    "end_date": "str | date | None",
    "exclude_times": "Sequence[datetime] | Sequence[datetime | date]",
    "exclude_dates": "Sequence[str] | Sequence[str | date]",
}

# These docstrings replace the schema's comment where it is not true of the keyword argument.
NOTES = {
    "payload": "Bytes are sent unchanged, a string as UTF-8 `text/plain`, anything else as JSON.",
    "end_time": "The last possible time, included. A `date` means that whole day in `time_zone`.",
    "exclude_times": "Single times to exclude. A `date` means that whole day. At most 1000.",
    "trace_context": "Default: OpenTelemetry's active span.",
}

TARGETS = '''    webhook: str | models.WebhookTarget
    """The target is one of `webhook`, `worker` and `message`. A string is a URL."""
    worker: str
    """The name of a worker's handler."""
    message: models.QueueTarget
    """A message to a broker."""
'''

# These fields get no keyword argument, because the client sets them or the methods have a separate
# parameter for them.
NO_KEYWORDS = {"namespace", "etag", "scheduleId", "queueId", "spec", "overridePayload"}

JOB_OPTIONS_HEAD = '''"""The options of jobs that stand for fields of tasks and schedules."""

from collections.abc import Callable, Mapping, Sequence
from datetime import date, datetime
from typing import Literal, TypedDict

from schedd import models
from schedd._durations import Duration
from schedd._jobs.retry import Retry
'''

# The class that holds the options of each scope in proto/job-options.ts, and its docstring.
JOB_SCOPES = {
    "job": ("TaskOptions", "The options that a job sets for its tasks, and a call can override."),
    "call": ("CallOnlyOptions", "The options that only a call can set."),
    "schedule": ("ScheduleOptions", "The options of a job's schedule."),
}

# The job options whose type differs from their field's. `_jobs/options.py` converts them.
JOB_HINTS = {
    "retry": "Retry | models.RetryPolicy | Mapping[str, object]",
    "jitter": "Duration | models.Jitter | Mapping[str, object]",
    "catchup": 'Literal["skip", "once", "all"] | models.CatchupPolicy | Mapping[str, object]',
    "at_most_once": "bool",
    "concurrency_key": "str | Callable[..., object]",
    "if_exists": 'Literal["fail", "keep", "replace"]',
    "cron": "str | Sequence[str]",
    "every": "Duration",
    "rrule": "str",
    "end_time": "datetime | date",
}

QUEUE_OPTION_NAMES = {"attemptTimeout": "timeout", "retryPolicy": "retry"}

# Sentences that are added to a job option's docstring in Python only.
JOB_NOTES = {"concurrency_key": "A function is called with the job's arguments to get the key."}

WITHOUT_ASYNC = [
    (r"\basync (def|with|for)\b", r"\1"),
    (r"\bawait ", ""),
    (r"import Awaitable, ", "import "),
    (r"AsyncIterator, ((?:Callable, )?Iterator)", r"\1"),
    (r"\bAwaitable\[(\w+)\]", r"\1"),
    (r"__a(enter|exit)__", r"__\1__"),
    (r"\basynccontextmanager\b", "contextmanager"),
    (r"Async(?=[A-Z])", ""),
    (r"schedd\._async\.runtime", "schedd._blocking"),
    (r"schedd\._async", "schedd._sync"),
]


def keep_field_order(message: str, json_names: list[str]) -> list[str]:
    """Sorts the fields as the present `models.py` does, and puts new ones last.

    A program may pass the fields of a dataclass by position. A field that is added in the middle of
    a message must therefore not move the others.
    """
    source = (PACKAGE / "models.py").read_text()
    pattern = rf"^class {message}(?:\(_Policy\))?:\n(.*?)\n\n\n"
    body = re.search(pattern, f"{source}\n\n", re.M | re.S)
    known = re.findall(r"^    (\w+): .* = ", body[1] if body else "", re.M)
    places = {attribute: place for place, attribute in enumerate(known)}
    return sorted(json_names, key=lambda one: places.get(to_attribute_name(one), len(known)))


class Models:
    """Renders `models.py`. Each definition comes after the definitions that it refers to."""

    def __init__(self) -> None:
        schema = json.loads((PROTO / "schema.json").read_text("utf-8"))
        self.types = schema["nested"]["sched"]["nested"]["v1"]["nested"]
        self.comments = json.loads((PROTO / "comments.json").read_text("utf-8"))
        self.definitions: dict[str, str] = {}

    def render(self) -> str:
        for name in ROOTS + FILTERS:
            self.define(name)
        return "\n\n".join([MODELS_HEAD, *self.definitions.values()])

    def define(self, name: str) -> None:
        if name not in self.definitions:
            is_enum = "values" in self.types[name]
            self.definitions[name] = (
                self.render_enum(name) if is_enum else self.render_message(name)
            )

    def render_enum(self, name: str) -> str:
        prefix = f"{snake_case(name).upper()}_"
        values = [value.removeprefix(prefix) for value in self.types[name]["values"]]
        lines = "".join(f'    "{value}",\n' for value in values)
        return f'{name} = Annotated[Literal[\n{lines}], "{prefix}"]\n'

    def render_message(self, name: str) -> str:
        is_filter = name in FILTERS
        text = f"class {name}(TypedDict, total=False):\n"
        if not is_filter:
            base = "(_Policy)" if self.is_policy(name) else ""
            init = ", init=False" if name == "RateLimit" else ""
            text = f"@dataclass(frozen=True{init})\nclass {name}{base}:\n"
        text += self.docstring(name) + "\n"
        fields = self.types[name]["fields"]
        for json_name in keep_field_order(name, list(fields)):
            attribute = to_attribute_name(json_name)
            hint, default = self.hint_and_default(fields[json_name])
            if attribute in LIMITS:
                default = f"_UNSET_{hint.upper()}"
            if not is_filter:
                hint = f"{hint} | None = None" if default == "None" else f"{hint} = {default}"
            text += f"    {attribute}: {hint}\n{self.docstring(f'{name}.{json_name}')}"
        if name == "RateLimit":
            text += RATE_LIMIT_INIT
        return text + (DECODED.format(CONTENT[name]) if name in CONTENT else "")

    def is_policy(self, name: str) -> bool:
        """Returns whether an update takes this message as a value, and merges its fields."""
        return name not in ("Target", "ScheduleSpec", "TaskTemplate") and any(
            spec["type"] == name
            and spec.get("rule") != "repeated"
            and spec.get("options", {}).get(BEHAVIOUR) not in ("OUTPUT_ONLY", "IMMUTABLE")
            for owner in ("Task", "TaskTemplate", "Schedule", "Queue")
            for spec in self.types[owner]["fields"].values()
        )

    def hint_and_default(self, spec: dict[str, Any], module: str = "") -> tuple[str, str]:
        name = spec["type"]
        if name in PLAIN:
            hint, default = PLAIN[name]
        else:
            self.define(name)
            hint = module + name
            default = '"UNSPECIFIED"' if "values" in self.types[name] else "None"
        if "keyType" in spec:
            return f"Mapping[str, {hint}]", "field(default_factory=dict)"
        if spec.get("rule") == "repeated":
            return f"Sequence[{hint}]", "field(default_factory=list)"
        return hint, "None" if spec.get("options", {}).get("proto3_optional") else default

    def docstring(self, name: str) -> str:
        return docstring(self.comments[f"sched.v1.{name}"])


class Keywords:
    """Renders `_fields.py`, the TypedDicts that give types to the `**fields` of the methods."""

    def __init__(self, models: Models) -> None:
        self.models = models

    def render(self) -> str:
        changes = [*self.fields("Task", but=["IMMUTABLE", "INPUT_ONLY"]), "delay"]
        fixed = [name for name in self.fields("Task") if name not in changes]
        definition = ["spec", *self.fields("Schedule", but=["IMMUTABLE", "INPUT_ONLY"])]
        mask = "\n".join(textwrap.wrap(", ".join(map(json.dumps, definition)), 96))
        parts = [
            FIELDS_HEAD,
            self.render_typed_dict(
                "TemplateFields", "TaskTemplate", "The fields of a schedule's tasks."
            ),
            self.render_typed_dict(
                "TaskChanges", "Task", "The fields of a task that can change.", changes
            ),
            self.render_typed_dict(
                "TaskFields(TaskChanges)", "Task", "The fields of a new task.", fixed
            ),
            self.render_typed_dict("TimeFields", "ScheduleSpec", "When a schedule runs."),
            self.render_typed_dict(
                "ScheduleFields(TimeFields)", "Schedule", "The fields of a schedule."
            ),
            self.render_typed_dict("QueueFields", "Queue", "The fields of a queue."),
            self.render_typed_dict(
                "Overrides", "TaskOverrides", "The changes for a trigger or a redrive."
            ),
            f"API_NAMES = {json.dumps(API_NAMES, indent=4)}\n\n"
            "# The fields that an update of a schedule can change.\n"
            f'DEFINITION_MASK = ",".join([\n{textwrap.indent(mask, "    ")}\n])\n',
        ]
        return "\n\n".join(parts)

    def fields(self, message: str, but: Sequence[str] = ()) -> list[str]:
        return [
            name
            for name, spec in self.models.types[message]["fields"].items()
            if name not in NO_KEYWORDS
            and spec.get("options", {}).get(BEHAVIOUR) not in ("OUTPUT_ONLY", *but)
        ]

    def render_typed_dict(
        self, head: str, message: str, summary: str, only: Sequence[str] = ()
    ) -> str:
        name, _, base = head.rstrip(")").partition("(")
        members = "".join(self.render_member(message, one) for one in only or self.fields(message))
        return f"class {name}({base or 'TypedDict'}, total=False):\n{docstring(summary)}\n{members}"

    def render_member(self, message: str, json_name: str) -> str:
        if json_name == "target":
            return TARGETS
        spec = self.models.types[message]["fields"][json_name]
        hint, default = self.models.hint_and_default(spec, "models.")
        name = to_attribute_name(json_name)
        name = next((key for key, field in API_NAMES.items() if field == name), name)
        hint = WIDER.get(name, f"{hint} | None" if default == "None" else hint)
        comment = NOTES.get(name, self.models.comments[f"sched.v1.{message}.{json_name}"])
        for key, field in API_NAMES.items():
            comment = comment.replace(f"`{field}`", f"`{key}`")
        return f"    {name}: {hint}\n{docstring(comment)}"


def render_job_options(models: Models) -> str:
    classes = {
        scope: f"class {name}(TypedDict, total=False):\n{docstring(summary)}\n"
        for scope, (name, summary) in JOB_SCOPES.items()
    }
    durations = []
    for option in json.loads((PROTO / "job-options.json").read_text("utf-8")):
        message, field = option["message"], option["field"]
        name = to_attribute_name(option["names"]["python"])
        hint = JOB_HINTS.get(name) or build_dialect_hint(models, message, field)
        if hint == "Duration":
            durations.append(name)
        if name in ("cron", "every", "rrule"):
            hint = f"{hint} | None"
        comment = option.get("doc", models.comments[f"sched.v1.{message}.{field}"])
        comment += " " + JOB_NOTES.get(name, "")
        classes[option["scope"]] += f"    {name}: {hint}\n{docstring(comment)}"
    constant = f"DURATIONS = {json.dumps(durations, indent=4)}\n"
    queue = render_queue_options(models)
    return "\n\n".join([JOB_OPTIONS_HEAD, *classes.values(), queue, constant])


def render_queue_options(models: Models) -> str:
    summary = "The settings of one of an application's queues."
    text = f"class QueueOptions(TypedDict, total=False):\n{docstring(summary)}\n"
    for field in Keywords(models).fields("Queue"):
        name = QUEUE_OPTION_NAMES.get(field, to_attribute_name(field))
        hint = JOB_HINTS.get(name) or build_dialect_hint(models, "Queue", field)
        text += f"    {name}: {hint}\n{models.docstring(f'Queue.{field}')}"
    return text


def build_dialect_hint(models: Models, message: str, field: str) -> str:
    """Widens a field's type by the spellings that `_jobs/dialect.py` converts."""
    spec = models.types[message]["fields"][field]
    hint, _ = models.hint_and_default(spec, "models.")
    name = spec["type"]
    if name in PLAIN:
        return hint.replace("timedelta", "Duration")
    other = "Mapping[str, object]"
    if "values" in models.types[name]:
        prefix = f"{snake_case(name).upper()}_"
        values = [value.removeprefix(prefix) for value in models.types[name]["values"]]
        choices = [value.lower().replace("_", "-") for value in values[1:]]
        other = f"Literal[\n        {json.dumps(choices)[1:-1]}\n    ]"
    return hint.replace(f"models.{name}", f"models.{name} | {other}")


def docstring(comment: str) -> str:
    lines = textwrap.wrap(f'"""{" ".join(comment.split())}"""', 96, break_on_hyphens=False)
    return "".join(f"    {line}\n" for line in lines)


def to_attribute_name(json_name: str) -> str:
    return snake_case(json_name) + ("_" if keyword.iskeyword(json_name) else "")


def snake_case(name: str) -> str:
    return re.sub(r"(?<!^)(?=[A-Z])", "_", name).lower()


def generate_files() -> Iterator[tuple[Path, str]]:
    models = Models()
    head = f"# Generated by `{COMMAND}`; do not edit.\n"
    yield PACKAGE / "models.py", head + models.render()
    yield PACKAGE / "_fields.py", head + Keywords(models).render()
    yield PACKAGE / "_jobs/generated_options.py", head + render_job_options(models)
    for source in sorted((PACKAGE / "_async").glob("*.py")):
        # runtime.py does the I/O, so its blocking counterpart `_blocking.py` is written by hand.
        if source.name == "runtime.py":
            continue
        text = source.read_text("utf-8")
        for pattern, replacement in WITHOUT_ASYNC:
            text = re.sub(pattern, replacement, text)
        head = f"# Generated from _async/{source.name} by `{COMMAND}`; do not edit.\n"
        yield PACKAGE / "_sync" / source.name, head + text


def main() -> None:
    for path, text in generate_files():
        if "--check" not in sys.argv:
            path.write_text(text, "utf-8")
        elif not path.exists() or path.read_text("utf-8") != text:
            sys.exit(f"{path} is out of date: run {COMMAND}")


if __name__ == "__main__":
    main()
