@0xd1c0a5e5b1a2c3d6;
using H = import "/hollowcast.capnp";

enum Kind { film @0; shortFilm @1; unrecognized @2; byName @3; class @4; }

struct Item $H.key(["id"]) {
  id @0 :Int64;
  title @1 :Text $H.name("the \"title\" */ `\\u000a");
  tiny @2 :Int8 = -5;
  huge @3 :UInt64;
  ratio @4 :Float32;
  flag @5 :Bool;
  blob @6 :Data;
  kind @7 :Kind;
  motto @8 :Text = "none";
  year :group { union { none @9 :Void; value @10 :Int32; } }
  size :group { width @11 :UInt16; depth @12 :UInt8; }
  shape :union { dot @13 :Void; line @14 :Float64; box :group { side @15 :UInt32; label @16 :Text; } }
  node @17 :Node;
  grid @18 :List(List(Int16));
  kinds @19 :List(Kind) $H.set;
  numbers @20 :List(Int32) $H.set;
  days @21 :List(Text) $H.set $H.logical("date");
  nodes @22 :List(Node) $H.map("name");
  stock @23 :List(Count) $H.logical("map");
  state @24 :Text $H.references("State");
  sales @25 :List(SaleKey) $H.references("Sale");
  at @26 :Text $H.logical("timestamp(us,utc)");
  local @27 :Text $H.logical("timestamp(s)");
  opens @28 :Text $H.logical("time(ms)");
  took @29 :Int64 $H.logical("duration(ms)");
  price @30 :Float64 $H.logical("decimal(9,2)");
  total @31 :Text $H.logical("decimal(30,4)");
  uuid @32 :Text $H.logical("uuid");
  extra @33 :Text $H.logical("json");
  packed @34 :Text $H.logical("bytes");
  plain @35 :Text $H.logical("bytes(utf8)");
  narrow @36 :Int64 $H.logical("int(16)");
  single @37 :Float64 $H.logical("float(32)");
  notes @38 :List(List(Text));
  odd @39 :Odd;
  later @40 :Text;

  struct Node { name @0 :Text; next @1 :Node; }
  struct Count { key @0 :Text; value @1 :Int64; }
  struct SaleKey { note @0 :Text; day @1 :UInt16; shop @2 :Text; }
}

struct State $H.key(["code"]) { code @0 :Text; }
struct Sale $H.key(["shop", "day"]) { shop @0 :Text; day @1 :UInt16; amount @2 :Int32; }
struct Tables $H.key([]) { word @0 :Text; }

struct String $H.key(["type", "class", "t", "ok", "table", "in.time", "found", "record", "java", "hollowcast", "data"]) {
  type @0 :Kind;
  class @1 :Bool;
  t @2 :Text $H.logical("uuid");
  ok @3 :Text $H.logical("timestamp(ms,utc)");
  table @4 :Text $H.logical("decimal(20,2)");
  in :group { time @5 :Text $H.logical("time(s)"); }
  found @6 :Int64 $H.logical("duration(s)");
  record @7 :Int64 $H.logical("decimal(9,0)");
  java @8 :Text $H.logical("bytes");
  hollowcast @9 :UInt64;
  data @10 :Data;
}

# These only have to compile.
struct Odd {
  a @0 :ItemTable;
  b @1 :ItemNode;
  c @2 :Require;
  d @3 :Buffer;
  e @4 :Object;
  f @5 :KindByName;
  g @6 :List(Void);
  h @7 :List(Data) $H.set;
  i @8 :List(Tree) $H.logical("map");
  j @9 :List(ByData) $H.map("inner.bytes");
  k @10 :List(List(Pair)) $H.logical("map");
  l @11 :Void;
  m @12 :List(Pair) $H.logical("map(entries)");
}
struct ItemTable { x @0 :Bool; }
struct ItemNode { x @0 :Bool; }
struct Require { x @0 :Bool; }
struct Buffer { x @0 :Bool; }
struct Object { x @0 :Bool; }
struct KindByName { x @0 :Bool; }
struct Tree { key @0 :Text; value @1 :List(Tree) $H.logical("map"); }
struct Pair { key @0 :Text; value :group { left @1 :Bool; right @2 :Bool; } }
struct ByData { inner :group { bytes @0 :Data; } }
