//! What the name of a part tells about the job that wrote it.

use std::path::Path;

use super::output::name_of;

/// Returns the transaction of Databricks in a name such as `part-00000-tid-4711-….csv`.
pub(super) fn transaction_of(file: &Path) -> Option<String> {
    let name = name_of(file);
    let id = name.split_once("-tid-")?.1.split(['-', '.']).next()?;
    is_number(id).then(|| id.to_owned())
}

/// Whether a file is named like a part that Databricks has written.
pub(in crate::ingest) fn is_of_databricks(file: &Path) -> bool {
    name_of(file).starts_with("part-") && transaction_of(file).is_some()
}

/// Whether a name has a warehouse's numbering of parts. A date or a plain counter is none.
pub(super) fn is_numbered(file: &Path) -> bool {
    let ends_in_digits =
        |word: &str, count| word.bytes().rev().take_while(u8::is_ascii_digit).count() >= count;
    name_of(file).split('.').any(|stem| match stem.split('_').collect::<Vec<_>>()[..] {
        // Redshift: 0001_part_00
        [.., slice, "part", part] => ends_in_digits(slice, 4) && is_number(part) && part.len() > 1,
        // Hive: 000001_0
        [task, attempt] | [task, attempt, "copy", _] if is_number(task) => {
            task.len() == 6 && task.starts_with("00") && is_number(attempt)
        }
        // Snowflake: data_0_1_0
        [_, .., node, thread, part] if [node, thread, part].into_iter().all(is_number) => {
            let numbers = [node, thread, part];
            numbers.contains(&"0") || numbers.iter().all(|number| number.len() == 1)
        }
        // BigQuery: items-000000000001
        _ => ends_in_digits(stem, 12) && stem[stem.len() - 12..].starts_with("00000"),
    })
}

pub(super) fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}
