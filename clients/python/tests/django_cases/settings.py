"""The variables PGHOST, PGPORT and PGUSER name the database."""

INSTALLED_APPS = ["schedd.contrib.django", "depot"]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}}
SCHEDD = {"NAME": "depot"}
TASKS = {
    "default": {
        "BACKEND": "schedd.contrib.django.tasks.ScheddBackend",
        "QUEUES": [],
        "OPTIONS": {"timeout": "2s"},
    }
}
