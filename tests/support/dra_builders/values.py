"""The builders of API values that the wheel ships."""

from dra_simulator.testing.builders import *  # noqa: F403
