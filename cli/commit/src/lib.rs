//! Finds the commit that a program is built from. This crate is internal.
//!
//! A build script would make Cargo compile all targets of its package again after each commit. A macro affects only the
//! crate that calls it, which is the `main.rs` of a program.

#![forbid(unsafe_code)]

mod checkout;

use std::env;
use std::path::Path;

use checkout::Checkout;
use proc_macro::TokenStream;

const VARIABLE: &str = "HOLLOWCAST_COMMIT";

/// Expands to the text of `--version`: `1.2.3 (abc12345)`, or only the number if the commit is unknown.
///
/// The commit is the value of `HOLLOWCAST_COMMIT`, or else that of the checkout.
#[proc_macro]
pub fn version(_: TokenStream) -> TokenStream {
    let of_cargo = |name| env::var(name).expect("Cargo sets this variable");
    let (commit, files) = match env::var(VARIABLE) {
        Ok(commit) if !commit.is_empty() => (Some(commit), Vec::new()),
        _ => match Checkout::of_program(Path::new(&of_cargo("CARGO_MANIFEST_DIR"))) {
            Some(checkout) => (checkout.commit(), checkout.files_that_name_the_commit()),
            None => (None, Vec::new()),
        },
    };
    let number = of_cargo("CARGO_PKG_VERSION");
    let version = commit.map_or(number.clone(), |commit| format!("{number} ({commit})"));
    // Cargo compiles a crate again when a variable or a file that it has read changes.
    let files: String =
        files.iter().map(|file| format!("const _: &[u8] = include_bytes!({file:?});")).collect();
    let code = format!("{{ const _: Option<&str> = option_env!({VARIABLE:?}); {files} {version:?} }}");
    code.parse().expect("the code is valid Rust")
}
