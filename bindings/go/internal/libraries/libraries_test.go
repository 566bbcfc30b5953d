package libraries

import (
	"database/sql"
	"database/sql/driver"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/cockroachdb/apd/v3"
	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/shopspring/decimal"

	"hollowcast"
	"hollowcast/hollowcasttest"
	"hollowcast/producer"
)

// byValue compares numbers by value. The package cmp finds the methods Equal of times and decimals by itself.
var byValue = cmp.Options{
	cmp.Comparer(func(a, b *big.Int) bool { return a.String() == b.String() }),
	cmp.Comparer(func(a, b *apd.Decimal) bool { return a == b || a != nil && b != nil && a.Cmp(b) == 0 }),
	cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b }),
	cmp.Comparer(func(a, b pgtype.Numeric) bool {
		return a == b || a.Int != nil && b.Int != nil && decimal.NewFromBigInt(a.Int, a.Exp).Equal(decimal.NewFromBigInt(b.Int, b.Exp))
	}),
	cmp.AllowUnexported(cents{}),
}

func equal(t *testing.T, found, expected any) {
	t.Helper()
	if difference := cmp.Diff(expected, found, byValue); difference != "" {
		t.Fatal(difference)
	}
}

func decoded[T any](t *testing.T, table *hollowcast.Table, key any) (found T) {
	t.Helper()
	record, ok := table.Get(key)
	if err := record.Decode(&found); err != nil || !ok {
		t.Fatalf("the %T %v: found %v, error %v", key, key, ok, err)
	}
	return found
}

// returnEqual reads each object by its key, and finds it by an index on each field that is stored as a single value.
func returnEqual(t *testing.T, dataset *hollowcasttest.Dataset, objects []object, indexed []string, options ...hollowcast.Option) {
	t.Helper()
	for _, name := range indexed {
		options = append(options, hollowcast.SortedIndex(name, "Object", name))
	}
	state := dataset.Open(options...).State()
	for _, given := range objects {
		equal(t, decoded[object](t, state.Table("Object"), given.ID), given)
		record, _ := state.Table("Object").Get(given.ID)
		for _, name := range indexed {
			value := reflect.ValueOf(given).FieldByName(name).Interface()
			if name == "IP" && given.IP == nil {
				value = nil // net.ParseIP returns a nil IP for a wrong text, so a search takes that for a mistake.
			}
			if !slices.Contains(slices.Collect(state.Index(name).Find(value)), record) {
				t.Fatalf("%s: %v does not find %v", name, value, record.Field(name))
			}
		}
	}
}

func TestSeededObjectsReturnEqualInTwoTimeZones(t *testing.T) {
	// A process reads its zone once.
	if zones := []string{"America/St_Johns", "Pacific/Auckland"}; !slices.Contains(zones, os.Getenv("TZ")) {
		for _, zone := range zones {
			child := exec.CommandContext(t.Context(), os.Args[0], "-test.run="+t.Name())
			child.Env = append(os.Environ(), "TZ="+zone)
			if output, err := child.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", zone, err, output)
			}
		}
		return
	}
	types, indexed := map[string]string{}, []string{}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[object]()) {
		stored := field.Tag.Get("stored")
		if types[field.Name] = stored; !strings.Contains(stored, "Object") && !strings.Contains(stored, "List") && stored != "map" {
			indexed = append(indexed, field.Name)
		}
	}
	objects := seeded(100, time.Local)
	dataset := hollowcasttest.New(t).Produce(producer.All(objects))
	returnEqual(t, dataset, objects, indexed, hollowcast.Require("Object", types))
	again, err := producer.Publish(t.Context(), dataset.URL, producer.All(seeded(100, time.UTC)), producer.StateDirectory(t.TempDir()))
	equal(t, []any{again, err}, []any{producer.Result{Version: 1}, nil})
}

// The files in testdata are what the producer of release 0.2.0 passes to the program for these objects.
func TestAReleasedDatasetKeepsItsTypes(t *testing.T) {
	dataset, objects := hollowcasttest.New(t), seeded(3, time.UTC)
	t.Setenv("HOLLOWCAST_STATE_DIR", t.TempDir())
	released := func() string {
		output, err := exec.CommandContext(t.Context(), os.Getenv("HOLLOWCAST_PROGRAM"), "publish", dataset.URL,
			"Object=testdata/released.jsonl", "--declare=testdata/released.txt").CombinedOutput()
		equal(t, err, nil)
		return string(output)
	}
	released()
	same, err := producer.Publish(t.Context(), dataset.URL, producer.All(objects))
	equal(t, []any{same, err}, []any{producer.Result{Version: 1}, nil})
	returnEqual(t, dataset, objects, []string{"PgText", "PgInt4", "PgUUID", "Decimal", "Apd", "Big", "Level", "Gofrs"})
	dataset.Produce(producer.Delete[object]([]uuid.UUID{objects[0].ID}))
	if output := released(); !strings.Contains(output, "(1 added, 0 removed, 0 changed), delta") {
		t.Fatal(output)
	}
}

