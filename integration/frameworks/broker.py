"""Celery with a folder as its broker."""

from pathlib import Path
from typing import Any

import celery


def celery_in(folder: Path) -> Any:
    (folder / "queue").mkdir(exist_ok=True)
    app = celery.Celery("shop", broker="filesystem://")
    app.conf.worker_enable_remote_control = False
    app.conf.broker_transport_options = {
        "data_folder_in": str(folder / "queue"),
        "data_folder_out": str(folder / "queue"),
        "control_folder": str(folder / "control"),
        "polling_interval": 0.1,
    }
    return app
