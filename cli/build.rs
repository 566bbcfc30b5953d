//! Links `src/resolver.rs` in front of musl's `getaddrinfo`. The key-value store has the same build script.

fn main() {
    println!("cargo::rerun-if-env-changed=CARGO_CFG_TARGET_ENV");
    if std::env::var("CARGO_CFG_TARGET_ENV").is_ok_and(|libc| libc == "musl") {
        println!("cargo::rustc-link-arg-bins=-Wl,--wrap=getaddrinfo");
    }
}
