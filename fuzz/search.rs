//! Runs the target `FUZZ_TARGET` under libFuzzer, and saves an input for each distinct failure in the folder `FUZZ_FINDINGS`.

#![no_main]

use std::cell::RefCell;
use std::path::Path;
use std::{env, fs};

use hollowcast_fuzz::{Failure, Trial};
use libfuzzer_sys::{Corpus, fuzz_target};

thread_local! {
    static TRIAL: RefCell<Trial> = RefCell::new(Trial::start(&variable("FUZZ_TARGET")).expect("the target starts"));
}

fuzz_target!(init: TRIAL.with(|_| ()), |input: &[u8]| -> Corpus {
    let Err(failure) = TRIAL.with_borrow_mut(|trial| trial.run(input)) else { return Corpus::Keep };
    // The search goes on, so that a shallow bug does not hide the others.
    save(input, &failure);
    Corpus::Reject
});

fn save(input: &[u8], failure: &Failure) {
    let path = Path::new(&variable("FUZZ_FINDINGS")).join(&failure.name);
    if !path.exists() {
        eprintln!("{}: {}", path.display(), failure.report);
        fs::write(path, input).expect("the folder of findings is writable");
    }
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("{name} is not set; run `make fuzz`"))
}
