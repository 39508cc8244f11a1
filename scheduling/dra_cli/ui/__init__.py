"""`dra ui`: a read-only view of a cluster in the browser. It renders reports, and computes none."""
