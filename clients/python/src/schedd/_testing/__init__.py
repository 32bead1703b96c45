"""The parts of `schedd.testing` that are not public."""
