"""A shop whose orders are confirmed by jobs. It finds PostgreSQL through the PG* variables.

python manage.py migrate
python manage.py runserver
python manage.py schedd_worker
pytest
"""

import os

from django.core.management import execute_from_command_line

if __name__ == "__main__":
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "config.settings")
    execute_from_command_line()
