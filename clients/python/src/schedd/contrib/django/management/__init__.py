"""Django finds commands in this package."""
