"""The API server: the client, credentials, Leases, Events, permissions and discovery."""

from dra_deprecated.old_places import keep_old_names

keep_old_names(__name__)
