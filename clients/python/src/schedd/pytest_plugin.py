"""Provides the pytest fixture `schedd`. pytest loads this module automatically."""

import sys
import warnings
from collections.abc import Iterator
from typing import Any

import pytest

from schedd._jobs.app import all_apps
from schedd._testing.job_errors import JobErrors
from schedd.testing import TestCluster, TestServer

# The cluster of the running test, by the test's id, if a job's exception can fail that test.
_clusters: dict[str, TestCluster] = {}


def pytest_addoption(parser: pytest.Parser) -> None:
    text = "true ignores the exceptions of jobs, and false lets all of them fail their tests"
    parser.addini("schedd_allow_errors", text, type="bool", default=None)


def pytest_configure(config: pytest.Config) -> None:
    marker = "schedd(start_time, attempt_wait, allow_errors): test cluster options"
    config.addinivalue_line("markers", marker)


# This hook has to run before that of pytest-django, which sorts tests by the `django_db` marker.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Makes Django tests commit, because jobs run on other connections and must see their data."""
    for item in items:
        if "schedd" in getattr(item, "fixturenames", ()) and _has_django_database(config):
            given = item.get_closest_marker("django_db")
            options = {**(given.kwargs if given else {}), "transaction": True}
            item.add_marker(pytest.mark.django_db(**options), append=False)


# pytest calls this after the test's function, and only if that has not raised.
@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Lets the jobs that are due finish, so that their exceptions fail this test."""
    __tracebackhide__ = True
    cluster = _clusters.get(item.nodeid)
    if cluster is not None:
        cluster.advance()


@pytest.fixture(scope="session")
def _schedd_server() -> Iterator[TestServer]:
    with TestServer() as server:
        yield server


@pytest.fixture(name="schedd")
def schedd_fixture(
    request: pytest.FixtureRequest, _schedd_server: TestServer
) -> Iterator[TestCluster]:
    """Opens an empty test cluster, connects every imported App to it, and starts their workers."""
    if _has_django_database(request.config):
        # Request this fixture first, so that the workers stop before it empties the database.
        request.getfixturevalue("transactional_db")
    setting = request.config.getini("schedd_allow_errors")
    allowed = BaseException if setting else () if setting is False else None
    options: dict[str, Any] = {"allow_errors": allowed}
    # The marker of a test overrides that of its class or module, option by option.
    for marker in reversed(list(request.node.iter_markers("schedd"))):
        options.update(marker.kwargs)
    with TestCluster(**options, server=_schedd_server) as cluster:
        for app in list(all_apps):
            cluster.run(app)
        if cluster._errors.can_fail_test():
            _clusters[request.node.nodeid] = cluster
        yield cluster
        _clusters.pop(request.node.nodeid, None)
        _warn_of_unseen(cluster._errors)


def _warn_of_unseen(errors: JobErrors) -> None:
    first_errors = {one.job: one.error for one in reversed(errors.take_unseen())}
    with warnings.catch_warnings():
        # A suite that turns warnings into errors has to keep passing too.
        warnings.simplefilter("always")
        for job, error in first_errors.items():
            advice = "expect it with allow_errors, or make the job strict to fail the test"
            warnings.warn(f"the job {job} has raised {error!r}: {advice}", stacklevel=1)


def _has_django_database(config: pytest.Config) -> bool:
    conf = sys.modules.get("django.conf")
    if conf is None or not config.pluginmanager.has_plugin("django"):
        return False
    if not conf.settings.configured:
        return False
    engines = (one.get("ENGINE") for one in conf.settings.DATABASES.values())
    return any(engine != "django.db.backends.dummy" for engine in engines)
