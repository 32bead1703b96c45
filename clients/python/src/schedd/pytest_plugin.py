"""Provides the pytest fixture `schedd`. pytest loads this module automatically."""

import sys
from collections.abc import Iterator

import pytest

from schedd._jobs.app import all_apps
from schedd.testing import TestCluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "schedd(start_time, attempt_wait): test cluster options")


# This hook has to run before that of pytest-django, which sorts tests by the `django_db` marker.
@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Makes Django tests commit, because jobs run on other connections and must see their data."""
    for item in items:
        if "schedd" in getattr(item, "fixturenames", ()) and _has_django_database(config):
            given = item.get_closest_marker("django_db")
            options = {**(given.kwargs if given else {}), "transaction": True}
            item.add_marker(pytest.mark.django_db(**options), append=False)


@pytest.fixture(name="schedd")
def schedd_fixture(request: pytest.FixtureRequest) -> Iterator[TestCluster]:
    """Starts a test cluster, connects every imported App to it, and starts their workers."""
    if _has_django_database(request.config):
        # Request this fixture first, so that the workers stop before it empties the database.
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
