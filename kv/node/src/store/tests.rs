//! The suite of openraft, and steps of moves that arrive late or twice.

use futures::{TryStreamExt, stream};
use hollowcast_kv_client::proto::SlotMove;
use hollowcast_kv_client::{Batch, Change, ErrorKind, Operation, Selection, Token, slot_of};
use openraft::storage::RaftStateMachine;
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::{EntryPayload, StorageError};
use tempfile::TempDir;

use super::*;
use crate::proto::command::Action;
use crate::proto::move_step::Kind;
use crate::proto::{EntryId, MoveStep, Ownership};
use crate::raft::{Entry, Types};

const CLUSTER: u32 = 7;

/// A data folder that gives each test of the suite a new replica.
struct Folder {
    store: Store,
    _files: TempDir,
}

impl Folder {
    fn new() -> Self {
        let files = TempDir::new().unwrap();
        Self { store: Store::open(files.path(), 1 << 20, &Tuning::default()).unwrap(), _files: files }
    }

    fn replica(&self, group: GroupId) -> (Log, Machine) {
        self.store
            .open_replica(Recipient { cluster: CLUSTER, group, replica: random().unwrap() }, 1000)
            .unwrap()
    }

    /// Shard 1 has the slot of the key `k`, shard 2 has none.
    async fn shard(&self, group: GroupId) -> Machine {
        let slots = if group == 1 { vec![slot_of("n", b"k")] } else { vec![] };
        let machine = self.replica(group).1;
        apply(&machine, [Action::Found(Ownership { slots, ..Ownership::default() })]).await;
        machine
    }
}

impl StoreBuilder<Types, Log, Machine> for Folder {
    async fn build(&self) -> Result<((), Log, Machine), StorageError<Types>> {
        let (log, machine) = self.replica(1);
        Ok(((), log, machine))
    }
}

async fn apply(machine: &Machine, actions: impl IntoIterator<Item = Action>) {
    let entry = |action: Action| Entry {
        log_id: EntryId::default().into(),
        payload: EntryPayload::Normal(action.into()),
    };
    let entries: Vec<_> = actions.into_iter().map(|action| Ok((entry(action), None))).collect();
    machine.clone().apply(stream::iter(entries)).await.unwrap();
}

fn set(value: &str) -> Action {
    Action::Write(Batch { operations: vec![Operation::set("n", "k", value)], keep_existing: false })
}

fn move_step(kind: Kind, id: u64) -> MoveStep {
    MoveStep::new(
        kind,
        &SlotMove { id, slots: vec![slot_of("n", b"k")], source: 1, target: 2, fence: Some(9) },
    )
}

fn step(kind: Kind, id: u64) -> Action {
    Action::Step(move_step(kind, id))
}

fn import(id: u64, number: u64, value: &'static str) -> Action {
    let change = Change { namespace: "n".into(), key: "k".into(), value: Some(value.into()), revision: None };
    Action::Step(MoveStep { number, changes: vec![change], ..move_step(Kind::Import, id) })
}

async fn value(machine: &Machine, need: Use) -> Result<Option<bytes::Bytes>, ErrorKind> {
    let entry = machine.state().await.get("n", b"k", need).map_err(|error| error.kind())?;
    Ok(entry.map(|entry| entry.value))
}

#[tokio::test]
async fn log_and_state_machine_pass_the_suite_of_openraft() {
    Box::pin(Suite::test_all(Folder::new())).await.unwrap();
}

#[tokio::test]
async fn a_fence_stops_writes_until_it_is_cancelled_and_cannot_return() {
    let folder = Folder::new();
    let source = folder.shard(1).await;
    apply(&source, [set("before"), step(Kind::Fence, 5), step(Kind::Cancel, 4), set("fenced")]).await;
    assert_eq!(value(&source, Use::Exclusive).await, Err(ErrorKind::Moved));
    assert_eq!(value(&source, Use::Stale).await, Ok(Some("before".into())));
    apply(&source, [step(Kind::Cancel, 5), step(Kind::Fence, 5), set("after")]).await;
    assert_eq!(value(&source, Use::Exclusive).await, Ok(Some("after".into())));
    apply(&source, [set("last"), step(Kind::Fence, 6), step(Kind::Commit, 6)]).await;
    assert_eq!(value(&source, Use::Stale).await, Err(ErrorKind::Moved));
    assert_eq!((source.progress().keys, source.progress().bytes), (0, 0));
}

#[tokio::test]
async fn late_and_repeated_steps_do_not_change_the_target() {
    let folder = Folder::new();
    let target = folder.shard(2).await;
    apply(&target, [import(5, 1, "old"), import(5, 2, "new"), import(5, 1, "old"), import(4, 3, "older")])
        .await;
    apply(
        &target,
        [step(Kind::Commit, 5), step(Kind::Commit, 5), import(5, 3, "late"), step(Kind::Cancel, 5)],
    )
    .await;
    assert_eq!(value(&target, Use::Exclusive).await, Ok(Some("new".into())));
    let history = target.view().await.changes(0, &Selection::default()).unwrap();
    assert_eq!((history.newest, history.changes), (1, vec![]));
    assert_eq!(history.follows, Some(Token { cluster: CLUSTER, shard: 1, index: 9 }));
}

