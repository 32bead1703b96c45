"""Settings for development. The client reads the cluster's address from SCHEDD_ENDPOINTS."""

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

# If the outbox is enabled, `schedctl outbox relay` has to run as well.
SCHEDD = {"NAME": "shop", "OUTBOX": "OUTBOX" in os.environ}
TASKS = {"default": {"BACKEND": "schedd.contrib.django.tasks.ScheddBackend"}}
