//! The traces that spreadsheets and floats leave in cells.

/// Whether a cell is what a spreadsheet shows in place of a value, in one of the common languages.
#[inline]
pub(in crate::ingest) fn is_error_cell(cell: &str) -> bool {
    const ERRORS: &str = "N/A REF! DIV/0! VALUE! NAME? NUM! NULL! SPILL! CALC! ERROR! FIELD! BLOCKED! CONNECT! UNKNOWN! \
        BUSY! GETTING_DATA NV BEZUG! WERT! ZAHL! VALEUR! NOM? N/D N/B ¡REF! ¡VALOR! ¡DIV/0!";
    cell.strip_prefix('#').is_some_and(|rest| ERRORS.split(' ').any(|error| error == rest))
}

/// Whether a text such as `12E3` is a number, but in a spelling that no program writes. Programs do write `1e22`.
#[inline]
pub(in crate::ingest) fn is_code(text: &str) -> bool {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    matches!(&text.as_bytes()[digits..], [letter @ (b'E' | b'e'), exponent @ ..]
        if digits > usize::from(*letter == b'e') && !exponent.is_empty() && exponent.iter().all(u8::is_ascii_digit))
}

/// Whether a cell is a number of 12 to 22 digits as spreadsheets shorten it: `4.00638E+12`, or `4,00638E+12`.
#[inline]
pub(in crate::ingest) fn is_shortened(cell: &str) -> bool {
    let [b'1'..=b'9', fraction @ .., b'E', b'+', tens, ones] = cell.as_bytes() else { return false };
    let is_short = match fraction {
        [b'.' | b',', digits @ ..] => digits.len() <= 5 && digits.iter().all(u8::is_ascii_digit),
        other => other.is_empty(),
    };
    is_short && matches!((tens, ones), (b'1', b'1'..=b'9') | (b'2', b'0' | b'1'))
}

/// Finds the numbers of 16 and 17 digits that a `Float64` changes.
///
/// That takes long, and programs write millions of floats with so many digits, of which none changes. So the search ends after some such numbers.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::ingest) struct DigitCheck {
    pub(in crate::ingest) tries_left: u8,
}

impl DigitCheck {
    /// Whether a number in the spelling of JSON has other digits after it was stored.
    #[inline]
    pub(in crate::ingest) fn changes(&mut self, number: &str) -> bool {
        number.len() > f64::DIGITS as usize + 1 && self.tries_left > 0 && self.changes_long(number)
    }

    fn changes_long(&mut self, number: &str) -> bool {
        self.tries_left -= 1;
        let (Ok(float), written) = (number.parse::<f64>(), digits(number)) else { return false };
        // With 17 digits, C and its relatives write 0.1 as 0.10000000000000001.
        written.len() > f64::DIGITS as usize
            && written != digits(zmij::Buffer::new().format(float))
            && written != digits(&format!("{float:.16e}"))
    }
}

/// Returns the significant digits of a number.
fn digits(number: &str) -> String {
    number.split(['e', 'E']).next().unwrap_or(number).trim_matches(['-', '0', '.']).replace('.', "")
}
