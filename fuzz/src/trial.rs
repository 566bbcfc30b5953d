//! Runs inputs through a target and watches for panics and memory.

use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Mutex;

use anyhow::Context;

use crate::heap::{self, Excess};
use crate::targets::{TARGETS, Target};

/// The heap may grow by this much for any input: buffers of a fixed size.
const FIXED_BYTES: usize = 16 << 20;
/// The heap may also grow by this multiple of the input.
const MULTIPLE: usize = 1024;

/// The first panic of any thread or task since the last input.
static PANIC: Mutex<Option<Failure>> = Mutex::new(None);

/// A started target. A process runs one at a time, because its threads share the heap and the panic hook.
pub struct Trial {
    target: Target,
    /// The crate `parquet` panics on some damaged files, and the reader turns that into an error.
    catches_panics: bool,
}

/// A panic, or too much memory.
#[derive(Debug)]
pub struct Failure {
    /// A file name that is the same for failures of the same kind.
    pub name: String,
    /// The message and the place.
    pub report: String,
}

impl Trial {
    /// Starts the target with this name.
    pub fn start(name: &str) -> anyhow::Result<Self> {
        let (_, start) = TARGETS.iter().find(|(known, _)| *known == name).context("no such target")?;
        Ok(Self { target: start()?, catches_panics: name == "parquet" })
    }

    /// Runs an input. The inner result tells whether the target accepted or refused it.
    pub fn run(&mut self, input: &[u8]) -> Result<Result<(), String>, Failure> {
        let hook = panic::take_hook();
        panic::set_hook(Box::new(|panic| _ = PANIC.lock().unwrap().get_or_insert(panic.into())));
        let run = AssertUnwindSafe(|| (self.target)(input).map_err(|error| format!("{error:#}")));
        let outcome = heap::within(FIXED_BYTES + MULTIPLE * input.len(), || panic::catch_unwind(run));
        panic::set_hook(hook);
        let panic = PANIC.lock().unwrap().take();
        match outcome? {
            Ok(answer) if panic.is_none() || self.catches_panics => Ok(answer),
            _ => Err(panic.expect("the hook has seen the panic")),
        }
    }
}

impl From<&PanicHookInfo<'_>> for Failure {
    fn from(panic: &PanicHookInfo<'_>) -> Self {
        let place = panic.location().map_or_default(ToString::to_string);
        let place = place.rsplit("src/").next().unwrap_or_default().replace(['/', ':'], "-");
        Self { name: format!("panic-{place}"), report: panic.to_string() }
    }
}

impl From<Excess> for Failure {
    fn from(Excess { bytes, place }: Excess) -> Self {
        Self {
            name: format!("memory-{}", bytes.next_power_of_two()),
            report: format!("an allocation of {bytes} bytes passed the limit of the heap\n{place}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::hint::black_box;
    use std::path::Path;

    use super::*;

    static ALONE: Mutex<()> = Mutex::new(());

    #[test]
    fn no_input_of_the_corpus_fails_and_the_valid_ones_are_accepted() {
        let _alone = ALONE.lock();
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus");
        assert_eq!(fs::read_dir(&corpus).unwrap().count(), TARGETS.len());
        let mut problems = Vec::new();
        for (target, _) in TARGETS {
            let mut trial = Trial::start(target).unwrap();
            for file in fs::read_dir(corpus.join(target)).unwrap().map(Result::unwrap) {
                let name = file.file_name().into_string().unwrap();
                let problem = match trial.run(&fs::read(file.path()).unwrap()) {
                    Ok(answer) => answer.err().filter(|_| name.starts_with("valid")),
                    Err(failure) => Some(failure.report),
                };
                problems.extend(problem.map(|problem| format!("{target}/{name}: {problem}")));
            }
        }
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }

    #[test]
    fn panics_of_any_thread_and_large_allocations_are_failures() {
        let _alone = ALONE.lock();
        let fails = |work: fn()| {
            let target = Box::new(move |_: &[u8]| {
                work();
                Ok(())
            });
            Trial { target, catches_panics: false }.run(&[0; 4096]).is_err()
        };
        assert!(fails(|| panic!("planted")));
        assert!(fails(|| _ = std::thread::spawn(|| panic!("planted")).join()));
        assert!(fails(|| _ = black_box(vec![0_u8; 32 << 20])));
        assert!(!fails(|| _ = black_box(vec![0_u8; 18 << 20])));
    }
}
