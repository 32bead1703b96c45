"""Jobs: typed functions, on top of the client and the worker."""
