"""What is seen of the cluster: watches by Kopf, the cache, and checks that it is complete.

Kopf delivers by object, so the intake restores the server's order for each kind. A list also reveals the deletions that
a broken watch missed. The session relies on how Kopf reads responses, so Kopf's version has an upper bound.
"""
