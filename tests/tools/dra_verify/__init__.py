"""`make verify`: all long suites, one after the other, with stored results."""
