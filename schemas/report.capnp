@0xa94e7ff9c75e21ca;
# The reports of named consumers. Only people and the controllers of rollouts read them.

struct Report {
  name @0 :Text;
  host @1 :Text;
  ring @2 :Text;
  place @3 :UInt16;
  # In hundredths of a percent.
  dataset @4 :Data;
  # The 16 bytes of the dataset's identity.
  version @5 :UInt64;
  # The served version; 0 if there is none.
  trouble @6 :Trouble;
  # Null if there is none.
  lastError @7 :Text;
  # Null if the last refresh succeeded.
  intervalMs @8 :UInt64;
  uptimeMs @9 :UInt64;
  signatures @10 :Signatures;
  attempt @11 :UInt64;
  # The attempt that created the served version, whose number can repeat. 0 if it is not reported.
  troubleAttempt @12 :UInt64;
  # The same for the version of the trouble.
  paceMs @13 :UInt64;
  # The shortest time between two new versions. 0 if there is none.
  namedFields @14 :Text;
  # The fields that the program reads, as JSON: {"Item":["Item.price"]}. Null if it does not say.
  readsOtherFields @15 :Bool;
  # Whether it may read more than those.
  unconfirmedMs @16 :UInt64;
  # The time since the log last showed the served version as the consumer's target. 0 if it is not reported.
  readsPackedSnapshots @17 :Bool;
  # Unused: every consumer can read packed snapshots.
  neededFields @18 :Text;
  # The fields that a version must populate for the consumer to accept it, in the form of namedFields. Null for none.
  presentFields @19 :Text;
  # The same for the fields that only have to be in the schema.

  enum Signatures {
    unknown @0;
    # The report does not say.
    checked @1;
    unchecked @2;
  }
}

struct Trouble {
  version @0 :UInt64;
  kind @1 :Kind;
  message @2 :Text;

  enum Kind {
    refused @0;
    died @1;
    complained @2;
  }
}

struct Journal {
  # The file in the state directory that a named consumer leaves to its next start.

  id @0 :UInt64;
  # Names the report.
  program @1 :UInt64;
  # Changes with the executable.
  dataset @2 :Data;
  onProbation @3 :UInt64;
  # The version that is blamed if the process dies now; 0 if there is none.
  proven @4 :UInt64;
  # The newest version that was served for a minute.
  deaths @5 :List(UInt64);
  # The blamed version of each recent death.
  trouble @6 :Trouble;
  attempts @7 :List(UInt64);
  # Pairs of a version and the attempt that created it. After a restore from a backup, another attempt can have the number.
}
