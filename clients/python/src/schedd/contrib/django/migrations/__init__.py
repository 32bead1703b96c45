"""The tables of `once` and of the outbox."""
