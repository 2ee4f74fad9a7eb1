"""Obtains the proofs with which a workload of a cloud logs in."""
