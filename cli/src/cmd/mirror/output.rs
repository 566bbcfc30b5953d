//! Prints the results of `mirror`.

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::internal::mirror::MirrorReport;
use serde_json::{Value, json};

use crate::output::{bytes, counted, message, print, print_json, redacted};

/// Prints results as text or JSON. Below a `/*`, each line names its dataset.
pub(super) struct Output {
    pub(super) is_json: bool,
    pub(super) dataset: Option<String>,
}

impl Output {
    pub(super) fn of(&self, dataset: &Dataset) -> Self {
        Self { is_json: self.is_json, dataset: Some(dataset.name().to_owned()) }
    }

    pub(super) fn label(&self) -> String {
        self.dataset.as_ref().map_or_else(String::new, |name| format!("{name}: "))
    }

    pub(super) fn json(&self, mut object: Value) -> Result<()> {
        if let Some(name) = &self.dataset {
            object["dataset"] = json!(name);
        }
        print_json(&object)
    }

    pub(super) fn failed(&self, error: &anyhow::Error) -> Result<()> {
        message(format_args!("error: {}{error}", self.label()));
        if self.is_json { self.json(json!({ "error": redacted(&error.to_string()) })) } else { Ok(()) }
    }

    pub(super) fn copied(&self, name: &str, report: &MirrorReport, prefix: &str) -> Result<()> {
        let (entry, newest) = (report.entry.sequence, report.entry.latest_version());
        if self.is_json {
            return self.json(json!({
                "dataset": name,
                "version": newest.0,
                "changed": report.is_changed,
                "replaced": report.is_replaced,
                "entry": entry.0,
                "newest": newest.0,
                "generation": report.generation,
                "objects": report.objects,
                "bytes": report.bytes,
                "deleted": report.deleted,
            }));
        }
        let mut text = format!("{prefix}{}the mirror is at entry {entry}, version {newest}; ", self.label());
        text += &match report.objects {
            0 => "no version to copy".to_owned(),
            objects => format!("{} copied, {}", counted(objects, "object", "objects"), bytes(report.bytes)),
        };
        if report.deleted > 0 {
            text += &format!("; {} deleted", counted(report.deleted, "object", "objects"));
        }
        if report.is_replaced {
            text += "; the log was replaced";
        }
        if !report.is_complete {
            text += "; a snapshot is still being copied";
        }
        print(format!("{text}\n").as_bytes())
    }
}
