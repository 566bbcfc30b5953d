# Each alert answers a question of operators, and has a section in docs/runbooks.md. None fires because data changes rarely, or because the store is down for a minute.
#
# Each `by` and `on` names `cluster` and `namespace`, so that staging cannot hide production. Both may be
# absent. Only a join of two roles looks further: docs/runbooks.md, "Several namespaces and clusters".
# There are no recording rules, because each Helm release installs this file, and their series would collide.
groups:
  - name: hollowcast
    rules:
      # Is the data here current?
      - alert: HollowcastDataUnconfirmed
        expr: time() - hollowcast_dataset_confirmed_timestamp_seconds > 3600
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has not confirmed {{ $labels.dataset }} for {{ $value | humanizeDuration }}'
          description: The reader answers from its last version and cannot tell whether there is a newer one.

      # Did the last refresh fail, and why?
      - alert: HollowcastRefreshFailing
        expr: |
          increase(hollowcast_refresh_failures_total[5m]) > 0
            and on (cluster, namespace, job, instance, dataset) hollowcast_refresh_failing == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot refresh {{ $labels.dataset }}: {{ $labels.kind }}'
          description: The reader answers from its last version and tries again at least every 30 seconds.

      # Has somebody written to the store without a trusted key? A reader that refuses at its start has no sample of 0.
      - alert: HollowcastUntrusted
        expr: |
          count by (cluster, namespace, dataset) (
            increase(hollowcast_refresh_failures_total{kind="untrusted"}[10m]) > 0
              or (hollowcast_refresh_failures_total{kind="untrusted"} > 0 unless last_over_time(hollowcast_refresh_failures_total{kind="untrusted"}[10m] offset 10m))
          )
        labels: { severity: critical }
        annotations:
          summary: 'Readers refuse the log of {{ $labels.dataset }}: it does not fit their trust file'
          description: Somebody without a trusted key has written to the store, or the trust file is out of date. Readers keep their version.

      # Do announcements get through? A restart of the bus takes a few minutes.
      - alert: HollowcastBusFailing
        expr: count by (cluster, namespace, dataset) (hollowcast_bus_failing == 1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The bus fails for {{ $value }} of the readers and writers of {{ $labels.dataset }}
          description: Versions arrive only by polling the store. The log of each process has the reason.

      # Has a reader lost its trust file? Turning signing on or off takes a while.
      - alert: HollowcastSignaturesUnchecked
        expr: count by (cluster, namespace, dataset) (hollowcast_trust_unchecked == 1)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.dataset }} is signed, but {{ $value }} of its readers do not check signatures'
          description: Whoever can write to the store can change their data. Give them a trust file with the keys of the dataset.

      # Are new entries withheld? Producers renew the signature after an idle hour.
      - alert: HollowcastSignatureOld
        expr: max by (cluster, namespace, dataset) (time() - hollowcast_trust_signed_timestamp_seconds) > 3 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A reader has seen no new signature of {{ $labels.dataset }} for {{ $value | humanizeDuration }}
          description: Nobody renews the signature, or newer log entries are withheld from the reader.

      # Has a change of tokens or certificates arrived?
      - alert: HollowcastReloadFailing
        expr: hollowcast_http_reload_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot read {{ $labels.setting }} again'
          description: New tokens and permissions do not apply, or an old certificate stays in use until it expires.

      # Has the store lost versions? A reader that notices it at its start has no sample of 0, and its last process may have had the same count.
      - alert: HollowcastDatasetReplaced
        expr: |
          max by (cluster, namespace, dataset) (
            increase(hollowcast_dataset_replaced_total[1h]) > 0
              or (hollowcast_dataset_replaced_total > 0 unless last_over_time(hollowcast_dataset_replaced_total[1h] offset 1h))
              or (hollowcast_dataset_replaced_total > 0
                and on (cluster, namespace, job, instance) changes(process_start_time_seconds[1h]) > 0)
          )
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.dataset }} was restored from a backup, or deleted and created again'
          description: Readers move to what the store has, which may be older data.

      # Was a dataset deleted by mistake?
      - alert: HollowcastDatasetRetired
        expr: time() - max by (cluster, namespace, dataset) (hollowcast_dataset_retired_timestamp_seconds) < 3600
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.dataset }} was deleted from the store'
          description: Readers and mirrors that found it below a /* no longer serve or copy it.

      # Does the next version fit on the disk?
      - alert: HollowcastStateDirectoryTooSmall
        expr: max_over_time(hollowcast_state_directory_needed_bytes[2m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no space for {{ $value | humanize1024 }}B of {{ $labels.dataset }}'
          description: The next version does not fit into the state directory. The data gets old until there is more space.

      # Is a reader behind the log?
      - alert: HollowcastReaderBehind
        expr: hollowcast_dataset_version != hollowcast_dataset_target_version
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} stays at version {{ $value }} of {{ $labels.dataset }}'
          description: The log wants this reader at another version. Readers give different answers until it gets there.

      # Does anybody serve the dataset? A retired one needs no readers until the store confirms it again.
      - alert: HollowcastNoReaders
        expr: |
          max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_version[1d])) > 0
            unless max by (cluster, namespace, dataset) (hollowcast_dataset_version) > 0
            unless on (cluster, namespace, dataset) max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_retired_timestamp_seconds[1d]))
              > max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No reader serves {{ $labels.dataset }}
          description: All readers of the dataset are gone, or cannot load it.

      # Does somebody serve each part?
      - alert: HollowcastPartMissing
        expr: |
          max by (cluster, namespace, dataset, part) (last_over_time(hollowcast_dataset_part_info[1d]))
            unless max by (cluster, namespace, dataset, part) (hollowcast_dataset_part_info)
            unless on (cluster, namespace, dataset) max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_retired_timestamp_seconds[1d]))
              > max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d]))
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No reader serves part {{ $labels.part }} of {{ $labels.dataset }}
          description: All readers of the part are gone, or cannot load it. Lookups of its keys fail.

      # Who holds the readers?
      - alert: HollowcastReadersHeld
        expr: max by (cluster, namespace, dataset, reason, by) (hollowcast_dataset_hold_info{reason=~"pinned|held_back"}) == 1
        for: 1h
        labels: { severity: info }
        annotations:
          summary: '{{ $labels.by }} keeps readers of {{ $labels.dataset }} at a version ({{ $labels.reason }})'
          description: Newer versions do not reach the readers until somebody checks one with `hollowcast diff`, and releases it with `hollowcast unpin URL VERSION`.

      # Will the data still fit into memory?
      - alert: HollowcastDataDoubled
        expr: |
          max by (cluster, namespace, dataset) (hollowcast_dataset_memory_bytes) > 256 * 1024 * 1024
            and max by (cluster, namespace, dataset) (hollowcast_dataset_memory_bytes)
              > 2 * max by (cluster, namespace, dataset) (hollowcast_dataset_memory_bytes offset 1d)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.dataset }} takes {{ $value | humanize1024 }}B of memory, more than twice as much as yesterday'
          description: Readers soon need more memory, or the data is wrong.

      # Is there an active producer?
      - alert: HollowcastNoActiveProducer
        expr: |
          max by (cluster, namespace, dataset) (last_over_time(hollowcast_producer_active[1d])) >= 0
            unless max by (cluster, namespace, dataset) (hollowcast_producer_active) == 1
            # Only standbys have run here, and the active producer is elsewhere.
            unless (
              max by (cluster, namespace, dataset) (max_over_time(hollowcast_producer_active[1d])) == 0
                and on (dataset) hollowcast_producer_active == 1
            )
            # A standby runs here, and one elsewhere became active in the same minutes in which this producer stopped.
            unless (
              (
                max by (cluster, namespace, dataset) (max_over_time(hollowcast_producer_active[15m])) == 1
                  unless max by (cluster, namespace, dataset) (hollowcast_producer_active) == 1
                  and on (dataset) max by (cluster, namespace, dataset) (hollowcast_producer_active)
                    > max by (cluster, namespace, dataset) (hollowcast_producer_active offset 10m)
                # The same earlier in the day. Finer steps would exceed the sample limit of promtool.
                or max_over_time((
                  max by (cluster, namespace, dataset) (max_over_time(hollowcast_producer_active[15m])) == 1
                    unless max by (cluster, namespace, dataset) (hollowcast_producer_active) == 1
                    and on (dataset) max by (cluster, namespace, dataset) (hollowcast_producer_active)
                      > max by (cluster, namespace, dataset) (hollowcast_producer_active offset 10m)
                )[1d:10m])
              )
                and on (cluster, namespace, dataset) hollowcast_producer_active
                and on (dataset) hollowcast_producer_active == 1
            )
            # The nearest readers have retired the dataset: those of the namespace, of the cluster, or all.
            unless max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_retired_timestamp_seconds[1d]))
              > max by (cluster, namespace, dataset) (last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d]))
            unless on (cluster, namespace, dataset) (
              last_over_time(hollowcast_producer_active[1d])
                unless on (cluster, namespace, dataset) last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d])
                and on (cluster, dataset) max by (cluster, dataset) (last_over_time(hollowcast_dataset_retired_timestamp_seconds[1d]))
                  > max by (cluster, dataset) (last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d]))
            )
            unless on (cluster, namespace, dataset) (
              last_over_time(hollowcast_producer_active[1d])
                unless on (cluster, dataset) last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d])
                and on (dataset) max by (dataset) (last_over_time(hollowcast_dataset_retired_timestamp_seconds[1d]))
                  > max by (dataset) (last_over_time(hollowcast_dataset_confirmed_timestamp_seconds[2d]))
            )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Nobody publishes {{ $labels.dataset }}
          description: Readers keep their data, which gets old.

      # Is there a standby?
      # A namespace that has only standbys belongs to an active producer elsewhere.
      - alert: HollowcastNoStandby
        expr: |
          count by (cluster, namespace, dataset) (hollowcast_producer_active) == 1
            unless on (dataset) (
              max by (cluster, namespace, dataset) (hollowcast_producer_active) == 0
                and on (dataset) hollowcast_producer_active == 1
            )
        for: 15m
        labels: { severity: info }
        annotations:
          summary: No standby for the producer of {{ $labels.dataset }}
          description: Nobody takes over if the producer ends.

      # Can others see that the producer is alive? A heartbeat that is lost now and then does no harm.
      - alert: HollowcastHeartbeatsFailing
        expr: sum by (cluster, namespace, dataset) (increase(hollowcast_producer_heartbeat_failures_total[5m])) > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The producer of {{ $labels.dataset }} cannot write its heartbeats
          description: It looks dead to standbys and other writers, which may take over. Its log has the reason.

      # Could a new reader start?
      - alert: HollowcastVersionUnloadable
        expr: min by (cluster, namespace, dataset) (hollowcast_producer_version_loadable) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A new host cannot load the served version of {{ $labels.dataset }}
          description: Running readers keep their data, but new ones cannot start. The producer's log has the reason.

      # Are publishes refused?
      - alert: HollowcastPublishRefused
        expr: hollowcast_cycle_failing{reason="refused"} == 1
        labels: { severity: warning }
        annotations:
          summary: The new version of {{ $labels.dataset }} was refused
          description: A check found the records wrong. Readers keep the previous version.

      # Did the last cycle fail?
      - alert: HollowcastPublishFailing
        expr: hollowcast_cycle_failing{reason="failed"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot publish {{ $labels.dataset }}'
          description: The source or the store gives errors. Readers keep the previous version.

      # Does the source hang? No metric tells its schedule, so the limit is an hour if it was read often, and else a good day.
      # A feed without writes has nothing to read, and failed cycles have their own alerts. Without any read, the time counts from the start.
      - alert: HollowcastSourceStale
        expr: |
          (
            time() - max by (cluster, namespace, dataset) (max_over_time(hollowcast_producer_checked_timestamp_seconds[2d])) > 26 * 3600
              or time() - max by (cluster, namespace, dataset) (max_over_time(hollowcast_producer_checked_timestamp_seconds[2d])) > 3600
                and sum by (cluster, namespace, dataset) (changes(hollowcast_producer_checked_timestamp_seconds[2d])) > 100
              or time() - max by (cluster, namespace, dataset) (
                (hollowcast_producer_active == 1) * on (cluster, namespace, job, instance) group_left
                  max by (cluster, namespace, job, instance) (process_start_time_seconds)
              ) > 26 * 3600
                unless on (cluster, namespace, dataset) last_over_time(hollowcast_producer_checked_timestamp_seconds[2d])
          )
            and on (cluster, namespace, dataset) hollowcast_producer_active == 1
            unless on (cluster, namespace, dataset) (hollowcast_kv_feed_lag_seconds or hollowcast_cycle_failing == 1)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The source of {{ $labels.dataset }} was last read {{ $value | humanizeDuration }} ago
          description: Changes of the source do not reach the readers.

      # Do the writes of a streaming source reach the dataset? Refusals and failed cycles have their own alerts.
      - alert: HollowcastFeedBehind
        expr: |
          max by (cluster, namespace, dataset) (hollowcast_feed_lag_seconds > 300 or hollowcast_feed_lag_seconds and hollowcast_feed_held_up == 1)
            unless on (cluster, namespace, dataset) hollowcast_cycle_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.dataset }} is {{ $value | humanizeDuration }} behind its source'
          description: Readers lack the newest writes.

      # Does a slot fill the disk of PostgreSQL? The producer empties it beyond its limit, which would end the first condition each time.
      # A producer that drops the slot at its start has no sample of 0, and its last process may have had the same count.
      - alert: HollowcastPostgresWalRetained
        expr: |
          max by (cluster, namespace, dataset) (hollowcast_postgres_retained_wal_bytes) > 2^30
            or sum by (cluster, namespace, dataset) (
              increase(hollowcast_postgres_dropped_slots_total[1h]) > 0
                or (hollowcast_postgres_dropped_slots_total > 0 unless last_over_time(hollowcast_postgres_dropped_slots_total[1h] offset 1h))
                or (hollowcast_postgres_dropped_slots_total > 0
                  and on (cluster, namespace, job, instance) changes(process_start_time_seconds[1h]) > 0)
            )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The slot of {{ $labels.dataset }} retains much WAL, or was dropped for that
          description: The disk of PostgreSQL fills, and readers may lack the newest commits.

      # Does the store keep growing?
      - alert: HollowcastRetentionFailing
        expr: hollowcast_retention_failing == 1
        for: 6h
        labels: { severity: info }
        annotations:
          summary: Old versions of {{ $labels.dataset }} are not deleted
          description: The dataset takes more and more space in the store.

      # Does a rollout need a decision? Without a controller, only the readers know of it.
      - alert: HollowcastRolloutHalted
        expr: |
          max by (cluster, namespace, dataset) (hollowcast_rollout_state{state="halted"}) == 1
            # Readers whose namespace or cluster has lost its controller, or who have none anywhere.
            or max by (cluster, namespace, dataset) (
              hollowcast_dataset_hold_info{reason="halted"} == 1
                and on (cluster, namespace, dataset) last_over_time(hollowcast_rollout_state{state="halted"}[7d])
                unless on (cluster, namespace, dataset) hollowcast_rollout_state{state="halted"}
              or hollowcast_dataset_hold_info{reason="halted"} == 1
                and on (cluster, dataset) last_over_time(hollowcast_rollout_state{state="halted"}[7d])
                unless on (cluster, dataset) hollowcast_rollout_state{state="halted"}
              or hollowcast_dataset_hold_info{reason="halted"} == 1
                unless on (dataset) hollowcast_rollout_state{state="halted"}
            )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.dataset }} is halted
          description: All rings keep their versions until somebody promotes the rollout or takes it back.

      # Was a version bad? The next rollout may begin before Prometheus has seen the state.
      # A controller that decides at its start has no sample of 0. Without a controller, only the readers know of it.
      - alert: HollowcastRolloutTakenBack
        expr: |
          max by (cluster, namespace, dataset) (hollowcast_rollout_state{state="taken_back"}) == 1
            or sum by (cluster, namespace, dataset) (
              increase(hollowcast_rollout_decisions_total{decision="back"}[15m]) > 0
                or (hollowcast_rollout_decisions_total{decision="back"} > 0 unless last_over_time(hollowcast_rollout_decisions_total{decision="back"}[15m] offset 15m))
                or (hollowcast_rollout_decisions_total{decision="back"} > 0
                  and on (cluster, namespace, job, instance) changes(process_start_time_seconds[15m]) > 0)
            )
            # Readers whose namespace or cluster has lost its controller, or who have none anywhere.
            or max by (cluster, namespace, dataset) (
              hollowcast_dataset_hold_info{reason="taken_back"} == 1
                and on (cluster, namespace, dataset) last_over_time(hollowcast_rollout_state{state="taken_back"}[7d])
                unless on (cluster, namespace, dataset) hollowcast_rollout_state{state="taken_back"}
              or hollowcast_dataset_hold_info{reason="taken_back"} == 1
                and on (cluster, dataset) last_over_time(hollowcast_rollout_state{state="taken_back"}[7d])
                unless on (cluster, dataset) hollowcast_rollout_state{state="taken_back"}
              or hollowcast_dataset_hold_info{reason="taken_back"} == 1
                unless on (dataset) hollowcast_rollout_state{state="taken_back"}
            )
        labels: { severity: warning }
        annotations:
          summary: A version of {{ $labels.dataset }} was aborted
          description: Consumers have the version before it, which gets old until a good version follows. Check that one with `hollowcast diff`, and release it with `hollowcast unpin URL VERSION`.

      # Does the rollout advance? Without a controller, only the readers know of it.
      - alert: HollowcastRolloutWaiting
        expr: |
          min by (cluster, namespace, dataset) (hollowcast_rollout_overdue_seconds) > 900
            or max by (cluster, namespace, dataset) (hollowcast_rollout_state{state="running"}) == 1
              unless min by (cluster, namespace, dataset) (hollowcast_rollout_controller_failing) == 0
            # Readers whose namespace or cluster has lost its controller, or who have none anywhere.
            or max by (cluster, namespace, dataset) (
              hollowcast_dataset_hold_info{reason="rolling_out"} == 1
                and on (cluster, namespace, dataset) last_over_time(hollowcast_rollout_controller_failing[7d])
                unless on (cluster, namespace, dataset) hollowcast_rollout_controller_failing == 0
              or hollowcast_dataset_hold_info{reason="rolling_out"} == 1
                and on (cluster, dataset) last_over_time(hollowcast_rollout_controller_failing[7d])
                unless on (cluster, dataset) hollowcast_rollout_controller_failing == 0
              or hollowcast_dataset_hold_info{reason="rolling_out"} == 1
                unless on (dataset) hollowcast_rollout_controller_failing == 0
            )
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The rollout of {{ $labels.dataset }} waits for too long
          description: A check has no answer, or no controller works. Most consumers get no new versions.

      # Would a rollout hear the objection of each named reader?
      - alert: HollowcastFleetReportFailing
        expr: count by (cluster, namespace, dataset) (hollowcast_fleet_report_failing == 1)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Rollouts of {{ $labels.dataset }} cannot see {{ $value }} of its readers
          description: A version goes to everyone even if these readers refuse it. The log of each has the reason.

      # Does each mirror have what its source has? A process that has ended reports no lag.
      - alert: HollowcastMirrorBehind
        expr: |
          max by (cluster, namespace, job, dataset) (hollowcast_mirror_lag_seconds) > 300
            or (
              max by (cluster, namespace, job, dataset) (last_over_time(hollowcast_mirror_lag_seconds[1h]))
                unless max by (cluster, namespace, job, dataset) (hollowcast_mirror_lag_seconds)
                unless max by (cluster, namespace, job, dataset) (last_over_time(hollowcast_dataset_retired_timestamp_seconds[1h]))
            )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The mirror of {{ $labels.dataset }} is behind its source
          description: Its consumers get no new versions, and a promotion would lose them.

      # Does a mirror wait for a person?
      - alert: HollowcastMirrorRefusing
        expr: max by (cluster, namespace, job, dataset) (hollowcast_mirror_refusing) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The mirror of {{ $labels.dataset }} refuses its source
          description: The source is empty, damaged, replaced or not trusted. The mirror keeps its data.

      # Does each shard of the key-value store take writes?
      - alert: HollowcastKvNoMajority
        expr: |
          max by (cluster, namespace, job, group) (last_over_time(hollowcast_kv_has_majority[1d]))
            unless max by (cluster, namespace, job, group) (hollowcast_kv_has_majority) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Group {{ $labels.group }} of {{ $labels.job }} has no majority
          description: The group refuses writes until most of its nodes reach each other.

      # Would a shard survive the next failure? A leader reports the lag of each follower.
      - alert: HollowcastKvReplicaMissing
        expr: |
          count by (cluster, namespace, job, group) (max by (cluster, namespace, job, group, peer) (hollowcast_kv_lag_entries))
            >= sum by (cluster, namespace, job, group) (hollowcast_kv_has_majority)
            # The followers may run elsewhere. None is missing if the job has a replica for each leader and follower.
            unless on (job, group) sum by (job, group) (hollowcast_kv_has_majority)
              == sum by (job, group) (hollowcast_kv_leader) + count by (job, group) (hollowcast_kv_lag_entries)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A replica of group {{ $labels.group }} of {{ $labels.job }} is missing
          description: The next failure of a node can stop the writes of the group.

      # Do all replicas keep up?
      - alert: HollowcastKvReplicaBehind
        expr: hollowcast_kv_lag_entries > 10000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Node {{ $labels.peer }} is {{ $value }} entries behind in group {{ $labels.group }}
          description: Its eventual reads return old values.

      # Do leaders stay?
      - alert: HollowcastKvElections
        expr: max by (cluster, namespace, job, group) (delta(hollowcast_kv_term[15m])) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.group }} of {{ $labels.job }} keeps electing leaders
          description: Writes wait for each election, and some end with an unknown outcome.

      # Is there room for more keys?
      - alert: HollowcastKvDiskLow
        expr: hollowcast_kv_free_bytes < hollowcast_kv_disk_bytes / 4
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize1024 }}B of free space'
          description: Below `min_free_bytes`, the node refuses new values.

      # Does a node refuse values?
      - alert: HollowcastKvDiskFull
        expr: hollowcast_kv_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: A shard refuses new values unless most of its nodes have room. Reads and deletes go on.

      # Do writes reach the dataset?
      - alert: HollowcastKvFeedBehind
        expr: max by (cluster, namespace, dataset) (hollowcast_kv_feed_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The feed of {{ $labels.dataset }} is {{ $value | humanizeDuration }} behind
          description: Readers and the backup lack the newest writes.

      # Are certificates renewed?
      - alert: HollowcastKvCertificateExpiring
        expr: hollowcast_kv_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left
          description: Afterwards, all its connections are refused.
