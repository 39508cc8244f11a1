"""`dra check`: what is wrong or suspicious in manifests, found without a cluster. A file for each topic."""
