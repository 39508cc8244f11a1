"""The web view's page "What if": what a pasted manifest would change in the cluster.

A simulation can take minutes and gigabytes, so it runs outside the web server, in three levels of processes:

1. In the web server, `runner` lets one question run at a time, and `worker_link` sends it with the cluster's changes.
2. `worker` is a child process that keeps the cluster built. It forks for each question, and limits its time and memory.
3. In that fork, `pasted_manifest` checks the text, and `manifest_effect` forks again for each simulation.
"""
