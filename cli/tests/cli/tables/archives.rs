//! Zip archives with several files.

use zip::CompressionMethod::{Deflated, Stored};

use super::shipped::zip;
use super::{NEW, first, is_unchanged, records};
use crate::support::Sandbox;

#[test]
fn an_archive_is_read_like_a_folder() {
    let packed = zstd::encode_all(&b"id\n2\n"[..], 1).unwrap();
    let files: [(&str, &[u8]); 6] = [
        ("teas/land=IN/part-0.csv", b"id\n1\n"),
        ("teas\\land=JP\\part-1.csv.zst", &packed),
        ("teas/land=JP/part-2.csv", b""),
        ("teas/_SUCCESS", b""),
        ("teas/.part-0.csv.crc", b"\0"),
        ("LICENSE.txt", b"Use it as you like."),
    ];
    let (sandbox, result) = first("1.zip", zip(&files, Deflated), &[]);
    result.fails(0, &["skipped as documentation: LICENSE.txt"]);
    assert_eq!(records(&sandbox), "{'id':1,'land':'IN'}{'id':2,'land':'JP'}");
    is_unchanged(sandbox.run_with_input("publish", &["-"], zip(&files, Stored)));
    assert_eq!(records(&first("1.zip", zip(&files, Stored), &["--omit=land"]).0), "{'id':1}{'id':2}");
    first("1.zip", zip(&[files[0], ("teas/_temporary/0", b"")], Stored), &[]).1.fails(3, &["still writing"]);
    first("1.zip", zip(&[("a.csv", b"id\n1\n"), ("b.csv", b"")], Deflated), &[])
        .1
        .fails(3, &["1.zip/b.csv is empty"]);
}

#[test]
fn members_are_named_by_paths_and_patterns() {
    let files: [(&str, &[u8]); 3] =
        [("a/1.txt", b"id\n1\n"), ("a/2.txt", b"id\n2\n"), ("notice.txt", b"id,n\n3,4\n")];
    let read = |files: &[(&str, &[u8])], path: &str| {
        let sandbox = Sandbox::new();
        sandbox.file("feed.zip", zip(files, Deflated));
        let result =
            sandbox.run("publish", &[&[sandbox.folder().join(path).to_str().unwrap()], &NEW[..]].concat());
        (sandbox, result)
    };
    for (path, expected) in [
        ("feed.zip/a/2.txt", "{'id':2}"),
        ("feed.zip/a", "{'id':1}{'id':2}"),
        ("f*.zip/*/1.*", "{'id':1}"),
        ("feed.zip/notice.txt", "{'id':3,'n':4}"),
    ] {
        assert_eq!(records(&read(&files, path).0), expected);
    }
    read(&files, "feed.zip/1.txt").1.fails(3, &["no such file", "a/1.txt, a/2.txt, notice.txt"]);
    for other in [&b"id,n\n2,3\n"[..], b"code\nx\n", b"id\n1\n"] {
        let refused = read(&[files[0], ("b.txt", other)], "feed.zip").1;
        refused.fails(3, &["(a/1.txt, b.txt)", "feed.zip/a/1.txt"]);
        assert!(!refused.stderr.lines().next().unwrap().contains(" --"), "{refused:?}");
    }
    read(&[files[0], ("b.txt", b"\0\0\0")], "feed.zip").1.fails(3, &["(a/1.txt, b.txt)", "feed.zip/a/1.txt"]);
}

#[test]
fn an_archive_unpacks_to_no_more_than_it_states() {
    let whole = zip(&[("a.csv", b"id\n1\n2\n"), ("b.csv", b"id\n3\n")], Deflated);
    let entry = whole.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
    // The offsets of the plain and the compressed size in the central directory.
    for (offset, size, problem) in [(24, 5, "damaged zip data"), (20, whole.len() as u32, "overlap")] {
        let mut archive = whole.clone();
        archive[entry + offset..][..4].copy_from_slice(&size.to_le_bytes());
        first("1.zip", archive, &[]).1.fails(3, &[problem]);
    }
    let deep = "a/".repeat(512) + "b.csv";
    first("1.zip", zip(&[(&deep, b""), ("c.csv", b"")], Stored), &[]).1.fails(3, &["1024 bytes"]);
}

#[test]
fn the_advised_member_has_the_key() {
    let files: [(&str, &[u8]); 3] =
        [("a.csv", b"n\n1\n"), ("b.csv", b"id,n\n1,1\n1,2\n"), ("c.csv", b"id\n1\n2\n")];
    first("1.zip", zip(&files, Stored), &[]).1.fails(3, &["1.zip/c.csv"]);
}
