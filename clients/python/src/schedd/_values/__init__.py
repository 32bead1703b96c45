"""The codecs that carry a job's arguments and results as JSON. `_jobs/codecs.py` chooses them."""
