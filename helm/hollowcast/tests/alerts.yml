# One test for each alert, then what must stay silent. Run: promtool test rules helm/hollowcast/tests/alerts.yml
# neighbours.py repeats each beside healthy datasets of the same name.
rule_files: [../files/alerts.yml]
evaluation_interval: 1m

tests:
  - name: data is unconfirmed for an hour, not when the store is down for half of it
    interval: 1m
    input_series:
      - series: hollowcast_dataset_confirmed_timestamp_seconds{dataset="airports", instance="a"}
        values: 0+0x300
      - series: hollowcast_dataset_confirmed_timestamp_seconds{dataset="airports", instance="b"}
        values: 0+0x30 1800+60x270
    alert_rule_test:
      - alertname: HollowcastDataUnconfirmed
        eval_time: 60m
      - alertname: HollowcastDataUnconfirmed
        eval_time: 70m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: airports, instance: a }
            exp_annotations:
              summary: a has not confirmed airports for 1h 10m 0s
              description: The reader answers from its last version and cannot tell whether there is a newer one.

  - name: refreshes fail, and the alert tells why
    interval: 1m
    input_series:
      - series: hollowcast_refresh_failures_total{dataset="airports", instance="a", kind="unavailable"}
        values: 0+0x10 1+2x50
      - series: hollowcast_refresh_failures_total{dataset="airports", instance="a", kind="damaged"}
        values: 7+0x60
      - series: hollowcast_refresh_failing{dataset="airports", instance="a"}
        values: 0+0x10 1+0x50
    alert_rule_test:
      - alertname: HollowcastRefreshFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports, instance: a, kind: unavailable }
            exp_annotations:
              summary: 'a cannot refresh airports: unavailable'
              description: The reader answers from its last version and tries again at least every 30 seconds.

  - name: one log is refused again and again, another once, and a third store is down
    interval: 1m
    input_series:
      - { series: 'hollowcast_refresh_failures_total{dataset="airports", instance="a", kind="untrusted"}', values: _x20 1+2x30 61+0x30 }
      - { series: 'hollowcast_refresh_failures_total{dataset="airports", instance="b", kind="untrusted"}', values: _x20 1+2x30 61+0x30 }
      - { series: 'hollowcast_refresh_failures_total{dataset="movies", instance="a", kind="untrusted"}', values: _x20 1+0x60 }
      - { series: 'hollowcast_refresh_failures_total{dataset="prices", instance="a", kind="unavailable"}', values: 0+2x80 }
    alert_rule_test:
      - alertname: HollowcastUntrusted
        eval_time: 19m
      - alertname: HollowcastUntrusted
        eval_time: 22m
        exp_alerts:
          - &airports_untrusted
            exp_labels: { severity: critical, dataset: airports }
            exp_annotations:
              summary: 'Readers refuse the log of airports: it does not fit their trust file'
              description: Somebody without a trusted key has written to the store, or the trust file is out of date. Readers keep their version.
          - exp_labels: { severity: critical, dataset: movies }
            exp_annotations:
              summary: 'Readers refuse the log of movies: it does not fit their trust file'
              description: Somebody without a trusted key has written to the store, or the trust file is out of date. Readers keep their version.
      - alertname: HollowcastUntrusted
        eval_time: 45m
        exp_alerts: [*airports_untrusted]
      - alertname: HollowcastUntrusted
        eval_time: 70m

  - name: the bus restarts, and then refuses one of two readers for half an hour
    interval: 1m
    input_series:
      - { series: 'hollowcast_bus_failing{dataset="airports", instance="a"}', values: 1+0x4 0+0x4 1+0x29 0+0x10 }
      - { series: 'hollowcast_bus_failing{dataset="airports", instance="b"}', values: 1+0x4 0+0x45 }
    alert_rule_test:
      - alertname: HollowcastBusFailing
        eval_time: 4m
      - alertname: HollowcastBusFailing
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: The bus fails for 1 of the readers and writers of airports
              description: Versions arrive only by polling the store. The log of each process has the reason.
      - alertname: HollowcastBusFailing
        eval_time: 45m

  - name: two readers cannot report during a short outage, and later one for half an hour
    interval: 1m
    input_series:
      - { series: 'hollowcast_fleet_report_failing{dataset="airports", instance="a"}', values: 1+0x9 0+0x4 1+0x29 0+0x10 }
      - { series: 'hollowcast_fleet_report_failing{dataset="airports", instance="b"}', values: 1+0x9 0+0x45 }
    alert_rule_test:
      - alertname: HollowcastFleetReportFailing
        eval_time: 9m
      - alertname: HollowcastFleetReportFailing
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: Rollouts of airports cannot see 1 of its readers
              description: A version goes to everyone even if these readers refuse it. The log of each has the reason.
      - alertname: HollowcastFleetReportFailing
        eval_time: 50m

  - name: two of three readers lose their trust file for an hour, while signing is turned on quickly for another dataset
    interval: 1m
    input_series:
      - { series: 'hollowcast_trust_unchecked{dataset="airports", instance="a"}', values: 0+0x9 1+0x59 0+0x20 }
      - { series: 'hollowcast_trust_unchecked{dataset="airports", instance="b"}', values: 0+0x9 1+0x59 0+0x20 }
      - { series: 'hollowcast_trust_unchecked{dataset="airports", instance="c"}', values: 0+0x90 }
      - { series: 'hollowcast_trust_unchecked{dataset="movies", instance="a"}', values: 0+0x19 1+0x11 0+0x58 }
    alert_rule_test:
      - alertname: HollowcastSignaturesUnchecked
        eval_time: 20m
      - alertname: HollowcastSignaturesUnchecked
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: airports is signed, but 2 of its readers do not check signatures
              description: Whoever can write to the store can change their data. Give them a trust file with the keys of the dataset.
      - alertname: HollowcastSignaturesUnchecked
        eval_time: 75m

  - name: entries are withheld from one of two readers, while both see the renewals of another dataset
    interval: 1m
    input_series:
      - { series: 'hollowcast_trust_signed_timestamp_seconds{dataset="airports", instance="a"}', values: 0+0x240 }
      - { series: 'hollowcast_trust_signed_timestamp_seconds{dataset="airports", instance="b"}', values: 0+60x240 }
      - { series: 'hollowcast_trust_signed_timestamp_seconds{dataset="movies", instance="a"}', values: 0+0x69 4200+0x69 8400+0x69 12600+0x30 }
    alert_rule_test:
      - alertname: HollowcastSignatureOld
        eval_time: 185m
      - alertname: HollowcastSignatureOld
        eval_time: 200m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: A reader has seen no new signature of airports for 3h 20m 0s
              description: Nobody renews the signature, or newer log entries are withheld from the reader.

  - name: a file of tokens stays broken, and a certificate does not fit its key for a minute
    interval: 1m
    input_series:
      - { series: 'hollowcast_http_reload_failing{instance="a", setting="http.tokens_file"}', values: 0+0x9 1+0x20 }
      - { series: 'hollowcast_http_reload_failing{instance="a", setting="http.tls"}', values: 0+0x19 1 0+0x10 }
    alert_rule_test:
      - alertname: HollowcastReloadFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, setting: http.tokens_file }
            exp_annotations:
              summary: a cannot read http.tokens_file again
              description: New tokens and permissions do not apply, or an old certificate stays in use until it expires.

  - name: one dataset is replaced while its reader runs, another before its reader starts
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_replaced_total{dataset="airports", instance="a"}', values: 0+0x100 1+0x100 }
      - { series: 'hollowcast_dataset_replaced_total{dataset="movies", instance="b"}', values: _x100 1+0x100 }
    alert_rule_test:
      - alertname: HollowcastDatasetReplaced
        eval_time: 95m
      - alertname: HollowcastDatasetReplaced
        eval_time: 105m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: airports was restored from a backup, or deleted and created again
              description: Readers move to what the store has, which may be older data.
          - exp_labels: { severity: warning, dataset: movies }
            exp_annotations:
              summary: movies was restored from a backup, or deleted and created again
              description: Readers move to what the store has, which may be older data.
      - alertname: HollowcastDatasetReplaced
        eval_time: 170m

  - name: a reader that has counted one replacement restarts, and counts another
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_replaced_total{dataset="airports", instance="a"}', values: 1+0x250 }
      - { series: 'process_start_time_seconds{instance="a"}', values: 0+0x150 9000+0x99 }
    alert_rule_test:
      - alertname: HollowcastDatasetReplaced
        eval_time: 145m
      - alertname: HollowcastDatasetReplaced
        eval_time: 155m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: airports was restored from a backup, or deleted and created again
              description: Readers move to what the store has, which may be older data.
      - alertname: HollowcastDatasetReplaced
        eval_time: 220m

  - name: a version does not fit on one disk, and another disk is full for a minute
    interval: 1m
    input_series:
      - { series: 'hollowcast_state_directory_needed_bytes{dataset="airports", instance="a"}', values: 0+0x9 3221225472+0x20 }
      - { series: 'hollowcast_state_directory_needed_bytes{dataset="airports", instance="b"}', values: 0+0x14 3221225472 0+0x15 }
    alert_rule_test:
      - alertname: HollowcastStateDirectoryTooSmall
        eval_time: 12m
      - alertname: HollowcastStateDirectoryTooSmall
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: airports, instance: a }
            exp_annotations:
              summary: a has no space for 3GiB of airports
              description: The next version does not fit into the state directory. The data gets old until there is more space.

  - name: a reader does not reach the version that the log wants, another takes five minutes
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_version{dataset="airports", instance="a"}', values: 41+0x60 }
      - { series: 'hollowcast_dataset_target_version{dataset="airports", instance="a"}', values: 42+0x60 }
      - { series: 'hollowcast_dataset_version{dataset="airports", instance="b"}', values: 41+0x5 42+0x55 }
      - { series: 'hollowcast_dataset_target_version{dataset="airports", instance="b"}', values: 42+0x60 }
    alert_rule_test:
      - alertname: HollowcastReaderBehind
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports, instance: a }
            exp_annotations:
              summary: a stays at version 41 of airports
              description: The log wants this reader at another version. Readers give different answers until it gets there.

  - name: all readers of a dataset are gone, those of another are replaced
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_version{dataset="airports", instance="a"}', values: 41+0x20 stale }
      - { series: 'hollowcast_dataset_version{dataset="flags", instance="a"}', values: 7+0x20 stale }
      - { series: 'hollowcast_dataset_version{dataset="flags", instance="b"}', values: _x23 7+0x40 }
    alert_rule_test:
      - alertname: HollowcastNoReaders
        eval_time: 22m
      - alertname: HollowcastNoReaders
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: airports }
            exp_annotations:
              summary: No reader serves airports
              description: All readers of the dataset are gone, or cannot load it.

  - name: one part loses its only reader, another loses one of two
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_part_info{dataset="items", instance="a", part="0/2"}', values: 1+0x20 stale }
      - { series: 'hollowcast_dataset_part_info{dataset="items", instance="b", part="1/2"}', values: 1+0x20 stale }
      - { series: 'hollowcast_dataset_part_info{dataset="items", instance="c", part="1/2"}', values: 1+0x60 }
    alert_rule_test:
      - alertname: HollowcastPartMissing
        eval_time: 22m
      - alertname: HollowcastPartMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: items, part: 0/2 }
            exp_annotations:
              summary: No reader serves part 0/2 of items
              description: All readers of the part are gone, or cannot load it. Lookups of its keys fail.

  - name: a pin is a reminder after an hour, and nothing else
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_hold_info{dataset="airports", instance="a", reason="pinned", by="ada"}', values: 1+0x120 }
      - { series: 'hollowcast_dataset_hold_info{dataset="airports", instance="b", reason="pinned", by="ada"}', values: 1+0x120 }
      - { series: 'hollowcast_dataset_version{dataset="airports", instance="a"}', values: 41+0x120 }
      - { series: 'hollowcast_dataset_target_version{dataset="airports", instance="a"}', values: 41+0x120 }
      - { series: 'hollowcast_dataset_newest_version{dataset="airports", instance="a"}', values: 42+1x120 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 59m }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 61m
        exp_samples:
          - labels: 'ALERTS{alertname="HollowcastReadersHeld", alertstate="firing", severity="info", dataset="airports", reason="pinned", by="ada"}'
            value: 1

  - name: both producers are gone
    interval: 1m
    input_series:
      - { series: 'hollowcast_producer_active{dataset="airports", instance="a"}', values: 1+0x20 }
      - { series: 'hollowcast_producer_active{dataset="airports", instance="b"}', values: 0+0x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 20m }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - labels: 'ALERTS{alertname="HollowcastNoActiveProducer", alertstate="firing", severity="critical", dataset="airports"}'
            value: 1

  - name: a takeover leaves no standby
    interval: 1m
    input_series:
      - { series: 'hollowcast_producer_active{dataset="airports", instance="a"}', values: 1+0x20 }
      - { series: 'hollowcast_producer_active{dataset="airports", instance="b"}', values: 0+0x20 1+0x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 50m
        exp_samples:
          - labels: 'ALERTS{alertname="HollowcastNoStandby", alertstate="firing", severity="info", dataset="airports"}'
            value: 1

  - name: a standby does not take over
    interval: 1m
    input_series:
      - { series: 'hollowcast_producer_active{dataset="airports", instance="a"}', values: 1+0x10 0+0x20 }
      - { series: 'hollowcast_producer_active{dataset="airports", instance="b"}', values: 0+0x30 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{alertname="HollowcastNoActiveProducer"}', value: 1 }]

  - name: one store refuses heartbeats, another is down for a minute, and a third loses one now and then
    interval: 1m
    input_series:
      - { series: 'hollowcast_producer_heartbeat_failures_total{dataset="airports", instance="a"}', values: 0+20x20 400+0x10 }
      - { series: 'hollowcast_producer_heartbeat_failures_total{dataset="flags", instance="b"}', values: 0+0x12 20+0x18 }
      - { series: 'hollowcast_producer_heartbeat_failures_total{dataset="prices", instance="c"}', values: 0 1+0x3 2+0x3 3+0x3 4+0x18 }
    alert_rule_test:
      - alertname: HollowcastHeartbeatsFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: The producer of airports cannot write its heartbeats
              description: It looks dead to standbys and other writers, which may take over. Its log has the reason.
      - { alertname: HollowcastHeartbeatsFailing, eval_time: 30m }

  - name: a version loses its snapshot until a new one is written, and another is whole
    interval: 1m
    input_series:
      - { series: 'hollowcast_producer_version_loadable{dataset="airports", instance="a"}', values: _x5 1+0x4 0+0x14 1+0x5 }
      - { series: 'hollowcast_producer_version_loadable{dataset="flags", instance="b"}', values: 1+0x30 }
    alert_rule_test:
      - { alertname: HollowcastVersionUnloadable, eval_time: 9m }
      - alertname: HollowcastVersionUnloadable
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: airports }
            exp_annotations:
              summary: A new host cannot load the served version of airports
              description: Running readers keep their data, but new ones cannot start. The producer's log has the reason.
      - { alertname: HollowcastVersionUnloadable, eval_time: 30m }

  - name: a publish is refused, which is told at once
    interval: 1m
    input_series:
      - { series: 'hollowcast_cycle_failing{dataset="airports", instance="a", reason="refused"}', values: 0+0x5 1+0x5 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - labels: 'ALERTS{alertname="HollowcastPublishRefused", alertstate="firing", severity="warning", dataset="airports", instance="a", reason="refused"}'
            value: 1

  - name: cycles fail, which is told sooner than failed retention
    interval: 1m
    input_series:
      - { series: 'hollowcast_cycle_failing{dataset="airports", instance="a", reason="failed"}', values: 1+0x20 }
      - { series: 'hollowcast_retention_failing{dataset="airports", instance="a"}', values: 1+0x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples: [{ labels: '{alertname="HollowcastPublishFailing"}', value: 1 }]

  - name: a group has lost its majority, another all its nodes, a third only one
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_has_majority{job="kv", group="1", instance="a"}', values: 1+0x20 0+0x40 }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="2", instance="c"}', values: 1+0x20 stale }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="3", instance="a"}', values: 0+0x60 }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="3", instance="b"}', values: 1+0x60 }
    alert_rule_test:
      - alertname: HollowcastKvNoMajority
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, group: "1" }
            exp_annotations:
              summary: Group 1 of kv has no majority
              description: The group refuses writes until most of its nodes reach each other.
          - exp_labels: { severity: critical, job: kv, group: "2" }
            exp_annotations:
              summary: Group 2 of kv has no majority
              description: The group refuses writes until most of its nodes reach each other.

  - name: a replica stays away, another restarts
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_lag_entries{job="kv", group="1", peer="2"}', values: 0+0x60 }
      - { series: 'hollowcast_kv_lag_entries{job="kv", group="2", peer="2"}', values: 0+0x60 }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="1", instance="a"}', values: 1+0x60 }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="1", instance="b"}', values: 1+0x10 stale }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="2", instance="a"}', values: 1+0x60 }
      - { series: 'hollowcast_kv_has_majority{job="kv", group="2", instance="c"}', values: 1+0x26 0+0x5 }
    alert_rule_test:
      - alertname: HollowcastKvReplicaMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, group: "1" }
            exp_annotations:
              summary: A replica of group 1 of kv is missing
              description: The next failure of a node can stop the writes of the group.

  - name: a replica stays behind, another catches up
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_lag_entries{group="1", peer="2"}', values: 20000+0x60 }
      - { series: 'hollowcast_kv_lag_entries{group="1", peer="3"}', values: 50000-2000x24 5+0x30 }
    alert_rule_test:
      - alertname: HollowcastKvReplicaBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: "1", peer: "2" }
            exp_annotations:
              summary: Node 2 is 20000 entries behind in group 1
              description: Its eventual reads return old values.

  - name: elections repeat, unlike those of an upgrade
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_term{job="kv", group="1"}', values: 1+2x60 }
      - { series: 'hollowcast_kv_term{job="kv", group="2"}', values: 50+0x20 51+1x3 54+0x30 }
    alert_rule_test:
      - alertname: HollowcastKvElections
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, group: "1" }
            exp_annotations:
              summary: Group 1 of kv keeps electing leaders
              description: Writes wait for each election, and some end with an unknown outcome.

  - name: a disk has little room
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_free_bytes{instance="a"}', values: 1073741824+0x60 }
      - { series: 'hollowcast_kv_disk_bytes{instance="a"}', values: 9e9+0x60 }
      - { series: 'hollowcast_kv_free_bytes{instance="b"}', values: 3e9+0x60 }
      - { series: 'hollowcast_kv_disk_bytes{instance="b"}', values: 7e9+0x60 }
    alert_rule_test:
      - alertname: HollowcastKvDiskLow
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a has 1GiB of free space
              description: Below `min_free_bytes`, the node refuses new values.

  - name: a disk is full
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_disk_full{instance="a"}', values: 0+0x20 1+0x40 }
      - { series: 'hollowcast_kv_disk_full{instance="b"}', values: 0+0x60 }
    alert_rule_test:
      - alertname: HollowcastKvDiskFull
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: The disk of a is full
              description: A shard refuses new values unless most of its nodes have room. Reads and deletes go on.

  - name: one streaming source is behind, one is refused, one is busy
    interval: 1m
    input_series:
      - { series: 'hollowcast_feed_lag_seconds{dataset="shop", instance="a"}', values: 0+60x60 }
      - { series: 'hollowcast_feed_lag_seconds{dataset="stock", instance="b"}', values: 0+60x60 }
      - { series: 'hollowcast_cycle_failing{dataset="stock", instance="b", reason="refused"}', values: 1+0x60 }
      - { series: 'hollowcast_feed_lag_seconds{dataset="flags", instance="c"}', values: 2+0x60 }
    alert_rule_test:
      - alertname: HollowcastFeedBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: shop }
            exp_annotations:
              summary: shop is 30m 0s behind its source
              description: Readers lack the newest writes.

  - name: two streaming sources are equally far behind, and only one may be
    interval: 1m
    input_series:
      - { series: 'hollowcast_feed_lag_seconds{dataset="shop", instance="a"}', values: 90+0x60 }
      - { series: 'hollowcast_feed_held_up{dataset="shop", instance="a"}', values: 1+0x60 }
      - { series: 'hollowcast_feed_lag_seconds{dataset="stock", instance="b"}', values: 90+0x60 }
      - { series: 'hollowcast_feed_held_up{dataset="stock", instance="b"}', values: 0+0x60 }
    alert_rule_test:
      - alertname: HollowcastFeedBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: shop }
            exp_annotations:
              summary: shop is 1m 30s behind its source
              description: Readers lack the newest writes.

  - name: a slot keeps growing, another was dropped, a third recovers from a burst
    interval: 1m
    input_series:
      - { series: 'hollowcast_postgres_retained_wal_bytes{dataset="shop"}', values: 0+100000000x60 }
      - { series: 'hollowcast_postgres_dropped_slots_total{dataset="rates"}', values: 0+0x10 1+0x50 }
      - { series: 'hollowcast_postgres_retained_wal_bytes{dataset="flags"}', values: 0+0x24 3000000000+0x6 0+0x30 }
      - { series: 'hollowcast_postgres_dropped_slots_total{dataset="flags"}', values: 0+0x60 }
    alert_rule_test:
      - alertname: HollowcastPostgresWalRetained
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: shop }
            exp_annotations:
              summary: The slot of shop retains much WAL, or was dropped for that
              description: The disk of PostgreSQL fills, and readers may lack the newest commits.
          - exp_labels: { severity: warning, dataset: rates }
            exp_annotations:
              summary: The slot of rates retains much WAL, or was dropped for that
              description: The disk of PostgreSQL fills, and readers may lack the newest commits.

  - name: a feed is stuck beside its standby, another is busy
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_feed_lag_seconds{dataset="shop", instance="a"}', values: 0+60x60 }
      - { series: 'hollowcast_kv_feed_lag_seconds{dataset="shop", instance="b"}', values: 0+0x60 }
      - { series: 'hollowcast_kv_feed_lag_seconds{dataset="flags", instance="c"}', values: 2+0x60 }
    alert_rule_test:
      - alertname: HollowcastKvFeedBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: shop }
            exp_annotations:
              summary: The feed of shop is 30m 0s behind
              description: Readers and the backup lack the newest writes.

  - name: a certificate is not renewed, another is
    interval: 1m
    input_series:
      - { series: 'hollowcast_kv_certificate_expiry_timestamp_seconds{instance="a"}', values: 88200+0x60 }
      - { series: 'hollowcast_kv_certificate_expiry_timestamp_seconds{instance="b"}', values: 88200+0x20 7776000+0x40 }
    alert_rule_test:
      - alertname: HollowcastKvCertificateExpiring
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The certificate of a has 1d 0h 0m 0s left
              description: Afterwards, all its connections are refused.

  - name: a rollout stays halted, another only for two minutes
    interval: 1m
    input_series:
      - { series: 'hollowcast_rollout_state{dataset="airports", state="halted"}', values: 1+0x20 }
      - { series: 'hollowcast_rollout_state{dataset="flags", state="halted"}', values: 0+0x8 1 1 0+0x9 }
    alert_rule_test:
      - alertname: HollowcastRolloutHalted
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: The rollout of airports is halted
              description: All rings keep their versions until somebody promotes the rollout or takes it back.

  - name: a version is aborted, also if the next rollout begins at once
    interval: 1m
    input_series:
      - { series: 'hollowcast_rollout_state{dataset="airports", state="taken_back"}', values: 0+0x5 1+0x20 0+0x30 }
      - { series: 'hollowcast_rollout_state{dataset="flags", state="taken_back"}', values: 0+0x60 }
      - { series: 'hollowcast_rollout_decisions_total{dataset="flags", decision="back"}', values: 0+0x5 1+0x55 }
      - { series: 'hollowcast_rollout_decisions_total{dataset="flags", decision="advance"}', values: 0+1x60 }
    alert_rule_test:
      - alertname: HollowcastRolloutTakenBack
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: A version of airports was aborted
              description: Consumers have the version before it, which gets old until a good version follows. Check that one with `hollowcast diff`, and release it with `hollowcast unpin URL VERSION`.
          - exp_labels: { severity: warning, dataset: flags }
            exp_annotations:
              summary: A version of flags was aborted
              description: Consumers have the version before it, which gets old until a good version follows. Check that one with `hollowcast diff`, and release it with `hollowcast unpin URL VERSION`.
      - alertname: HollowcastRolloutTakenBack
        eval_time: 40m

  - name: readers reveal a halt and a take-back without a controller, but a lagging reader does not overrule one
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_hold_info{dataset="airports", reason="halted"}', values: 1+0x20 }
      - { series: 'hollowcast_dataset_hold_info{dataset="flags", reason="taken_back"}', values: 1+0x20 }
      - { series: 'hollowcast_dataset_hold_info{dataset="prices", reason="halted"}', values: 1+0x20 }
      - { series: 'hollowcast_rollout_state{dataset="prices", state="halted"}', values: 0+0x20 }
    promql_expr_test:
      - expr: count by (alertname, dataset) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="HollowcastRolloutHalted", dataset="airports"}', value: 1 }
          - { labels: '{alertname="HollowcastRolloutTakenBack", dataset="flags"}', value: 1 }

  - name: a version is aborted and a slot is dropped before the first scrape
    interval: 1m
    input_series:
      - { series: 'hollowcast_rollout_decisions_total{dataset="flags", decision="back"}', values: _x20 1+0x70 }
      - { series: 'hollowcast_postgres_dropped_slots_total{dataset="shop"}', values: _x20 1+0x70 }
    promql_expr_test:
      - expr: count by (alertname, dataset) (ALERTS{alertstate="firing"})
        eval_time: 32m
        exp_samples:
          - { labels: '{alertname="HollowcastRolloutTakenBack", dataset="flags"}', value: 1 }
          - { labels: '{alertname="HollowcastPostgresWalRetained", dataset="shop"}', value: 1 }
      - { expr: ALERTS, eval_time: 85m }

  - name: rollouts wait for a check or lack a controller, while a long plan is no reason for any alert
    interval: 1m
    input_series:
      - { series: 'hollowcast_rollout_overdue_seconds{dataset="airports"}', values: 0+60x90 }
      - { series: 'hollowcast_dataset_hold_info{dataset="flags", reason="rolling_out"}', values: 1+0x90 }
      - { series: 'hollowcast_dataset_hold_info{dataset="prices", reason="rolling_out"}', values: 1+0x90 }
      - { series: 'hollowcast_rollout_overdue_seconds{dataset="prices"}', values: 0+0x90 }
      - { series: 'hollowcast_rollout_controller_failing{dataset="prices"}', values: 0+0x90 }
    alert_rule_test:
      - alertname: HollowcastRolloutWaiting
        eval_time: 10m
      - alertname: HollowcastRolloutWaiting
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: The rollout of airports waits for too long
              description: A check has no answer, or no controller works. Most consumers get no new versions.
          - exp_labels: { severity: warning, dataset: flags }
            exp_annotations:
              summary: The rollout of flags waits for too long
              description: A check has no answer, or no controller works. Most consumers get no new versions.
      - alertname: HollowcastReadersHeld
        eval_time: 80m

  - name: a retired dataset raises one warning, and needs readers again after its return
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_version{dataset="old"}', values: 1 1 stale _x77 1 stale }
      - { series: 'hollowcast_dataset_confirmed_timestamp_seconds{dataset="old"}', values: 0 0 stale _x77 4800 stale }
      - { series: 'hollowcast_dataset_part_info{dataset="old", part="0/2"}', values: 1 1 stale }
      - { series: 'hollowcast_producer_active{dataset="old"}', values: 1 stale }
      - { series: 'hollowcast_mirror_lag_seconds{dataset="old"}', values: 5 65 stale }
      - { series: 'hollowcast_dataset_retired_timestamp_seconds{dataset="old"}', values: _ _ 120+0x77 stale }
    alert_rule_test:
      - { alertname: HollowcastNoReaders, eval_time: 30m }
      - { alertname: HollowcastPartMissing, eval_time: 30m }
      - { alertname: HollowcastNoActiveProducer, eval_time: 30m }
      - { alertname: HollowcastMirrorBehind, eval_time: 30m }
      - alertname: HollowcastDatasetRetired
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: old }
            exp_annotations:
              summary: old was deleted from the store
              description: Readers and mirrors that found it below a /* no longer serve or copy it.
      - { alertname: HollowcastDatasetRetired, eval_time: 70m }
      - alertname: HollowcastNoReaders
        eval_time: 90m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: old }
            exp_annotations:
              summary: No reader serves old
              description: All readers of the dataset are gone, or cannot load it.

  - name: a mirror lags, ends or refuses its source, while one that follows is silent
    interval: 1m
    input_series:
      - { series: 'hollowcast_mirror_lag_seconds{dataset="airports"}', values: 0+60x30 }
      - { series: 'hollowcast_mirror_lag_seconds{dataset="flags"}', values: 5 5 5 stale }
      - { series: 'hollowcast_mirror_lag_seconds{dataset="prices"}', values: 9+0x30 }
      - { series: 'hollowcast_mirror_refusing{dataset="airports"}', values: 0 1+0x29 }
      - { series: 'hollowcast_mirror_refusing{dataset="prices"}', values: 0+0x30 }
    alert_rule_test:
      - alertname: HollowcastMirrorBehind
        eval_time: 6m
      - alertname: HollowcastMirrorBehind
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, dataset: airports }
            exp_annotations:
              summary: The mirror of airports is behind its source
              description: Its consumers get no new versions, and a promotion would lose them.
          - exp_labels: { severity: warning, dataset: flags }
            exp_annotations:
              summary: The mirror of flags is behind its source
              description: Its consumers get no new versions, and a promotion would lose them.
      - alertname: HollowcastMirrorRefusing
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, dataset: airports }
            exp_annotations:
              summary: The mirror of airports refuses its source
              description: The source is empty, damaged, replaced or not trusted. The mirror keeps its data.

  - name: silence while data changes, and while the store is down for a minute
    interval: 1m
    input_series:
      - { series: 'hollowcast_dataset_version{dataset="airports", instance="a"}', values: 1+0x20 2+0x20 }
      - { series: 'hollowcast_dataset_target_version{dataset="airports", instance="a"}', values: 1+0x19 2+0x20 }
      - { series: 'hollowcast_dataset_created_timestamp_seconds{dataset="airports", instance="a"}', values: 0+0x20 1200+0x20 }
      - { series: 'hollowcast_dataset_confirmed_timestamp_seconds{dataset="airports", instance="a"}', values: 0+60x10 600+0x1 720+60x40 }
      - { series: 'hollowcast_dataset_memory_bytes{dataset="airports", instance="a"}', values: 4294967296+0x20 4394967296+0x20 }
      - { series: 'hollowcast_refresh_failures_total{dataset="airports", instance="a", kind="unavailable"}', values: 0+0x10 5+0x40 }
      - { series: 'hollowcast_refresh_failing{dataset="airports", instance="a"}', values: 0+0x10 1 0+0x40 }
      - { series: 'hollowcast_producer_active{dataset="airports", instance="p"}', values: 1+0x40 }
      - { series: 'hollowcast_producer_active{dataset="airports", instance="q"}', values: 0+0x40 }
      - { series: 'hollowcast_cycle_failing{dataset="airports", instance="p", reason="failed"}', values: 0+0x10 1 0+0x40 }
      - { series: 'hollowcast_cycle_failing{dataset="airports", instance="p", reason="refused"}', values: 0+0x40 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m }
