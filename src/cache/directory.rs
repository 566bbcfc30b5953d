//! The state directory: finds, writes and seals sections.

use std::fs::{self, File, Metadata};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use tempfile::{NamedTempFile, PathPersistError};

use super::derived::MappedDerived;
use super::error::if_usable;
use super::eviction::{Amount, Budget};
use super::limit::{Charge, Limit};
use super::options::limit_of_process;
use super::residence::Mappings;
use super::seal::Seal;
use super::signed::SIGNED;
use super::space::{file_system_bytes, with_room};
use super::trim::TrimSchedule;
use super::writer::{PendingSeal, SectionWriter, UnsealedSection};
use super::{CacheError, SectionName, StateDirectoryOptions, eviction, open_files, temporary};
use crate::digest::Digest;
use crate::environment::Environment;
use crate::error::{Classify, ErrorKind};
use crate::segment::Segment;

/// The changes of a state may take this share of the file system.
const CHANGES_SHARE: u64 = 8;

/// The state directory of a host, shared by all its processes. Cheap to clone.
///
/// All methods block on the file system and must not be called from async tasks.
#[derive(Clone, Debug)]
pub struct StateDirectory(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    path: PathBuf,
    options: StateDirectoryOptions,
    environment: Environment,
    budget: Budget,
    trims: Arc<TrimSchedule>,
    limit: Option<Arc<Limit>>,
    /// The size of the file system, or the limit if that is less.
    file_system_bytes: Option<u64>,
    /// Whether sections are named by their digests.
    is_signed: bool,
    mappings: Mappings,
    derived: MappedDerived,
    first_damaged_file: OnceLock<PathBuf>,
    keeps_block_sums: AtomicBool,
}

impl StateDirectory {
    /// Returns the default path: `$XDG_CACHE_HOME/hollowcast`, or else `$HOME/.cache/hollowcast`.
    ///
    /// # Errors
    /// [`CacheError::NoDefaultPath`] if neither variable is an absolute path.
    pub fn default_path() -> Result<PathBuf, CacheError> {
        let absolute = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
        absolute("XDG_CACHE_HOME")
            .or_else(|| absolute("HOME").map(|home| home.join(".cache")))
            .map(|cache| cache.join("hollowcast"))
            .ok_or(CacheError::NoDefaultPath)
    }

    /// Opens the directory at `path`. Creates it if necessary, and removes temporary files of dead processes.
    ///
    /// Each mapped section is an open file. The first call therefore raises the soft limit of open files (`RLIMIT_NOFILE`) of this process.
    ///
    /// # Errors
    /// [`CacheError`] if this process cannot write to the directory, or cannot lock its files.
    pub fn open(
        path: impl Into<PathBuf>,
        options: StateDirectoryOptions,
        environment: Environment,
    ) -> Result<Self, CacheError> {
        Self::open_within(path.into(), options, environment, limit_of_process())
    }

    /// As [`StateDirectory::open`], with a hard `limit` in bytes.
    pub(super) fn open_within(
        path: PathBuf,
        options: StateDirectoryOptions,
        environment: Environment,
        limit: Option<u64>,
    ) -> Result<Self, CacheError> {
        let limit = limit.map(|bytes| Limit::of(&path, bytes, &environment));
        Self::new(path, options, environment, limit, false).opened()
    }

    /// Opens the directory for processes with keys, which lies within this one and has a budget of its own.
    pub(super) fn open_signed(&self) -> Result<Self, CacheError> {
        self.twin().opened()
    }

    /// Returns `signed/` for the directory around it, and the other way round. Both share the disk and the limit.
    pub(crate) fn twin(&self) -> Self {
        let Inner { options, environment, limit, is_signed, .. } = &*self.0;
        let path = if *is_signed { self.root().to_owned() } else { self.path().join(SIGNED) };
        Self::new(path, options.clone(), environment.clone(), limit.clone(), !is_signed)
    }

    pub(crate) fn is_signed(&self) -> bool {
        self.0.is_signed
    }

    /// Returns the name that a section has in this directory.
    pub(super) fn name_of(&self, bytes: &[u8]) -> SectionName {
        match self.is_signed() {
            true => SectionName { hash: Digest::of(bytes).name(), length: bytes.len() as u64 },
            false => SectionName::of(bytes),
        }
    }

    /// Gives each new file its block sums at once, so that a producer never has to hash it for a small delta.
    pub(crate) fn keep_block_sums(&self) {
        self.0.keeps_block_sums.store(true, Ordering::Relaxed);
    }

    fn new(
        path: PathBuf,
        options: StateDirectoryOptions,
        environment: Environment,
        limit: Option<Arc<Limit>>,
        is_signed: bool,
    ) -> Self {
        let file_system_bytes =
            file_system_bytes(&path).into_iter().chain(limit.as_deref().map(Limit::bytes)).min();
        let bytes = options.budget_on(file_system_bytes);
        let budget = Budget::new(Amount { bytes, sections: options.budget_sections });
        Self(Arc::new(Inner {
            trims: TrimSchedule::of(&path),
            path,
            options,
            environment,
            budget,
            limit,
            file_system_bytes,
            is_signed,
            mappings: Mappings::default(),
            derived: MappedDerived::default(),
            first_damaged_file: OnceLock::new(),
            keeps_block_sums: AtomicBool::new(false),
        }))
    }

