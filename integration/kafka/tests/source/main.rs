//! Kafka as the source of `hollowcast produce`. `TRIALS=poison` runs only the trials whose names contain that word, or one of several with commas between them.

mod debezium;
mod deletions;
mod evolution;
mod hazards;
mod invalid;
mod losses;
mod moves;
mod protobuf;
mod reading;
mod registry;
mod renames;
mod restarts;
mod snapshots;
mod stored;
mod values;
mod vectors;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{EAGER, Service, Topic, eventually, start_broker};
use hollowcast_processes::built_program;
use rdkafka::Message;

/// The trials mostly wait.
const THREADS: usize = 8;
const KEY: &str = "[source]\nkey = ['id']";

/// What a trial begins with.
struct Site {
    broker: SocketAddr,
    program: PathBuf,
    name: String,
}

impl Site {
    /// Creates the topic of the trial, and prepares a service that publishes it as `Item`.
    fn open(&self, partitions: i32, settings: &[(&str, &str)]) -> Result<(Topic, Service)> {
        let topic = Topic::create(self.broker, &self.name, partitions, settings)?;
        let service = Service::new(&self.program, &[("Item", &topic)])?;
        Ok((topic, service))
    }
}

/// Writes tombstones of another key, which close the segments, until the broker has only `left` messages of `key`.
fn compact(topic: &Topic, key: &str, left: usize) -> Result<()> {
    eventually(Duration::from_secs(1), || {
        let mut count = 0;
        topic.remove("0")?;
        topic.read(|message| count += usize::from(message.key() == Some(key.as_bytes())))?;
        ensure!(count == left, "the key has {count} messages");
        Ok(())
    })
}

fn contains(text: &str, parts: &[&str]) -> Result<()> {
    parts.iter().try_for_each(|part| {
        ensure!(text.contains(part), "{part:?} is not in:\n{text}");
        Ok(())
    })
}

macro_rules! trials {
    ($($module:ident::$name:ident),* $(,)?) => {
        vec![$((stringify!($name), $module::$name as Trial)),*]
    };
}

type Trial = fn(&Site) -> Result<()>;

