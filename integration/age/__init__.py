"""A dataset that lives for many versions, and the processes that follow it."""