    fn opened(self) -> Result<Self, CacheError> {
        open_files::raise_limit();
        self.ensure_exists()?;
        temporary::remove_stale(&self.temporary_folder())?;
        let file = self.create_temporary()?;
        temporary::test_locks(&file, self.path())?;
        self.set_access(file.as_file(), self.path(), self.options().file_mode)?;
        Ok(self)
    }

    /// Tells whether the changes of a state, which take `bytes`, must be merged. That needs space itself, so it cannot wait until the disk is full.
    pub(crate) fn is_crowded_by(&self, bytes: u64) -> bool {
        self.0.file_system_bytes.is_some_and(|size| bytes > size / CHANGES_SHARE)
    }

    /// Evicts what the budget demands, and tells whether the mapped sections alone exceed it.
    pub(crate) fn exceeds_budget(&self) -> bool {
        self.0.budget.is_exceeded(self)
    }

    /// Returns the path of the directory.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.0.path
    }

    /// Returns the size of all sections in bytes, with those of processes with keys.
    ///
    /// # Errors
    /// [`CacheError`] if this process cannot open another file.
    pub fn used_bytes(&self) -> Result<u64, CacheError> {
        Ok(eviction::sections(self)?.iter().map(|section| section.length).sum::<u64>() + self.signed_bytes())
    }

    /// Maps and hashes the sealed section `name`, and marks it as used. Returns `None` if it has to be fetched, or
    /// verified with [`StateDirectory::find_unsealed`].
    ///
    /// Removes the section if its bytes are damaged.
    ///
    /// # Errors
    /// [`CacheError`] if this process cannot open or map another file. An unreadable file counts as missing.
    pub fn find(&self, name: &SectionName) -> Result<Option<Segment>, CacheError> {
        let Some((file, metadata)) = self.open_section(*name)? else { return Ok(None) };
        if !self.is_sealed(*name)? {
            return Ok(None);
        }
        let Some(segment) = self.map(*name, file, &metadata)? else { return Ok(None) };
        self.mark_as_used(*name);
        Ok(Some(segment))
    }

    /// Maps the section `name` after verifying its content hash, without a valid seal. The caller verifies its structure and seals it, which is
    /// cheaper than to fetch it again.
    ///
    /// # Errors
    /// As [`StateDirectory::find`].
    pub fn find_unsealed(&self, name: &SectionName) -> Result<Option<UnsealedSection>, CacheError> {
        let Some((file, metadata)) = self.open_section(*name)? else { return Ok(None) };
        let segment = self.map(*name, file, &metadata)?;
        Ok(segment.map(|segment| self.unsealed(*name, segment)))
    }

    /// Starts a section of at most `expected_length` bytes. Evicts unused sections if there are too many.
    ///
    /// # Errors
    /// [`CacheError`] if the file cannot be created.
    pub fn create(&self, expected_length: u64) -> Result<SectionWriter, CacheError> {
        self.ensure_exists()?;
        self.0.trims.add(self, expected_length);
        self.0.budget.make_room(self, expected_length);
        let file = self.create_temporary()?;
        open_files::admit(file.as_file(), file.path())?;
        Ok(SectionWriter::to_file(self.clone(), file))
    }

    /// Maps the complete section in `file` and moves it to its final path. Its bytes are hashed unless their name is known.
    pub(super) fn add(
        &self,
        file: NamedTempFile,
        name: Option<SectionName>,
    ) -> Result<UnsealedSection, CacheError> {
        let (file, path) = file.into_parts();
        self.set_access(&file, &path, self.0.options.file_mode)?;
        let segment = Segment::mapped(file)?;
        let name = name.unwrap_or_else(|| self.name_of(segment.section_bytes()));
        debug_assert_eq!(name, self.name_of(segment.section_bytes()), "the caller has verified the bytes");
        if let Some(file) = segment.file().filter(|_| self.0.keeps_block_sums.load(Ordering::Relaxed)) {
            file.keep_block_sums();
        }
        self.note_mapped(name, &segment);
        let target = self.segment_path(name);
        if let Err(PathPersistError { path, .. }) = path.persist_noclobber(&target) {
            // Another process was first. Its file is used, so that the host has the section once, on disk and in memory.
            if let Some(existing) = self.find_unsealed(&name)? {
                return Ok(existing);
            }
            // That file was damaged or has been evicted, or the file system cannot create a file only if it is absent.
            if let Err(PathPersistError { error, .. }) = path.persist(&target) {
                // The mapping outlives the name of its file.
                tracing::warn!(path = %target.display(), %error, "cannot keep a section; the next start will fetch it");
                return Ok(UnsealedSection::new(segment, PendingSeal::none()));
            }
        }
        Ok(self.unsealed(name, segment))
    }

    fn unsealed(&self, name: SectionName, segment: Segment) -> UnsealedSection {
        UnsealedSection::new(segment, PendingSeal::of(self.clone(), name))
    }

    /// Opens and locks the file of a section.
    fn open_section(&self, name: SectionName) -> Result<Option<(File, Metadata)>, CacheError> {
        let path = self.segment_path(name);
        let opened = File::open(&path).and_then(|file| {
            let (is_locked, metadata) = (temporary::lock_shared(&file)?, file.metadata()?);
            Ok((is_locked && metadata.is_file()).then_some((file, metadata)))
        });
        Ok(if_usable("open", &path, opened)?.flatten())
    }

    /// Maps the file of a section, and verifies its content hash. A damaged file is removed.
    fn map(&self, name: SectionName, file: File, metadata: &Metadata) -> Result<Option<Segment>, CacheError> {
        open_files::admit(&file, &self.segment_path(name))?;
        match Segment::mapped(file) {
            Ok(segment) if segment.file().is_some_and(|file| self.has_hash(name, file)) => {
                self.note_mapped(name, &segment);
                Ok(Some(segment))
            }
            Err(error) if error.kind() != ErrorKind::Corrupt => Err(error.into()),
            _ => self.remove_damaged(name, metadata).map(|()| None),
        }
    }

    /// Notes a new mapping, whose bytes were hashed just now.
    fn note_mapped(&self, name: SectionName, segment: &Segment) {
        if let Some(file) = segment.file() {
            file.note_hashed(name.hash, self.0.environment.clock.monotonic());
        }
        self.0.mappings.add(name, segment);
    }

    /// Tells whether a process of the host has verified the content that `name` stands for.
    pub(crate) fn has_seal(&self, name: SectionName) -> bool {
        self.is_sealed(name).unwrap_or(false)
    }

    fn is_sealed(&self, name: SectionName) -> Result<bool, CacheError> {
        let path = self.seal_path(name);
        let text = if_usable("read", &path, fs::read(&path))?;
        Ok(text.and_then(|text| Seal::parse(std::str::from_utf8(&text).ok()?)) == Some(Seal::of(name)))
    }

    /// Seals the section `name`.
    pub(super) fn write_seal(&self, name: SectionName) -> Result<(), CacheError> {
        if !self.is_sealed(name)? {
            self.write_file(&self.seal_path(name), Seal::of(name).to_string().as_bytes())?;
            self.mark_as_used(name);
        }
        Ok(())
    }

    /// Sets the time of last use. Errors are ignored: only the owner of a file can do this, and eviction works without it.
    fn mark_as_used(&self, name: SectionName) {
        let now = self.0.environment.clock.now();
        let _ = File::open(self.seal_path(name)).and_then(|file| file.set_modified(now));
    }

    /// Writes a small file. Readers of `target` get the old content or the new one.
    pub(super) fn write_file(&self, target: &Path, content: &[u8]) -> Result<(), CacheError> {
        with_room(Some(self), || {
            // Without its lock, a process that opens the directory would take the file for that of a dead one.
            let (mut locked, path) = temporary::create(&self.temporary_folder())?.into_parts();
            let failed = |source| CacheError::io("write", target, source);
            #[cfg(test)]
            super::tests::small_disk::admit(target, content.len()).map_err(failed)?;
            let charge = Charge::to(self.limit());
            charge.add_small_file(content.len() as u64).map_err(failed)?;
            locked.write_all(content).map_err(failed)?;
            self.set_access(&locked, &path, self.0.options.file_mode)?;
            temporary::replace(path, target)
        })
    }

    fn create_temporary(&self) -> Result<NamedTempFile, CacheError> {
        with_room(Some(self), || temporary::create(&self.temporary_folder()))
    }

    pub(super) fn options(&self) -> &StateDirectoryOptions {
        &self.0.options
    }

    pub(super) fn mappings(&self) -> &Mappings {
        &self.0.mappings
    }

    pub(super) fn derived(&self) -> &MappedDerived {
        &self.0.derived
    }

    /// Returns the first file that was found to be damaged since the directory was opened.
    pub(super) fn first_damaged_file(&self) -> Option<&PathBuf> {
        self.0.first_damaged_file.get()
    }

    pub(super) fn note_damaged_file(&self, path: &Path) {
        self.0.first_damaged_file.get_or_init(|| path.to_owned());
    }

    pub(super) fn budget(&self) -> &Budget {
        &self.0.budget
    }

    pub(super) fn limit(&self) -> Option<&Arc<Limit>> {
        self.0.limit.as_ref()
    }

    pub(super) fn environment(&self) -> &Environment {
        &self.0.environment
    }

    pub(super) fn segments_folder(&self) -> PathBuf {
        self.path().join("segments")
    }

    /// Returns the folder for files that a process is writing.
    pub(crate) fn temporary_folder(&self) -> PathBuf {
        self.path().join("tmp")
    }

    pub(super) fn segment_path(&self, name: SectionName) -> PathBuf {
        self.segments_folder().join(name.segment_file())
    }

    pub(super) fn seal_path(&self, name: SectionName) -> PathBuf {
        self.segments_folder().join(name.seal_file())
    }
}
