"""What is stored in annotations and conditions of other objects, and in which format.

Code reads the fields of holds, refusals and outcomes, not their messages. Where only a message is stored, the module
that writes it also reads it. `tests/scheduling/test_stored_messages.py` has the round trips.
"""
