"""For development. The cluster's address is in SCHEDD_ENDPOINTS."""

import os

SECRET_KEY = "only for this example"
ALLOWED_HOSTS = ["127.0.0.1"]
ROOT_URLCONF = "shop.views"
INSTALLED_APPS = ["schedd.contrib.django", "shop"]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": os.environ.get("PGDATABASE", "postgres"),
        "OPTIONS": {"pool": {"min_size": 1, "max_size": 2}},
    }
}

# With the outbox, also run `schedctl outbox relay`.
SCHEDD = {"NAME": "shop", "OUTBOX": "OUTBOX" in os.environ}
TASKS = {"default": {"BACKEND": "schedd.contrib.django.tasks.ScheddBackend"}}
