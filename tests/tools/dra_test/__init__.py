"""`make test` and `make test-all`: the tests that need no Go, the build, and the tests on the real server."""
