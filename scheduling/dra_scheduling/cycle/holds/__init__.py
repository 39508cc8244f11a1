"""Room and devices that are kept from other pods: reservations, held places and cool-downs."""
