"""`dra uninstall`: what kubectl is to delete."""
