"""The hook that the setting BEFORE_ENQUEUE names."""

from django.utils import translation


def note_language(new):
    new.metadata["language"] = translation.get_language()
