"""`python -m schedd worker MODULE:APP`, the same as `schedd-worker`."""

import sys

from schedd._jobs.command import main

if __name__ == "__main__":
    if sys.argv[1:2] != ["worker"]:
        sys.exit("usage: python -m schedd worker MODULE[:APP] [--help]")
    main(sys.argv[2:])
