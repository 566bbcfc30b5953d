"""Measures lookups beside `json.loads`, and `to_arrow()` beside Parquet: `make bench NAME=python`.

The movies have the fields and the ranges of values of those in cli/measure/src/generator.rs.
"""

import argparse
import json
import os
import platform
import statistics
import tempfile
import time
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

import hollowcast

ROUNDS = 7
LOOKUPS = 100_000
GENRES = (
    "Action Adventure Animation Biography Comedy Crime Documentary Drama Family Fantasy History Horror "
    "Music Mystery Romance Sci-Fi Sport Thriller War Western"
)

random = np.random.default_rng(42)


def movies(count):
    digits = random.choice(np.frombuffer(b"0123456789abcdefghijklmnopqrstuvwxyz", "S1"), 13 * count)
    genre_offsets = np.append(0, random.integers(1, 4, count).cumsum())
    genres = pa.array(GENRES.split()).take(random.integers(0, 20, genre_offsets[-1]))
    ratings = {
        "userId": random.integers(0, 10_000_000, 5 * count, np.uint32),
        "score": random.integers(1, 11, 5 * count).astype(np.float32) / 2,
        "timestamp": random.integers(1_577_836_800_000, 1_735_516_800_000, 5 * count, np.uint64),
    }
    columns = {
        "id": np.arange(count, dtype=np.uint32),
        "title": pc.binary_join_element_wise("Movie", pa.array(digits.view("S13")).cast("string"), " "),
        "year": random.integers(1920, 2026, count, np.uint16),
        "genres": pa.ListArray.from_arrays(genre_offsets, genres),
        "ratings": pa.ListArray.from_arrays(
            5 * np.arange(count + 1), pa.record_batch(ratings).to_struct_array()
        ),
    }
    return pa.table(columns)


def seconds(work):
    started = time.perf_counter()
    work()
    return time.perf_counter() - started


def compare(works, unit, per_second):
    """Runs the works in turns, and prints their medians beside that of the first."""
    rounds = [[seconds(work) for work in works.values()] for _ in range(ROUNDS)]
    medians = [statistics.median(times) for times in zip(*rounds)]
    for name, median in zip(works, medians):
        print(f"{name:28} {median * per_second:8.2f} {unit} {median / medians[0]:6.2f} x")


def compare_lookups(dataset, frame):
    table, keys = dataset["Movie"], random.integers(0, len(frame), min(len(frame), LOOKUPS)).tolist()
    texts = [json.dumps(movie, separators=(",", ":")) for movie in frame.take(keys).to_pylist()]
    assert all(table[key] == json.loads(text) for key, text in zip(keys, texts))
    works = {
        "json.loads(text)": lambda: all(json.loads(text) for text in texts),
        "table[key]": lambda: all(table[key] for key in keys),
        'dataset["Movie"][key]': lambda: all(dataset["Movie"][key] for key in keys),
    }
    compare(works, "µs", 1e6 / len(keys))


def compare_tables(table, frame, file):
    pq.write_table(frame, file)
    assert table.to_arrow().sort_by("id").cast(frame.schema) == frame
    compare(
        {"pyarrow.parquet.read_table": lambda: pq.read_table(file), "table.to_arrow()": table.to_arrow},
        "ms",
        1e3,
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("records", type=int, nargs="?", default=1_000_000)
    frame = movies(parser.parse_args().records)
    print(
        f"{len(frame):,} movies, {os.cpu_count()} cores, Python {platform.python_version()}, pyarrow {pa.__version__}"
    )
    with tempfile.TemporaryDirectory() as folder:
        place = {"url": Path(folder, "movies"), "state_dir": Path(folder, "state")}
        print(f"{'publish':28} {seconds(lambda: hollowcast.publish(frame=frame, key='id', **place)):8.2f} s")
        with hollowcast.open(**place) as dataset:
            compare_lookups(dataset, frame)
            compare_tables(dataset["Movie"], frame, Path(folder, "movies.parquet"))


if __name__ == "__main__":
    main()
