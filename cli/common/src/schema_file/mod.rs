//! Reads schema files: Cap'n Proto text, or the output of `capnp compile -o-`.
//!
//! The format is detected from the content. Text is compiled by `capnp` if that is on the `PATH`, and otherwise by the built-in compiler.
//! Both find `/hollowcast.capnp` in a temporary folder.

#[cfg(feature = "schema-compiler")]
mod built_in;

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use hollowcast::error::{Classify, ErrorKind};
use hollowcast::schema::{ANNOTATIONS_FILE, Schema, SchemaError, limits};

/// An error in a schema file.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SchemaFileError {
    /// The file cannot be read, or the input of the compiler cannot be written.
    #[error("{file}: cannot be read as a schema: {source}")]
    Unreadable {
        /// The file.
        file: String,
        /// The cause.
        source: io::Error,
    },
    /// The file is too long for a schema.
    #[error("{file}: longer than {limit} bytes; is it a schema?")]
    TooLong {
        /// The file.
        file: String,
        /// The limit.
        limit: usize,
    },
    /// The compiler is not installed, and the program was built without the feature `schema-compiler`.
    #[error(
        "{file}: `capnp` compiles schemas, and is not on the PATH: install Cap'n Proto (apt install capnproto, \
         brew install capnp), or pass the output of `capnp compile -o- {}` from another machine",
        hollowcast::internal::advice::quoted(.file)
    )]
    NoCompiler {
        /// The file.
        file: String,
    },
    /// The compiler cannot be started.
    #[error("{file}: `capnp compile` cannot be run: {source}")]
    CompilerFailed {
        /// The file.
        file: String,
        /// The cause.
        source: io::Error,
    },
    /// The compiler reported errors.
    #[error("{file} does not compile ({status}):\n{messages}")]
    Refused {
        /// The file.
        file: String,
        /// Exit status of the compiler.
        status: String,
        /// Output of the compiler.
        messages: String,
    },
    /// No struct has a `$key`.
    #[error(
        "{file}: no struct is a record type: add `using Hollowcast = import \"/hollowcast.capnp\";` and give each record type a key, as in \
         `struct Movie $Hollowcast.key([\"id\"]) {{ … }}`, or `key([])` for records without a key"
    )]
    NoRecordType {
        /// The file.
        file: String,
    },
    /// The schema is not supported.
    #[error("{file}: {source}")]
    Unfit {
        /// The file.
        file: String,
        /// The reason.
        source: SchemaError,
    },
}

impl Classify for SchemaFileError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}

/// Reads the schema in a file, or on standard input for `-`. Its record types are the structs with a `$key`.
pub fn read_schema(path: &Path) -> Result<Schema, SchemaFileError> {
    let file = SchemaFile::open(path)?;
    let text;
    let compiled = if file.is_compiled() {
        &file.content
    } else {
        text = file.compile()?;
        &text
    };
    Schema::from_code_generator_request(compiled, &[]).map_err(|source| match source {
        SchemaError::NoRecordType => SchemaFileError::NoRecordType { file: file.name },
        source => SchemaFileError::Unfit { file: file.name, source },
    })
}

struct SchemaFile {
    /// Name in messages.
    name: String,
    /// Path for the compiler; `None` for a stream, which can be read only once.
    path: Option<PathBuf>,
    content: Vec<u8>,
}

impl SchemaFile {
    fn open(path: &Path) -> Result<Self, SchemaFileError> {
        let is_standard_input = path == Path::new("-");
        let name = if is_standard_input { "standard input".to_owned() } else { path.display().to_string() };
        let limit = limits::COMPILED_BYTES;
        let read = || {
            let mut content = Vec::new();
            if is_standard_input {
                io::stdin().lock().take(limit as u64 + 1).read_to_end(&mut content)?;
                return Ok((content, None));
            }
            let file = File::open(path)?;
            let is_stream = !file.metadata()?.is_file();
            file.take(limit as u64 + 1).read_to_end(&mut content)?;
            Ok((content, (!is_stream).then(|| path.to_owned())))
        };
        match read() {
            Ok((content, _)) if content.len() > limit => Err(SchemaFileError::TooLong { file: name, limit }),
            Ok((content, path)) => Ok(Self { name, path, content }),
            Err(source) => Err(SchemaFileError::Unreadable { file: name, source }),
        }
    }

    /// Detects a compiled schema. Its header contains zero bytes, and text does not.
    fn is_compiled(&self) -> bool {
        self.content.contains(&0)
    }

    /// Returns the output of `capnp compile -o-`.
    fn compile(&self) -> Result<Vec<u8>, SchemaFileError> {
        let unreadable = |error: std::io::Error| {
            let advice = format!("{error}; the compiler needs room in /tmp or TMPDIR");
            SchemaFileError::Unreadable {
                file: self.name.clone(),
                source: std::io::Error::new(error.kind(), advice),
            }
        };
        let folder = tempfile::tempdir().map_err(unreadable)?;
        let imports = folder.path().join("imports");
        fs::create_dir(&imports).map_err(unreadable)?;
        fs::write(imports.join("hollowcast.capnp"), ANNOTATIONS_FILE).map_err(unreadable)?;
        let text = match &self.path {
            Some(path) => path.clone(),
            None => {
                let copy = folder.path().join("schema.capnp");
                fs::write(&copy, &self.content).map_err(unreadable)?;
                copy
            }
        };
        match self.run(&imports, &text) {
            #[cfg(feature = "schema-compiler")]
            Err(SchemaFileError::NoCompiler { file }) => built_in::compile(file, &imports, &text),
            result => result,
        }
    }

    fn run(&self, imports: &Path, text: &Path) -> Result<Vec<u8>, SchemaFileError> {
        let mut import_path = OsString::from("-I");
        import_path.push(imports);
        // Without the dot, a name that begins with a dash would be an option.
        let text = Path::new(".").join(text);
        let mut command = Command::new("capnp");
        command.arg("compile").arg(import_path).arg("-o-").arg(text).stdin(Stdio::null());
        // The compiler warns if PWD differs from the working directory.
        command.env_remove("PWD");
        let output = command.output().map_err(|source| match source.kind() {
            io::ErrorKind::NotFound => SchemaFileError::NoCompiler { file: self.name.clone() },
            _ => SchemaFileError::CompilerFailed { file: self.name.clone(), source },
        })?;
        if output.status.success() {
            return Ok(output.stdout);
        }
        let messages = String::from_utf8_lossy(&output.stderr).trim_end().to_owned();
        Err(SchemaFileError::Refused { file: self.name.clone(), status: output.status.to_string(), messages })
    }
}
