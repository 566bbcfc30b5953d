//! `salvage` exports the keys of data folders without their cluster.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use hollowcast_kv_client::{Content, Entry, GroupId, Namespace, SLOTS};
use hollowcast_kv_datasets::Mapping;
use hollowcast_kv_node::Salvage;
use hollowcast_runtime::output::{counted, json_line, message};
use serde::Serialize;
use serde_json::json;
use tempfile::TempDir;

use crate::arguments::Common;
use crate::exit::Usage;
use crate::notation::Notation;

/// Export the keys in the data folders of stopped nodes, for `load`
///
/// Disaster recovery: this needs no quorum and no network, passes over damage, and does not change the folders. Pass
/// all remaining folders at once: each shard is taken from its newest replica. Loading several exports would bring
/// deleted keys back.
///
/// It writes a file for each namespace, prints the commands that load them, and names the shards that are missing. The
/// folders may be behind their cluster. The disk of --out needs room for the files and for a copy of all folders.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast-kv salvage /var/lib/hollowcast-kv --out salvaged
  hollowcast-kv salvage /mnt/node1 /mnt/node4 --out salvaged")]
pub(crate) struct SalvageFolders {
    /// The data folders, in any order
    #[arg(value_name = "DIR", required = true)]
    data: Vec<PathBuf>,
    /// A new folder for the files
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

#[derive(Default, Serialize)]
struct Outcome {
    /// By namespace.
    keys: BTreeMap<String, u64>,
    position: String,
    /// The data folder of each shard.
    sources: BTreeMap<GroupId, String>,
    /// By shard.
    missing_slots: BTreeMap<GroupId, usize>,
    warnings: Vec<String>,
    commands: Vec<String>,
}

/// The file with the keys of one namespace.
struct NamespaceFile {
    namespace: Namespace,
    mapping: Mapping,
    lines: BufWriter<File>,
    keys: u64,
}

impl SalvageFolders {
    pub(super) async fn run(self, common: &Common) -> Result<u8> {
        let Self { data, out } = self;
        if out.exists() {
            bail!(Usage(format!("{} exists; pass a new folder as --out", out.display())));
        }
        let parent = std::path::absolute(&out)?.with_file_name("");
        let unwritable = || format!("cannot write to {}; choose another --out", parent.display());
        let real_parent = parent.canonicalize().with_context(unwritable)?;
        if data.iter().any(|folder| folder.canonicalize().is_ok_and(|folder| real_parent.starts_with(folder)))
        {
            bail!(Usage(format!("{} is inside a data folder; choose another --out", out.display())));
        }
        let work = TempDir::with_prefix_in("salvage-", &parent).with_context(unwritable)?;
        let (scratch, files) = (work.path().to_owned(), work.path().join("files"));
        fs::create_dir(&files)?;
        // Both get all values of the data folders.
        for folder in [&scratch, &files] {
            fs::set_permissions(folder, fs::Permissions::from_mode(0o700))?;
        }
        let exporting = tokio::task::spawn_blocking({
            let files = files.clone();
            move || export(&Salvage::open(&data, &scratch)?, &files).context("cannot write the export")
        });
        let outcome = exporting.await??;
        fs::rename(files, &out).with_context(|| format!("cannot create {}", out.display()))?;
        for folder in [&out, &parent] {
            File::open(folder)?.sync_all()?;
        }
        outcome.warnings.iter().for_each(|warning| message(format_args!("warning: {warning}")));
        let sources: Vec<_> =
            outcome.sources.iter().map(|(shard, folder)| format!("shard {shard} is from {folder}")).collect();
        let text = format!(
            "{}\nwrote {} at position {} to {}; to load them into an empty cluster, run in that folder:\n  {}",
            sources.join("\n"),
            counted(outcome.keys.values().sum::<u64>(), "key", "keys"),
            outcome.position,
            out.display(),
            outcome.commands.join("\n  ")
        );
        common.report(text, outcome)
    }
}

fn export(salvage: &Salvage, folder: &Path) -> Result<Outcome> {
    let mut outcome = Outcome {
        position: salvage.position().to_string(),
        sources: salvage
            .sources()
            .into_iter()
            .map(|(shard, data)| (shard, data.display().to_string()))
            .collect(),
        missing_slots: salvage.missing_slots(),
        warnings: salvage.warnings.clone(),
        ..Outcome::default()
    };
    let mut files = BTreeMap::new();
    for (name, namespace) in &salvage.topology.namespaces {
        files.insert(name.clone(), NamespaceFile::create(folder, namespace.clone())?);
    }
    for slot in 0..SLOTS {
        for entry in salvage.entries(slot) {
            let entry = match entry {
                Ok(entry) => entry,
                Err(error) => {
                    outcome.warnings.push(format!("keys of slot {slot} are missing: {error}"));
                    break;
                }
            };
            let name = &entry.namespace;
            if !files.contains_key(name) {
                outcome
                    .warnings
                    .push(format!("no folder describes namespace {name}; it is written as bytes"));
                let unknown =
                    Namespace { name: name.clone(), content: Content::Bytes.into(), ..Namespace::default() };
                files.insert(name.clone(), NamespaceFile::create(folder, unknown)?);
            }
            files.get_mut(name).expect("the file was created").write(&entry, &mut outcome.warnings)?;
        }
    }
    for (name, file) in files {
        outcome.commands.extend(file.commands());
        outcome.keys.insert(name, file.keys);
        file.lines.into_inner()?.sync_all()?;
    }
    outcome.warnings.push(
        "the export may be behind the cluster, and may have writes that were never acknowledged".to_owned(),
    );
    Ok(outcome)
}

impl NamespaceFile {
    fn create(folder: &Path, namespace: Namespace) -> Result<Self> {
        let (name, mapping) = (&namespace.name, Mapping::new(&namespace)?);
        ensure!(!name.contains('/'), "expected the name of a namespace, found {name:?}");
        if namespace.content() == Content::Records {
            let mut schema = File::create_new(folder.join(format!("{name}.capnp")))?;
            schema.write_all(mapping.schema().to_text().as_bytes())?;
            schema.sync_all()?;
        }
        let lines = BufWriter::new(File::create_new(folder.join(format!("{name}.jsonl")))?);
        Ok(Self { namespace, mapping, lines, keys: 0 })
    }

