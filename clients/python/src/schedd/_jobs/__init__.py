"""The job layer, which runs typed functions as tasks. It builds on the client and the worker."""
