"""workbooks.py PROGRAM SEED: publishes random values from the workbooks of four programs, and expects them back.

The suite `workbooks` installs the Python packages. LibreOffice saves the workbooks of openpyxl again, and so
calculates their formulas.
"""

import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from importlib import import_module
from pathlib import Path
from typing import Any

# The linters run without these packages.
openpyxl, pandas, xlsxwriter = (import_module(name) for name in ("openpyxl", "pandas", "xlsxwriter"))

ROWS = 300
# The number of rows that share a merged cell.
GROUP = 3
FIRST_DAY = datetime(1904, 1, 2)

Row = dict[str, Any]


@dataclass
class Column:
    code: str
    draw: Callable[[random.Random], Any]
    # Returns what a record has for a value.
    published: Callable[[Any], Any] = lambda value: value


def text(chance: random.Random) -> str:
    return "t" + "".join(chance.choices("ab ,;\"'<>&\néß東京ก🍵", k=chance.randrange(12)))


def moment(chance: random.Random) -> datetime:
    return FIRST_DAY + timedelta(days=chance.randrange(80_000), seconds=chance.randrange(86_400))


def duration(value: timedelta) -> str:
    minutes, seconds = divmod(int(value.total_seconds()), 60)
    return f"PT{minutes // 60}H{minutes % 60}M{seconds}S"


COLUMNS = {
    "name": Column("General", text, str.strip),
    "count": Column("#,##0", lambda chance: chance.randrange(-(10**14), 10**14)),
    "price": Column('#,##0.00 "USD"', lambda chance: chance.randrange(10**6) / 100),
    "share": Column("0%", lambda chance: float(f"{chance.random():.15g}")),
    "mass": Column("0.00E+00", lambda chance: float(f"{chance.uniform(-9, 9):.9f}e{chance.randrange(-30, 9)}")),
    "sold": Column("General", lambda chance: chance.choice([True, False, None])),
    "zip": Column("00000", lambda chance: chance.randrange(20_000), "{:05}".format),
    "day": Column("d mmm yyyy", lambda chance: moment(chance).date(), date.isoformat),
    "era": Column('[$-411]ggge"年"m"月"d"日"', lambda chance: moment(chance).date(), date.isoformat),
    "at": Column("yyyy-mm-dd hh:mm", moment, datetime.isoformat),
    "opens": Column("h:mm AM/PM", lambda chance: moment(chance).time(), time.isoformat),
    "took": Column("[h]:mm:ss", lambda chance: timedelta(seconds=chance.randrange(10**6)), duration),
}
NAMES = ["group", "id", *COLUMNS]


def draw_rows(seed: int) -> list[Row]:
    chance = random.Random(seed)
    values = ({name: column.draw(chance) for name, column in COLUMNS.items()} for _ in range(ROWS))
    return [{"group": f"g{at // GROUP}", "id": at, **row} for at, row in enumerate(values)]


def formula(at: int) -> str:
    return f"={chr(ord('A') + NAMES.index('price'))}{at + 2}*1.19"


def with_openpyxl(path: Path, rows: list[Row], is_1904: bool, has_formulas: bool = False) -> None:
    book = openpyxl.Workbook()
    if is_1904:
        book.epoch = datetime(1904, 1, 1)
    sheet = book.active
    sheet.append(NAMES + ["gross"] * has_formulas)
    for at, row in enumerate(rows):
        sheet.append([*row.values()] + [formula(at)] * has_formulas)
        for name, column in COLUMNS.items():
            sheet.cell(at + 2, NAMES.index(name) + 1).number_format = column.code
    for at in range(0, ROWS, GROUP):
        sheet.merge_cells(f"A{at + 2}:A{at + GROUP + 1}")
    book.save(path)


def with_xlsxwriter(path: Path, rows: list[Row], is_1904: bool, has_formulas: bool = False) -> None:
    with xlsxwriter.Workbook(path, {"date_1904": is_1904}) as book:
        sheet = book.add_worksheet()
        formats = {name: book.add_format({"num_format": column.code}) for name, column in COLUMNS.items()}
        sheet.write_row(0, 0, NAMES + ["gross"] * has_formulas)
        for at, row in enumerate(rows):
            if at % GROUP == 0:
                sheet.merge_range(at + 1, 0, at + GROUP, 0, row["group"])
            for position, name in enumerate(NAMES[1:], 1):
                sheet.write(at + 1, position, row[name], formats.get(name))
            if has_formulas:
                sheet.write_formula(at + 1, len(NAMES), formula(at))


