# Generated from _async/__init__.py by `npm run generate`; do not edit.
"""The client and the receiver, written once for asyncio and generated for blocking code."""
