"""Checks in Python, which `.ci/run` starts as modules from the repository's root."""
