"""The version of the package, which is that of schedd."""

__version__ = "0.13.0"
