"""Usage: vectors_table.py TIMES.tsv

Prints a Markdown table of the reads of vectors. The lines are those that table.py takes.
"""

import fileinput
from statistics import median

from table import FORMS, read_rows

HEADER = """| language | beside | rows | list, ns | other, ns | list ÷ other |
|---|---|---|--:|--:|--:|"""
OTHERS = {"bytes": "the same values stored as bytes", "LMDB": "LMDB with numpy"}


def main() -> None:
    """Prints a row for each language and form of rows."""
    with fileinput.input() as lines:
        rows = read_rows(lines)
    print(HEADER)
    for (language, _, other), row in rows.items():
        for form in FORMS:
            own, rival = row["vectors", form]
            ratio = median(ours / theirs for ours, theirs in zip(own, rival, strict=True))
            figures = f"{median(own):.0f} | {median(rival):.0f} | {ratio:.2f}"
            print(f"| {language} | {OTHERS[other]} | {form} | {figures} |")


if __name__ == "__main__":
    main()
