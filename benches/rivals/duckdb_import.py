"""DuckDB's part in `make rivals`; src/files.rs runs it.

`import FILE DATABASE` replaces a table by the rows of a file, with a primary key. It prints their number,
and the nanoseconds of elapsed time and CPU time, which leave out the start of Python.
`convert FILE PARQUET` writes them as Parquet.
"""

import sys
import time

import duckdb


def import_file(file: str, database: str) -> None:
    begun, cpu_before = time.monotonic_ns(), time.process_time_ns()
    with duckdb.connect(database) as connection:
        connection.execute("SET enable_progress_bar = false")
        source = "read_parquet" if file.endswith(".parquet") else "read_csv"
        connection.execute(f"CREATE OR REPLACE TABLE records AS FROM {source}(?)", [file])
        connection.execute("ALTER TABLE records ADD PRIMARY KEY (id)")
        [(records,)] = connection.execute("SELECT count(*) FROM records").fetchall()
    print([records, time.monotonic_ns() - begun, time.process_time_ns() - cpu_before])


def convert(file: str, parquet: str) -> None:
    duckdb.read_csv(file).write_parquet(parquet, compression="zstd")


if __name__ == "__main__":
    {"import": import_file, "convert": convert}[sys.argv[1]](*sys.argv[2:])
