@0x9fe7f77a4a9e0091;
# The object `hints/controller`: a controller's view of the active rollout, for people. No decision depends on it.

struct Assessment {
  controller @0 :Text;
  atMs @1 :UInt64;
  # Milliseconds since 1970-01-01 UTC, by the controller's clock.

  rollout @2 :UInt64;
  reached @3 :UInt32;
  # As in the log.

  watchedMs @4 :UInt64;
  # Since the controller first saw the rollout in this ring.

  isCounting @5 :Bool;
  remainingMs @6 :UInt64;
  # Whether the ring's wait has begun, and the rest of it.

  verdicts @7 :List(Verdict);

  reportsUrl @8 :Text;
  # The URL in whose folder `fleet/` the controller reads reports: "." for this dataset, and empty if unknown.
}

struct Verdict {
  check @0 :Text;
  answer @1 :Answer;
  reason @2 :Text;
}

enum Answer {
  proceed @0;
  wait @1;
  halt @2;
  back @3;
}
