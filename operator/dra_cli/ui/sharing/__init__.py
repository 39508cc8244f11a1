"""One address for a team: who asks, what the API server lets them list, and a site with only those objects.

Pages filter nothing. Each is built from a snapshot that never had the other objects, so a new page cannot show them.
"""
