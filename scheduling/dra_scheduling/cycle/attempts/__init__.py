"""One attempt for one pending job: a free place, else the promised one, else victims or a new node."""
