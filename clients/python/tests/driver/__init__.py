"""The program through which the cluster tests use this client: python -m driver blocking|asyncio

test-cluster/interfaces/conformance/README.md describes its protocol.
"""
