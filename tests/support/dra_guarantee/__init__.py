"""An exact judge of the promise that a quota is a guarantee, over random worlds."""