#[tokio::test]
async fn the_copies_of_an_abandoned_move_do_not_survive_into_the_next() {
    let folder = Folder::new();
    let target = folder.shard(2).await;
    apply(&target, [import(5, 1, "deleted at the source since"), step(Kind::Commit, 8)]).await;
    assert_eq!(value(&target, Use::Exclusive).await, Ok(None));
}

#[tokio::test]
async fn the_history_forgets_its_oldest_changes_and_a_view_keeps_its_moment() {
    let folder = Folder::new();
    let shard = folder.shard(1).await;
    apply(&shard, [set("first")]).await;
    let early = shard.view().await;
    apply(&shard, (2..=100).map(|number| set(&number.to_string()))).await;
    let (late, all) = (shard.view().await, Selection::default());
    assert_eq!(late.changes(0, &all).unwrap_err().kind(), ErrorKind::HistoryGone);
    assert_eq!(
        late.changes(98, &all).unwrap().changes.iter().map(Change::value).collect::<Vec<_>>(),
        [&b"99"[..], b"100"]
    );
    assert_eq!(
        early.freeze().scan(vec![slot_of("n", b"k")], all).try_concat().await.unwrap()[0].value,
        "first"
    );
}

async fn load_hash_table(machine: &Machine, budget: &Arc<MemoryBudget>) {
    let (machine, budget) = (machine.clone(), Arc::clone(budget));
    blocking(move || machine.load_hash_table(&budget)).await.unwrap();
}

#[tokio::test]
async fn the_hash_table_follows_writes_and_answers_without_the_engine() {
    let folder = Folder::new();
    let shard = folder.shard(1).await;
    load_hash_table(&shard, &MemoryBudget::new(1000)).await;
    apply(&shard, [set("written")]).await;
    shard.keyspace().remove(keys::record("n", b"k")).unwrap();
    assert_eq!(value(&shard, Use::Stale).await, Ok(Some("written".into())));
    let deletion = Batch { operations: vec![Operation::delete("n", "k")], keep_existing: false };
    apply(&shard, [Action::Write(deletion)]).await;
    assert_eq!(value(&shard, Use::Stale).await, Ok(None));
}

#[tokio::test]
async fn a_shard_reads_from_the_disk_while_it_exceeds_the_budget() {
    let (folder, budget) = (Folder::new(), MemoryBudget::new(1000));
    let shard = folder.shard(1).await;
    for (length, used_bytes) in [(10, 171), (1000, 0), (20, 181)] {
        let text = "v".repeat(length);
        apply(&shard, [set(&text)]).await;
        load_hash_table(&shard, &budget).await;
        assert_eq!((shard.has_hash_table(), budget.used_bytes()), (used_bytes > 0, used_bytes));
        assert_eq!(value(&shard, Use::Stale).await, Ok(Some(text.into())));
    }
}

#[tokio::test]
async fn a_scan_keeps_its_moment_through_compactions_and_retains_only_its_own_table() {
    let folder = Folder::new();
    let shard = folder.shard(1).await;
    let mut frozen = None;
    for text in ["first", "second", "third", "fourth"] {
        apply(&shard, [set(text)]).await;
        let machine = shard.clone();
        blocking(move || machine.compact()).await.unwrap();
        let scan = frozen.get_or_insert(shard.view().await.freeze());
        assert_eq!(scan.retained_bytes(Some(&shard)) == 0, text == "first");
    }
    // The table of the scan, the current one, and perhaps one that a compaction in the background still has.
    assert!(shard.keyspace().path().join("tables").read_dir().unwrap().count() <= 3);
    let entries = frozen.unwrap().scan(vec![slot_of("n", b"k")], Selection::default()).try_concat().await;
    assert_eq!(entries.unwrap()[0].value, "first");
}

#[tokio::test]
async fn collected_writes_are_answered_after_a_shared_sync() {
    let folder = TempDir::new().unwrap();
    let database = Arc::new(Database::open(folder.path(), Role::Log, 1 << 20).unwrap());
    let tuning = Tuning { sync_delay: std::time::Duration::from_millis(200), ..Tuning::default() };
    let writer = &LogWriter::start(database, tuning).unwrap();
    let witness = &folder.path().join("log.syncs");
    let write = |number: u8| async move {
        tokio::time::sleep(std::time::Duration::from_millis(number.into())).await;
        writer.write(vec![(vec![number], Some(vec![]))]).await.unwrap();
        u64::from_be_bytes(fs::read(witness).unwrap().try_into().unwrap())
    };
    let syncs = futures::future::join_all((0..40).map(write)).await;
    assert!(syncs.iter().all(|count| (1..=2).contains(count)), "{syncs:?}");
}

#[test]
fn a_data_folder_is_private_unless_all_users_share_it() {
    let parent = TempDir::new().unwrap();
    for (name, before, after) in
        [("new", None, 0o700), ("prepared", Some(0o755), 0o700), ("tmp", Some(0o1777), 0o1777)]
    {
        let folder = parent.path().join(name);
        if let Some(mode) = before {
            fs::create_dir(&folder).unwrap();
            fs::set_permissions(&folder, fs::Permissions::from_mode(mode)).unwrap();
        }
        Store::open(&folder, 1 << 20, &Tuning::default()).unwrap();
        assert_eq!(folder.metadata().unwrap().permissions().mode() & 0o7777, after, "{name}");
    }
}
