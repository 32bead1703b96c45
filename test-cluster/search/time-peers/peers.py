"""Expands recurrence rules with python-dateutil and libical, for compare-times.ts.

Standard input is a JSON object. Each of its `cases` has a `rule`, a `zone`, the wall times `start`
and `until` (such as "2027-03-14T02:30:00"), and a maximum `count`. Its `offsets` are used to check
that both sides have the same time zone data.

The output has each library's times for each case, in seconds since 1970, or null if the library
cannot handle the case.
"""

import ctypes
import datetime
import itertools
import json
import sys
import types
from zoneinfo import ZoneInfo

from dateutil import rrule

YEAR_MAX = 2070

# Without this limit, dateutil searches a rule that never fires up to Python's last year.
rrule.datetime = types.SimpleNamespace(**{**vars(datetime), "MAXYEAR": YEAR_MAX})

libical = ctypes.CDLL("libical.so.3")
libical.icalrecur_expand_recurrence.argtypes = [
    ctypes.c_char_p,
    ctypes.c_long,
    ctypes.c_int,
    ctypes.POINTER(ctypes.c_long),
]


def is_same_zone(name, offsets):
    zone = ZoneInfo(name)
    return all(
        datetime.datetime.fromtimestamp(second, zone).utcoffset().total_seconds() == offset
        for second, offset in offsets
    )


def by_dateutil(case):
    start = datetime.datetime.fromisoformat(case["start"])
    until = datetime.datetime.fromisoformat(case["until"])
    rule = rrule.rrulestr(case["rule"], dtstart=start)
    walls = itertools.takewhile(lambda wall: wall < until, rule)
    try:
        wanted = list(itertools.islice(walls, case["count"]))
    except IndexError:
        # dateutil can look for an nth weekday past the end of its table for the year.
        return None
    # By PEP 495, fold 0 picks the first of two ambiguous times, and shifts a time in a gap forward.
    zone = ZoneInfo(case["zone"])
    return [int(wall.replace(tzinfo=zone).timestamp()) for wall in wanted]


def by_libical(case):
    """Expands only rules in UTC, because this libical function does not support time zones."""
    if case["zone"] != "UTC":
        return None

    def second(text):
        return datetime.datetime.fromisoformat(text + "+00:00").timestamp()

    times = (ctypes.c_long * case["count"])()
    rule = case["rule"].encode()
    if not libical.icalrecur_expand_recurrence(rule, int(second(case["start"])), len(times), times):
        return None
    return [time for time in times if 0 < time < second(case["until"])]


asked = json.load(sys.stdin)
same = {name for name, offsets in asked["offsets"].items() if is_same_zone(name, offsets)}
answers = [
    {"dateutil": by_dateutil(case) if case["zone"] in same else None, "libical": by_libical(case)}
    for case in asked["cases"]
]
json.dump(answers, sys.stdout)
