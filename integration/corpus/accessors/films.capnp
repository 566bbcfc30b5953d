@0xd1c0a5e5b1a2c3d8;
using H = import "/hollowcast.capnp";

# Maps as the bridge and Parquet declare them. The type has the name of one in schema.capnp.
struct Item $H.key(["id"]) {
  id @0 :Int64;
  titles @1 :List(Title) $H.map("key") $H.logical("map(entries)");
  byYear @2 :List(Year) $H.logical("map(entries)");
  posters @3 :List(Poster) $H.logical("map(entries)");
  # These only have to compile.
  trees @4 :List(List(Tree)) $H.logical("map(entries)");
  keys @5 :List(Size) $H.logical("map(entries)");
  treesAsMap @6 :Bool;
  equal @7 :Bool;
  days @8 :List(List(Days)) $H.logical("map(entries)");
}
struct Title { key @0 :Text; value @1 :Text; }
struct Year { key @0 :Int32; value @1 :List(Title) $H.logical("map(entries)"); }
struct Poster { key @0 :Size; value @1 :Data; }
struct Size { width @0 :UInt16; }
struct Tree { key @0 :List(Tree) $H.logical("map(entries)"); value @1 :List(Tree) $H.logical("map(entries)"); }
struct Days { key @0 :Data; value @1 :List(Text) $H.logical("date"); }

struct Host $H.key(["ip"]) {
  ip @0 :Text $H.logical("ip");
  net @1 :Text $H.logical("network");
  peers @2 :List(Text) $H.set $H.logical("ip");
}
