"""`dra install` and `dra uninstall`: what kubectl is to apply or to delete."""
