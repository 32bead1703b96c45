"""The fixture `schedd` for pytest, which loads this module by itself."""

import sys
from collections.abc import Iterator

import pytest

from schedd._jobs.app import all_apps
from schedd.testing import TestCluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "schedd(start_time, attempt_wait): of its test cluster")


# Before pytest-django, which sorts the tests by this marker.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Jobs run on other connections, which see only what the test has committed."""
    for item in items:
        if "schedd" in getattr(item, "fixturenames", ()) and _has_django_database(config):
            given = item.get_closest_marker("django_db")
            options = {**(given.kwargs if given else {}), "transaction": True}
            item.add_marker(pytest.mark.django_db(**options), append=False)


@pytest.fixture(name="schedd")
def schedd_fixture(request: pytest.FixtureRequest) -> Iterator[TestCluster]:
    """A new test cluster. Each App that has been imported uses it, and has a worker on it."""
    if _has_django_database(request.config):
        # The workers stop before the database is emptied.
        request.getfixturevalue("transactional_db")
    marker = request.node.get_closest_marker("schedd")
    with TestCluster(**(marker.kwargs if marker else {})) as cluster:
        for app in list(all_apps):
            cluster.run(app)
        yield cluster


def _has_django_database(config: pytest.Config) -> bool:
    conf = sys.modules.get("django.conf")
    if conf is None or not config.pluginmanager.has_plugin("django"):
        return False
    if not conf.settings.configured:
        return False
    engines = (one.get("ENGINE") for one in conf.settings.DATABASES.values())
    return any(engine != "django.db.backends.dummy" for engine in engines)