def with_pandas(path: Path, rows: list[Row], engine: str) -> None:
    """Merges the first level of the index. pandas has no formats for durations and postal codes."""
    texts = [row | {name: COLUMNS[name].published(row[name]) for name in ("zip", "took")} for row in rows]
    pandas.DataFrame(texts).set_index(["group", "id"]).to_excel(path, engine=engine)


def with_libreoffice(folder: Path, books: list[Path]) -> None:
    profile = f"-env:UserInstallation={(folder / 'profile').as_uri()}"
    command = ["soffice", profile, "--headless", "--convert-to", "xlsx", "--outdir", str(folder), *map(str, books)]
    subprocess.run(command, check=True, capture_output=True, timeout=600)


def run(program: str, folder: Path, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLLOWCAST")}
    environment["HOLLOWCAST_STATE_DIR"] = str(folder / "state")
    command = [program, *arguments]
    return subprocess.run(command, check=False, env=environment, capture_output=True, text=True, timeout=600)


def fault_of(program: str, book: Path, expected: list[Row] | str) -> str | None:
    """`expected` has the records, or a part of the refusal."""
    dataset = book.with_suffix("")
    result = run(program, book.parent, "publish", dataset, book, "--type=Tea", "--key=id", "--column=zip=Text")
    if isinstance(expected, str):
        return None if result.returncode == 3 and expected in result.stderr else f"not refused: {result.stderr}"
    notes = [line for line in result.stderr.splitlines() if not line.startswith(("inferred", "`hollowcast schema`"))]
    if result.returncode != 0 or notes:
        return result.stderr
    found = [json.loads(line) for line in run(program, book.parent, "export", dataset, "--sorted").stdout.splitlines()]
    for record, row in zip(found, expected, strict=True):
        if record != row:
            return f"expected {row}, found {record}"
    return None


def main(program: str, seed: int, folder: Path) -> bool:
    rows = draw_rows(seed)
    records = [row | {name: column.published(row[name]) for name, column in COLUMNS.items()} for row in rows]
    calculated = [record | {"gross": float(Decimal(str(record["price"])) * Decimal("1.19"))} for record in records]
    cases: dict[Path, list[Row] | str] = {}
    for system in (1900, 1904):
        for write, refusal in ((with_openpyxl, "a formula without one"), (with_xlsxwriter, "--allow-zero-formulas")):
            name = f"{write.__name__.removeprefix('with_')}-{system}"
            plain, formulas = folder / f"{name}.xlsx", folder / f"{name}-formulas.xlsx"
            write(plain, rows, system == 1904)
            write(formulas, rows, system == 1904, has_formulas=True)
            cases |= {plain: records, formulas: refusal}
    for engine in ("openpyxl", "xlsxwriter"):
        with_pandas(folder / f"pandas-{engine}.xlsx", rows, engine)
        cases[folder / f"pandas-{engine}.xlsx"] = records
    originals = sorted(folder.glob("openpyxl-*-formulas.xlsx"))
    with_libreoffice(folder / "libreoffice", originals)
    cases |= {folder / "libreoffice" / book.name: calculated for book in originals}
    faults = {book: fault_of(program, book, expected) for book, expected in cases.items()}
    for book, fault in faults.items():
        success = "refused" if isinstance(cases[book], str) else f"{ROWS} equal records, no note"
        print(f"{book.relative_to(folder)}: {success if fault is None else f'FAILED: {fault}'}")
    return all(fault is None for fault in faults.values())


if __name__ == "__main__":
    if not shutil.which("soffice"):
        sys.exit("LibreOffice is missing; install it (Debian: apt-get install libreoffice-calc-nogui)")
    with tempfile.TemporaryDirectory() as temporary:
        sys.exit(0 if main(sys.argv[1], int(sys.argv[2]), Path(temporary)) else 1)