fn all_trials() -> Vec<(&'static str, Trial)> {
    trials![
        deletions::a_deletion_outlasts_its_tombstone_after_the_key_has_changed_its_bytes,
        deletions::a_deletion_outlasts_its_tombstone_after_the_key_has_changed_its_partition,
        deletions::a_skipped_message_is_not_taken_for_deleted,
        deletions::a_new_topic_with_the_same_times_is_not_taken_for_deleted,
        deletions::a_replay_ends_where_the_last_offsets_are_gone,
        moves::large_values_follow_their_rows_to_other_keys,
        moves::a_large_value_is_found_after_its_old_key_was_published_as_deleted,
        moves::large_values_are_found_in_the_former_partition_of_a_key,
        moves::an_outdated_message_does_not_supply_a_large_value,
        hazards::settings_that_lose_data_are_named,
        hazards::the_check_decodes_the_last_messages,
        losses::a_producer_that_was_away_finds_deletions_whose_tombstones_are_gone,
        debezium::unavailable_values_are_kept_until_compaction_removes_them,
        debezium::avro_gets_labels_and_outlasts_an_outage_of_the_registry,
        invalid::poison_holds_versions_back_until_its_key_is_mended,
        invalid::skipped_poison_keeps_the_old_record_also_in_a_replay,
        invalid::a_live_producer_obeys_stored_rules,
        invalid::a_field_is_widened_only_on_request,
        reading::the_first_version_waits_for_open_transactions,
        reading::changes_follow_the_replay_and_outlast_a_kill,
        reading::messages_behind_an_open_transaction_show_as_held_up,
        reading::added_partitions_are_read_and_times_order_their_keys,
        reading::the_check_describes_topics_and_names_mistakes,
        losses::an_offset_out_of_range_leads_to_a_replay,
        losses::a_recreated_topic_is_replayed,
        restarts::reading_goes_on_after_an_answer_without_brokers,
        losses::another_cluster_is_refused_until_the_version_may_be_replaced,
        debezium::json_with_schemas_gets_labels_and_a_truncation_stops_it,
        debezium::json_without_schemas_needs_columns,
        snapshots::a_snapshot_is_awaited_unless_its_topic_is_complete,
        snapshots::a_snapshot_is_awaited_in_a_topic_that_was_empty,
        snapshots::a_snapshot_is_not_awaited_if_its_last_row_is_gone_or_unmarked,
        values::branches_are_named_only_if_their_json_is_alike,
        values::recursive_types_and_whole_unions_keep_their_logical_types,
        values::names_may_break_the_rules_of_avro,
        values::infinite_times_of_all_releases_are_read,
        values::nulls_in_lists_and_repeated_members_pass,
        values::empty_values_appear_when_their_column_gets_a_field,
        values::binary_integers_are_keys,
        values::binary_integers_are_no_ids_of_schemas,
        values::json_is_read_behind_the_prefix_of_a_registry,
        values::a_late_schema_brings_back_the_skipped_messages,
        values::schemas_are_found_in_contexts_and_after_a_soft_deletion,
        evolution::old_avro_gets_the_defaults_and_aliases_of_the_newest_schema,
        values::a_reference_may_be_a_union_of_shared_types,
        stored::stored_schemas_and_trails_are_obeyed,
        stored::stored_numbers_of_protobuf_are_obeyed,
        stored::stored_counts_of_whole_unions_stay_until_they_are_replaced,
        evolution::unsuitable_defaults_are_ignored,
        evolution::unions_and_recursive_types_are_resolved_too,
        evolution::old_rows_of_kafka_connect_get_defaults_but_keep_their_nulls,
        evolution::a_lost_column_is_refused_until_it_returns_or_is_accepted,
        evolution::a_nested_column_of_avro_is_lost_but_another_record_loses_none,
        evolution::columns_that_were_lost_before_and_after_an_upgrade_are_noticed,
        renames::a_fill_ends_the_refusal_of_a_renamed_column,
        renames::a_fill_set_early_follows_keys_and_members,
        renames::a_fill_never_switches_back_to_a_reused_name,
        renames::a_fill_for_older_messages_yields_to_the_own_column,
        renames::a_fill_set_late_repairs_json_without_a_schema,
        debezium::unavailable_values_are_kept_without_an_envelope,
        debezium::a_row_that_is_marked_as_deleted_is_a_tombstone,
        debezium::a_forgotten_envelope_is_named_and_can_be_mended,
        debezium::plain_avro_has_logical_types_references_and_guids,
        invalid::a_stored_refusal_quotes_no_omitted_column,
        vectors::new_lists_of_floats_are_compact_and_never_round_doubles,
        protobuf::protobuf_records_equal_those_of_googles_decoder,
        protobuf::protobuf_keys_identify_records_and_tombstones,
        protobuf::protobuf_example_of_the_guide_leads_to_a_lookup,
        protobuf::protobuf_fields_are_unknown_until_they_are_added,
        protobuf::protobuf_fields_are_renamed_or_removed_only_with_consent,
        protobuf::protobuf_numbers_change_only_if_the_version_is_replaced,
        protobuf::protobuf_enums_grow_but_keep_their_numbers,
        protobuf::protobuf_names_a_removed_raw_field,
        protobuf::protobuf_schemas_are_checked_with_the_registry,
        protobuf::protobuf_without_a_registry_has_one_schema_and_one_type,
        protobuf::protobuf_strings_that_are_absent_are_null_in_declared_columns,
        protobuf::protobuf_settings_are_named_at_startup_and_by_the_check,
        protobuf::protobuf_that_is_malformed_is_held_or_skipped,
        protobuf::protobuf_keeps_no_raw_bytes_beside_an_omitted_column,
    ]
}

/// One test runs all trials, because a broker takes long to start, and a static one would outlive the tests.
#[test]
fn trials_on_one_broker() -> Result<()> {
    let trials = all_trials();
    let wanted = std::env::var("TRIALS").unwrap_or_default();
    for word in wanted.split(',') {
        ensure!(trials.iter().any(|(name, _)| name.contains(word)), "{word:?} in TRIALS matches no trial");
    }
    let (broker, program) = (start_broker()?, built_program("hollowcast", "hollowcast-cli")?);
    let address = broker.address();
    let waiting =
        Mutex::new(trials.into_iter().filter(|(name, _)| wanted.split(',').any(|word| name.contains(word))));
    let (next, failed) = (|| waiting.lock().unwrap().next(), Mutex::new(Vec::new()));
    let work = || {
        while let Some((name, trial)) = next() {
            let begun = Instant::now();
            match trial(&Site { broker: address, program: program.clone(), name: name.to_owned() }) {
                Ok(()) => println!("passed: {name}, {:.0?}", begun.elapsed()),
                Err(error) => {
                    println!("FAILED: {name}: {error:?}");
                    failed.lock().unwrap().push(name);
                }
            }
        }
    };
    std::thread::scope(|scope| (0..THREADS).for_each(|_| drop(scope.spawn(work))));
    let failed = failed.into_inner().unwrap();
    ensure!(failed.is_empty(), "failed: {failed:?}");
    Ok(())
}
