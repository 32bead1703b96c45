"""The variables PGHOST, PGPORT and PGUSER name the database."""

INSTALLED_APPS = ["schedd.contrib.django", "depot"]
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}}
SCHEDD = {
    "NAME": "depot",
    "ROUTES": {"*.mail": {"labels": {"kind": "mail"}}},
    "BEFORE_ENQUEUE": ["depot.hooks.note_language"],
}
TIME_ZONE = "Europe/Prague"
TASKS = {
    "default": {
        "BACKEND": "schedd.contrib.django.tasks.ScheddBackend",
        "QUEUES": [],
        "OPTIONS": {"timeout": "2s"},
    }
}
