"""The same cluster on the virtual clock: the server in memory, and replicas in this process.

Time passes only while the test waits or makes a request.
"""
