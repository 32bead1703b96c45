"""Eager mode, in which `enqueue` runs the job at once, in the caller's thread and transaction.

Only the cluster is replaced. The clients send their usual requests to `cluster.py`, which runs each
attempt through the worker's own code. Arguments, results, middleware and failure handlers therefore
take the same path as in production.
"""
