"""The steps of a job, whose outcomes the cluster stores. `schedd.step` is their public face."""
