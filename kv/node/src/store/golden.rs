//! Holds disk and wire to the files in `golden/`, because the next release has to read this one's data and run beside it.
//!
//! `UPDATE_GOLDEN=1` adds new lines to the files. A line that changes or goes needs a new `FORMAT`, unless it is
//! a field on the wire that the last release does not read.

use std::collections::BTreeSet;

use futures::stream;
use hollowcast_kv_client::proto::SlotMove;
use hollowcast_kv_client::{Batch, Change, Operation, Token};
use openraft::storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use protox::prost_reflect::{FieldDescriptor, MessageDescriptor, MethodDescriptor};
use tempfile::TempDir;

use super::*;
use crate::proto::command::Action;
use crate::proto::log_entry::Payload;
use crate::proto::move_step::Kind;
use crate::proto::{EntryId, LogEntry, Members, MoveStep, Ownership, Vote, Voters};
use crate::raft::{Commands, Entry};

const REPLICA: Recipient = Recipient { cluster: 7, group: 2, replica: 3 };

fn assert_golden(name: &str, found: BTreeSet<String>) {
    let path = format!("golden/{name}-{FORMAT}.txt");
    let golden = fs::read_to_string(&path).unwrap_or_default().lines().map(str::to_owned).collect();
    let (lost, new): (BTreeSet<_>, _) = (&golden - &found, &found - &golden);
    assert!(lost.is_empty(), "earlier releases rely on these lines of {path}: {lost:#?}, found {new:#?}");
    match std::env::var_os("UPDATE_GOLDEN") {
        Some(_) => fs::write(path, found.into_iter().map(|line| line + "\n").collect::<String>()).unwrap(),
        None => assert!(new.is_empty(), "{path} lacks {new:#?}; run this test with UPDATE_GOLDEN=1"),
    }
}

#[test]
fn fields_and_methods_keep_their_numbers_and_types() {
    let mut compiler = protox::Compiler::new(["proto", "../client/proto"]).unwrap();
    let pool = compiler.open_file("peer.proto").unwrap().descriptor_pool();
    let mut lines = BTreeSet::new();
    pool.all_messages().for_each(|message| lines.extend(message.fields().map(field_line)));
    pool.services().for_each(|service| lines.extend(service.methods().map(method_line)));
    for each in pool.all_enums() {
        lines.extend(
            each.values().map(|value| format!("{} {} {}", each.full_name(), value.number(), value.name())),
        );
    }
    assert_golden("protobuf", lines);
}

fn field_line(field: FieldDescriptor) -> String {
    let label = match field.containing_oneof() {
        Some(choice) => format!("oneof {} ", choice.name()),
        None if field.is_list() || field.is_map() => "repeated ".to_owned(),
        None => String::new(),
    };
    format!(
        "{} {} {}: {label}{:?}",
        field.parent_message().full_name(),
        field.number(),
        field.name(),
        field.kind()
    )
}

fn method_line(method: MethodDescriptor) -> String {
    let side = |is_stream, message: MessageDescriptor| {
        format!("{}{}", if is_stream { "stream " } else { "" }, message.full_name())
    };
    let request = side(method.is_client_streaming(), method.input());
    format!("{}({request}): {}", method.full_name(), side(method.is_server_streaming(), method.output()))
}

/// A snapshot has the same keys and values as a state machine.
#[tokio::test]
async fn the_same_entries_lead_to_the_same_keys_and_values() {
    let folder = TempDir::new().unwrap();
    let store = Store::open(folder.path(), 1 << 20, &Tuning::default()).unwrap();
    store.save(Identity { disk: 0x1122, node: 3, topology: Some(topology()) }).unwrap();
    let (mut log, mut machine) = store.open_replica(REPLICA, 1000).unwrap();
    log.save_vote(&Vote { term: 5, replica: 4, is_committed: true }.into()).await.unwrap();
    log.blocking_append(entries()).await.unwrap();
    log.purge(entries()[0].log_id).await.unwrap();
    machine.apply(stream::iter(entries().into_iter().map(|entry| Ok((entry, None))))).await.unwrap();

    let names = folder.path().read_dir().unwrap().map(|file| file.unwrap().file_name());
    let mut lines: BTreeSet<_> = names.map(|name| format!("file {}", name.display())).collect();
    lines.extend(pair_lines("log", &store.logs.own));
    lines.extend(pair_lines("records", &machine.state().await.keyspace));
    assert_golden("disk", lines);
}

/// Leaves out the random end of the keyspace's name, and the number of syncs.
fn pair_lines(database: &str, keyspace: &fjall::Keyspace) -> Vec<String> {
    let name: &str = keyspace.name();
    let name = name.rsplit_once('-').map_or(name, |(replica, _)| replica);
    let line = |pair: fjall::Guard| {
        let (key, value) = pair.into_inner().unwrap();
        let value = if key == keys::SYNCS {
            format!("{} bytes", value.len())
        } else {
            value.escape_ascii().to_string()
        };
        format!("{database}/{name} {} = {value}", key.escape_ascii())
    };
    keyspace.iter().map(line).collect()
}

fn topology() -> Topology {
    Topology { cluster: REPLICA.cluster, version: 2, slots: vec![1, 2], ..Topology::default() }
}

/// Entries of each kind. The keys have the slots 317, 3004 and 228.
fn entries() -> Vec<Entry> {
    let write = |operations| Action::Write(Batch { operations, keep_existing: false });
    let slot_move = SlotMove { id: 6, slots: vec![228], source: 1, target: 2, fence: Some(20) };
    let revision = Some(Token { cluster: REPLICA.cluster, shard: 1, index: 19 });
    let copy = Change { namespace: "prices".into(), key: "{open".into(), value: Some("12".into()), revision };
    let actions = [
        Action::Found(Ownership { slots: vec![317, 3004], ..Ownership::default() }),
        write(vec![Operation::set("default", "checkout", "on"), Operation::set("a", "{user7}name", "")]),
        write(vec![Operation::delete("a", "{user7}name")]),
        Action::Step(MoveStep { number: 1, changes: vec![copy], ..MoveStep::new(Kind::Import, &slot_move) }),
        Action::Step(MoveStep::new(Kind::Commit, &slot_move)),
        Action::Topology(topology()),
    ];
    let members = Members { voters: vec![Voters { replicas: vec![3, 4] }], learners: vec![8] };
    let commands = actions.map(|action| Some(Payload::Commands(Commands::from(action).0)));
    let payloads = [None, None, Some(Payload::Members(members))].into_iter().chain(commands);
    let entry =
        |(index, payload)| LogEntry { id: Some(EntryId { term: 5, leader: 4, index }), payload }.into();
    (0..).zip(payloads).map(entry).collect()
}

#[test]
fn a_newer_format_is_refused_and_left_alone() {
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("format");
    fs::write(&file, "2\n").unwrap();
    let error = format!("{:#}", Store::open(folder.path(), 1 << 20, &Tuning::default()).err().unwrap());
    assert!(
        error.contains("it has format 2") && error.contains("format 1; start the newer release"),
        "{error}"
    );
    assert_eq!(fs::read_to_string(file).unwrap(), "2\n");
    assert_eq!(folder.path().read_dir().unwrap().count(), 1);
}
