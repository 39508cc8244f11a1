"""The overview's plots over time.

They are not drawn as the replay's are: matplotlib is an extra that the image lacks, takes longer than a page may, and
writes inline styles, which the pages' Content-Security-Policy forbids.
"""
