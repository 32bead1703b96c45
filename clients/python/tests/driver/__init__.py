"""The program through which the cluster tests use this client: python -m driver blocking|asyncio

clients/conformance/README.md describes its protocol.
"""
