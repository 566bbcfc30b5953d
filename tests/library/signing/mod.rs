//! Signed datasets: what a writer without the key achieves, and how the owner recovers.

mod counting_store;
mod digests;
mod distributed;
mod forgeries;
mod killed_mirrors;
mod long_history;
mod mirrors;
mod operations;
mod patches;
mod settings;
mod site;
mod web;
