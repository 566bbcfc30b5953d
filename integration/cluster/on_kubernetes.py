"""Runs the parts of the trial on the cluster in KUBECONFIG. trial.sh starts it.

Usage: on_kubernetes.py [page] [fleet] [kv]
"""

import sys

from commands import TrialError, say
from fleet import try_fleet
from key_value_store import try_key_value_store
from namespace import namespace
from page import try_page

PARTS = {"page": try_page, "fleet": try_fleet, "kv": try_key_value_store}


def main() -> None:
    chosen = sys.argv[1:] or list(PARTS)
    if not set(chosen) <= set(PARTS):
        sys.exit(f"error: the parts are {', '.join(PARTS)}")
    failed = []
    for part in chosen:
        try:
            with namespace(part) as folder:
                PARTS[part](folder)
        except TrialError as error:
            say(f"error: {error}")
            failed.append(part)
    if failed:
        sys.exit(f"error: these parts have failed: {', '.join(failed)}")
    say("all parts have passed")


if __name__ == "__main__":
    main()
