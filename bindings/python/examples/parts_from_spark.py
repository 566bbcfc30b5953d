"""Publishes two versions with a local Spark, and reads them from two parts: `make demo-spark`."""

import os
import sys

from pyspark.sql import SparkSession

import hollowcast
import hollowcast.spark

URL = "./data/products"

os.environ.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_PYTHON=sys.executable)
settings = {
    "spark.driver.bindAddress": "127.0.0.1",
    "spark.driver.host": "127.0.0.1",
    "spark.ui.enabled": False,
    "spark.ui.showConsoleProgress": False,
}
spark = SparkSession.builder.master("local[2,3]").config(map=settings).getOrCreate()
spark.sparkContext.setLogLevel("ERROR")


def publish(price: str) -> None:
    products = spark.range(10_000).selectExpr("id", "concat('Teapot ', id) AS title", f"{price} AS price")
    result = hollowcast.spark.publish(URL, products, key="id", tasks=2, parts=2, require="price>0")
    print(f"Two tasks have built version {result.version}: {result.types['Product']}")


def show(consumers: list[hollowcast.Consumer]) -> None:
    for number, consumer in enumerate(consumers):
        consumer.refresh()
        table = consumer["Product"]
        try:
            answer = str(table[700])
        except hollowcast.ForeignKeyError as error:
            answer = f"ask part {error.part[0]}"
        print(f"  Part {number} holds {len(table)} records of version {consumer.version}. Key 700: {answer}")


publish("20")
parts = [hollowcast.open(URL, part=(number, 2), partial_types="Product") for number in range(2)]
show(parts)
publish("if(id % 100 = 0, 15, 20)")
show(parts)
for part in parts:
    part.close()
