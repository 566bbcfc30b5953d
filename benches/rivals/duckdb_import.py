"""DuckDB's part in `make rivals`; src/files.rs runs it.

`import FILE DATABASE` replaces a table by the rows of a file, with a primary key, and prints their number.
`convert FILE PARQUET` writes them as Parquet.
"""

import sys

import duckdb


def import_file(file: str, database: str) -> None:
    with duckdb.connect(database) as connection:
        connection.execute("SET enable_progress_bar = false")
        source = "read_parquet" if file.endswith(".parquet") else "read_csv"
        connection.execute(f"CREATE OR REPLACE TABLE records AS FROM {source}(?)", [file])
        # This is faster than checking the key of each row.
        connection.execute("ALTER TABLE records ADD PRIMARY KEY (id)")
        print(connection.execute("SELECT count(*) FROM records").fetchall()[0][0])


def convert(file: str, parquet: str) -> None:
    duckdb.read_csv(file).write_parquet(parquet, compression="zstd")


if __name__ == "__main__":
    {"import": import_file, "convert": convert}[sys.argv[1]](*sys.argv[2:])
