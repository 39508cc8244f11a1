"""`dra ui`: a read-only view of a cluster in the browser. It renders reports, and computes none.

A report is asked for by a page, never by an event. Pages are rendered on the server and work without JavaScript, which
only keeps them current. A what-if runs in a child process that is sent a copy of the objects: a thread would share the
interpreter with the pages and cannot be stopped, and a fork of a process with threads is unsafe on macOS.
"""
