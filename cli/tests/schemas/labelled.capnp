@0xe3b6c07d91a45f28;
using Hollowcast = import "/hollowcast.capnp";

struct Booking $Hollowcast.key(["id"]) {
  id @0 :Text $Hollowcast.logical("uuid");
  days @1 :List(Text) $Hollowcast.set $Hollowcast.logical("date");
  prices @2 :List(List(Float64)) $Hollowcast.logical("decimal(5,2)");
  notes @3 :List(Note) $Hollowcast.logical("map");

  struct Note {
    key @0 :Text;
    value @1 :Text $Hollowcast.logical("json");
  }
}
