"""Measures the features of the library for Python. libraries.py describes arguments and output."""

import sys
import time
from collections.abc import Callable

import hollowcast


def report(feature: str, calls: int, call: Callable[[], object]) -> None:
    began = time.perf_counter()
    for _ in range(calls):
        call()
    print(feature, (time.perf_counter() - began) / calls, sep="\t")


def main(url: str, calls: int) -> None:
    began = time.perf_counter()
    with hollowcast.open(url) as consumer:
        print("start", time.perf_counter() - began, sep="\t")
        table = consumer.state()["T0"]
        stocks = table.select("stock")
        report("read one field", calls, lambda: stocks["K-0"])
        report("read one record", calls, lambda: table["K-0"])
        report("scan", 1, lambda: sum(record["stock"] < 0 for record in stocks.values()))
        print("waiting", flush=True)
        input()
        report("refresh of one record", 1, consumer.refresh)


main(sys.argv[1], int(sys.argv[2]))
