//! Parses the files of AWS profiles in the dialect of boto3 and the AWS CLI.
//!
//! The parser of `aws-config` rejects a whole file for an indented key, and skips profiles with quotes or spaces in their names.

use std::collections::HashMap;

/// Values by their keys, in lower case. A nested key is stored as `s3.endpoint_url`.
pub(super) type Section = HashMap<String, String>;

/// Returns the sections with their headers in the order of the file, or the number of an invalid line.
pub(super) fn parse(text: &str) -> Result<Vec<(String, Section)>, usize> {
    let mut sections: Vec<(String, Section)> = Vec::new();
    // Lines that are indented further than the last key belong to it.
    let mut last_key: Option<(usize, String)> = None;
    for (line, number) in text.trim_start_matches('\u{feff}').lines().zip(1_usize..) {
        let (indent, line) = (line.len() - line.trim_start().len(), line.trim());
        if line.is_empty() || line.starts_with(['#', ';']) {
            continue;
        }
        last_key = last_key.filter(|(outer, _)| indent > *outer);
        if let Some(rest) = line.strip_prefix('[') {
            let header = rest.split_once(']').ok_or(number)?.0.trim();
            let earlier = sections.iter().rfind(|(known, _)| known == header).cloned();
            sections.push(earlier.unwrap_or_else(|| (header.to_owned(), Section::new())));
            last_key = None;
            continue;
        }
        let (_, section) = sections.last_mut().ok_or(number)?;
        if let Some((_, outer)) = &last_key {
            match section.get_mut(outer).filter(|value| !value.is_empty()) {
                Some(value) => value.extend([" ", line]),
                None => section.extend(pair(line).map(|(key, value)| (format!("{outer}.{key}"), value))),
            }
        } else {
            let (key, value) = pair(line).ok_or(number)?;
            last_key = Some((indent, key.clone()));
            section.insert(key, value);
        }
    }
    Ok(sections)
}

/// Gives a header of the file `config` the form `KIND NAME`, without quotes.
pub(super) fn config_header(header: &str) -> String {
    match header.split_once(char::is_whitespace) {
        Some((kind, name)) => format!("{kind} {}", name.trim().trim_matches(['"', '\''])),
        None if header == "default" => "profile default".to_owned(),
        None => header.to_owned(),
    }
}

fn pair(line: &str) -> Option<(String, String)> {
    let (key, value) = line.split_once(['=', ':'])?;
    let key = key.trim().to_ascii_lowercase();
    // Other SDKs allow a comment after a value. In a command, the shell decides what is one.
    let comment = [" #", " ;", "\t#", "\t;"].iter().filter_map(|mark| value.find(mark)).min();
    let end = comment.filter(|_| key != "credential_process").unwrap_or(value.len());
    Some((key, value[..end].trim().to_owned()))
}
