//! Makes values safe to paste into a shell.

pub use hollowcast::internal::advice::quoted;