    fn write(&mut self, Entry { key, value, .. }: &Entry, warnings: &mut Vec<String>) -> Result<()> {
        let notation = Notation(self.namespace.content());
        let line = if notation.0 == Content::Records {
            match self.mapping.whole_record(key, value) {
                Ok(record) => [&record[..], b"\n"].concat(),
                Err(error) => {
                    let (name, line) = (&self.namespace.name, self.keys + 1);
                    warnings.push(format!("correct line {line} of {name}.jsonl before you load it: {error}"));
                    format!("{}\n", notation.text(value).replace(['\r', '\n'], " ")).into_bytes()
                }
            }
        } else {
            json_line(&json!({ "key": notation.text(key), "value": notation.text(value) }))?
        };
        self.keys += 1;
        Ok(self.lines.write_all(&line)?)
    }

    /// The commands that bring the namespace back.
    fn commands(&self) -> Vec<String> {
        let name = &self.namespace.name;
        let options = match self.namespace.content() {
            Content::Text => String::new(),
            Content::Bytes => " --bytes".to_owned(),
            Content::Records => format!(" --schema {name}.capnp --type {}", self.namespace.record_type),
        };
        let mut commands = vec![format!("hollowcast-kv namespace create {name}{options}")];
        if self.keys > 0 {
            commands.push(format!("hollowcast-kv load {name}.jsonl -n {name}"));
        }
        commands
    }
}
