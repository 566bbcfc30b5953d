//! Hash indexes without keys.

use super::{Reader, published};

#[test]
fn a_hash_index_of_one_field_has_cells() {
    let sandbox = published();
    let view = Reader::of_child(&sandbox, "index a hash Airport name").shows(1);
    assert!(view.lines.iter().any(|line| line == "needs index-cells"), "{view:?}");
    let cells = view.lines.iter().find(|line| line.starts_with("cells ")).unwrap();
    assert!(cells.ends_with(" 1 0"), "the second field, in the first part: {cells}");
}

mod busy {
    use super::*;

    #[test]
    fn other_indexes_keep_their_keys() {
        let sandbox = published();
        for index in
            ["a sorted Airport name", "a hash Airport name icao", "a hash Airport name\nignore-case a"]
        {
            let view = Reader::of_child(&sandbox, &format!("index {index}")).shows(1);
            assert!(view.lines.iter().any(|line| line.starts_with("run ")), "{view:?}");
        }
    }
}
