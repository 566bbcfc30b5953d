"""Writes the files of this folder. Needs jq, and the packages pandas, pyarrow, duckdb and openpyxl."""

import csv
import json
import subprocess

import duckdb
import pandas

with open("flat.jsonl", encoding="utf-8") as lines:
    flat = [json.loads(line) for line in lines]

frame = pandas.DataFrame(flat, dtype=object).convert_dtypes()
frame.to_csv("flat/pandas.csv", index=False)
frame.to_csv("flat/pandas.tsv.gz", index=False, sep="\t")
frame.to_json("flat/pandas.json", orient="records")
frame.to_json("flat/pandas.jsonl", orient="records", lines=True)
frame.to_excel("pandas.xlsx", index=False)

duckdb.sql("COPY (FROM 'flat.jsonl') TO 'flat/duckdb.csv'")
duckdb.sql("COPY (FROM 'flat.jsonl') TO 'flat/duckdb-pipes.csv.zst' (DELIMITER '|')")
duckdb.sql("COPY (FROM 'nested.jsonl') TO 'nested/duckdb.json' (ARRAY)")

for command in [
    "jq -rs '(.[0] | keys_unsorted), (.[] | map(.)) | @csv' flat.jsonl > flat/jq.csv",
    "jq . nested.jsonl > nested/jq-stream.json",
    "jq -s . nested.jsonl > nested/jq-array.json",
]:
    subprocess.run(command, shell=True, check=True)

for name, delimiter in [("commas", ","), ("semicolons", ";")]:
    with open(f"flat/like-excel-{name}.csv", "w", encoding="utf-8-sig", newline="") as file:
        rows = [[str(cell).upper() if isinstance(cell, bool) else cell for cell in row.values()] for row in flat]
        csv.writer(file, dialect="excel", delimiter=delimiter).writerows([list(flat[0]), *rows])
