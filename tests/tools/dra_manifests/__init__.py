"""Generates the kustomizations, and the files of the chart that follow from the code."""
