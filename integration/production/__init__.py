"""Publishes and follows a dataset on secured servers, while credentials are rotated and servers restart."""
