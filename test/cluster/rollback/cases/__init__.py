"""The tables of run_cases.py."""