// cents has nothing but the methods for database/sql.
type cents struct{ count int64 }

func (c cents) Value() (driver.Value, error) { return c.count, nil }
func (c *cents) Scan(value any) error        { c.count = value.(int64); return nil }

type keyed[K any] struct {
	Key  K `hollowcast:"key"`
	Rank int
}

// ascending checks that keys return equal, find their records, sort as given and can be deleted.
func ascending[K any](t *testing.T, keys ...K) {
	t.Run(fmt.Sprintf("%T", keys[0]), func(t *testing.T) {
		var records []keyed[K]
		for rank, key := range keys {
			records = append(records, keyed[K]{key, rank})
		}
		dataset := hollowcasttest.New(t).Produce(producer.All(records))
		consumer := dataset.Open(hollowcast.SortedIndex("keys", "Keyed", "Key"))
		sorted := slices.Collect(consumer.State().Index("keys").Range([]any{keys[0]}, nil))
		equal(t, len(sorted), len(keys))
		for rank, key := range keys {
			equal(t, decoded[keyed[K]](t, consumer.State().Table("Keyed"), key), records[rank])
			found, _ := consumer.State().Index("keys").Get(key)
			equal(t, found, sorted[rank])
			equal(t, sorted[rank].Field("Rank").Int(), int64(rank))
		}
		dataset.Produce(producer.Delete[keyed[K]](keys[:1]))
		equal(t, consumer.State().Table("Keyed").Len(), len(keys)-1)
	})
}

func TestKeysAreFoundAndSortByValue(t *testing.T) {
	early := time.Date(2026, 3, 4, 1, 0, 0, 0, time.FixedZone("", 7200))
	ascending(t, pgtype.UUID{Bytes: [16]byte{9}, Valid: true}, pgtype.UUID{Bytes: [16]byte{200}, Valid: true})
	ascending(t, decimal.New(-5, -1), decimal.New(900, -2), decimal.New(1, 2))
	ascending(t, apd.New(0, -9), apd.New(9, 0), apd.New(1, 20))
	ascending(t, big.NewInt(9), big.NewInt(100))
	ascending(t, sql.NullInt32{Int32: 9, Valid: true}, sql.NullInt32{Int32: 100, Valid: true})
	ascending(t, pgtype.Time{Microseconds: 0, Valid: true}, pgtype.Time{Microseconds: 1500e3, Valid: true})
	ascending(t, stamp{early}, stamp{early.Add(time.Millisecond).UTC()})
	ascending(t, early.AddDate(-2200, 0, 0), early.AddDate(-2100, 0, 0), early, early.AddDate(9000, 0, 0))
	type userID uuid.UUID
	ascending(t, userID{9}, userID{200})
	ascending(t, cents{9}, cents{100})
	ascending(t, net.IPv4(9, 0, 0, 1), net.IPv4(100, 0, 0, 1))
	ascending(t, net.HardwareAddr{9}, net.HardwareAddr{100})
	ascending(t, &url.URL{Scheme: "https", Host: "example.com"})
	ascending(t, slog.LevelInfo, slog.LevelWarn)
}

func TestTagsApplyToNullableTypes(t *testing.T) {
	type tagged struct {
		Price decimal.Decimal     `hollowcast:"key,decimal(9,2)"`
		Tax   decimal.NullDecimal `hollowcast:"decimal"`
		Day   sql.NullTime        `hollowcast:"date"`
		Raw   sql.NullString      `hollowcast:"json"`
	}
	given := tagged{Price: decimal.New(15, -1), Day: sql.NullTime{Time: time.Unix(86400, 0), Valid: true}}
	dataset := hollowcasttest.New(t).Produce(producer.All([]tagged{given}))
	table := dataset.Open().State().Table("Tagged")
	equal(t, decoded[tagged](t, table, given.Price), given)
	equal(t, decoded[tagged](t, table, hollowcast.Decimal("15e-1")), given)
	equal(t, fmt.Sprint(table.Get("1.50")), `{"Day":"1970-01-02","Price":"1.50","Raw":{"String":"","Valid":false}} true`)
}

func TestColumnsOfAFileDecodeIntoLibraryTypes(t *testing.T) {
	type item struct {
		Price decimal.Decimal
		Exact pgtype.Numeric
		Stock pgtype.Int4
		Name  sql.NullString
		Day   pgtype.Date
	}
	record := map[string]any{"id": 1, "price": 19.5, "exact": 7, "stock": 3, "name": "", "day": "1970-01-02"}
	equal(t, decoded[item](t, hollowcasttest.New(t).Publish("Item", "id", record).Open().State().Table("Item"), decimal.New(1, 0)), item{
		decimal.New(195, -1), pgtype.Numeric{Int: big.NewInt(7), Valid: true}, pgtype.Int4{Int32: 3, Valid: true},
		sql.NullString{Valid: true}, pgtype.Date{Time: time.Unix(86400, 0), Valid: true},
	})
}
