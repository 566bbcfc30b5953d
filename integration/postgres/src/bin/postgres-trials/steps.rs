//! The steps of the trial `migrations`. In their SQL, each paragraph is a transaction.

use crate::application::TABLES;
use crate::random::Random;

#[derive(Clone, Copy)]
pub(crate) enum Step {
    /// The dataset must follow. The SQL is made from the number of the step.
    Migration(fn(&mut Random, usize) -> String),
    /// `/readyz` must name the cause, until the remedy has run.
    Refused {
        sql: &'static str,
        cause: &'static str,
        remedy: &'static str,
    },
    RestoredDisk,
    RestoredDump,
    Frozen {
        is_in_copy: bool,
    },
    SynchronousStandby,
}

pub(crate) const ALL: [(&str, Step); 16] = [
    ("all tables altered in one transaction", Step::Migration(alter_all_tables)),
    ("column retyped", Step::Migration(retype)),
    ("enum renamed", Step::Migration(rename_value)),
    ("maintenance", Step::Migration(maintain)),
    ("table left out for a moment", Step::Migration(leave_out)),
    ("partitions reloaded", Step::Migration(reload_partitions)),
    ("partition swapped", Step::Migration(swap_partition)),
    ("partition changed while detached", Step::Migration(detach_partition)),
    (
        "column dropped",
        Step::Refused {
            sql: "ALTER TABLE items DROP sizes",
            cause: "lacks the column sizes",
            remedy: "ALTER TABLE items ADD sizes int[] DEFAULT '{1, 2}'",
        },
    ),
    (
        "column widened",
        Step::Refused {
            sql: "ALTER TABLE sales ALTER amount TYPE bigint",
            cause: "Sales.amount changes",
            remedy: "ALTER TABLE sales ALTER amount TYPE int",
        },
    ),
    (
        "value that does not fit",
        Step::Refused {
            sql: "INSERT INTO items (id, sizes) VALUES (1000, '{NULL}')",
            cause: "the array contains a null",
            remedy: "DELETE FROM items WHERE id = 1000",
        },
    ),
    ("disk restored", Step::RestoredDisk),
    ("dump restored", Step::RestoredDump),
    ("producer frozen", Step::Frozen { is_in_copy: false }),
    ("producer frozen in a copy", Step::Frozen { is_in_copy: true }),
    ("any synchronous standby", Step::SynchronousStandby),
];

/// A transaction takes longer than `deadlock_timeout` between two locks, so it is the one that finds a deadlock and fails.
const DAWDLE: &str = "; SELECT pg_sleep(1.5);";

pub(crate) fn alter_all_tables(random: &mut Random, number: usize) -> String {
    let mut statements =
        TABLES.map(|table| format!("ALTER TABLE {table} ADD extra{number} int DEFAULT {number}"));
    random.shuffle(&mut statements);
    statements.join(DAWDLE)
}

fn retype(random: &mut Random, number: usize) -> String {
    let rewrite = ["", "USING reverse(label)"][random.below(2) as usize];
    format!("ALTER TABLE items ALTER label TYPE varchar({}) {rewrite}", 20 + number)
}

fn rename_value(_: &mut Random, number: usize) -> String {
    format!(
        "DO $$ BEGIN EXECUTE format('ALTER TYPE grade RENAME VALUE %L TO ''plain{number}''', enum_first(NULL::grade)); END $$"
    )
}

fn maintain(random: &mut Random, _: usize) -> String {
    let commands = ["VACUUM FULL", "VACUUM ANALYZE", "REINDEX TABLE", "REINDEX TABLE CONCURRENTLY"];
    TABLES.map(|table| format!("{} {table}", commands[random.below(4) as usize])).join("\n\n")
}

fn leave_out(_: &mut Random, _: usize) -> String {
    "ALTER PUBLICATION shop DROP TABLE items\n\nUPDATE items SET label = amount WHERE id = (SELECT max(id) FROM items)\n\n\
     ALTER PUBLICATION shop ADD TABLE items"
        .to_owned()
}

/// Keeps the writer of the sales out first, because it could deadlock with the order of the partitions.
fn reload_partitions(random: &mut Random, number: usize) -> String {
    let mut parts = [0, 1, 2]
        .map(|part| format!("TRUNCATE sales{part}; {}", fill(&format!("sales{part}"), part, number)));
    random.shuffle(&mut parts);
    format!("LOCK ONLY sales IN EXCLUSIVE MODE; {}", parts.join(DAWDLE))
}

/// The column `amount` of the new partition comes last.
fn swap_partition(random: &mut Random, number: usize) -> String {
    let part = random.below(3);
    format!(
        "CREATE TABLE staged (LIKE sales INCLUDING ALL); ALTER TABLE staged DROP amount, ADD amount int; {}\n\n\
         ALTER TABLE sales DETACH PARTITION sales{part}; DROP TABLE sales{part}; ALTER TABLE staged RENAME TO sales{part};
         ALTER TABLE sales ATTACH PARTITION sales{part} FOR VALUES FROM ({part}00) TO ({}00)",
        fill("staged", part, number),
        part + 1
    )
}

fn detach_partition(random: &mut Random, number: usize) -> String {
    let manner = ["", "CONCURRENTLY"][random.below(2) as usize];
    format!(
        "ALTER TABLE sales DETACH PARTITION archive {manner}\n\nUPDATE archive SET amount = {number}\n\n\
         ALTER TABLE sales ATTACH PARTITION archive FOR VALUES FROM (300) TO (400)"
    )
}

fn fill(table: &str, part: u64, amount: usize) -> String {
    format!(
        "INSERT INTO {table} (id, amount) SELECT id, {amount} FROM generate_series({part}00, {part}99, 2) id"
    )
}
