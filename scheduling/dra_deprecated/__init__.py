"""The names of earlier releases. Each use of an old name works, and warns with the new one.

Only `old_places` imports from the product, on demand. Old methods lie beside their classes, in `old_methods.py`.
"""

from dra_deprecated.old_places import keep_old_modules

keep_old_modules(__name__)
