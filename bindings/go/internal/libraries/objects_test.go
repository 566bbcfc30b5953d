// Package libraries tests the types of real libraries. It is a module of its own, so that hollowcast has no dependencies.
package libraries

import (
	"database/sql"
	"log/slog"
	"math"
	"math/big"
	"math/rand"
	"net"
	"net/netip"
	"time"

	"github.com/cockroachdb/apd/v3"
	gofrs "github.com/gofrs/uuid/v5"
	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/lib/pq"
	"github.com/shopspring/decimal"
)

type line struct {
	Price decimal.Decimal
	Note  sql.NullString
}

type stamp struct{ time.Time }

// object has only types that the stored sample in testdata has too. The tag stored has the type of each field in a
// new dataset.
type object struct {
	ID          uuid.UUID                    `hollowcast:"key" stored:"uuid"`
	String      sql.NullString               `stored:"Text"`
	Byte        sql.NullByte                 `stored:"UInt8"`
	Int16       sql.NullInt16                `stored:"Int16"`
	Int32       sql.NullInt32                `stored:"Int32"`
	Int64       sql.NullInt64                `stored:"Int64"`
	Float64     sql.NullFloat64              `stored:"Float64"`
	Bool        sql.NullBool                 `stored:"Bool"`
	Time        sql.NullTime                 `stored:"timestamp(ns,utc)"`
	Wait        sql.Null[time.Duration]      `stored:"duration(ns)"`
	Line        sql.Null[line]               `stored:"Object.Line"`
	PgText      pgtype.Text                  `stored:"Text"`
	PgInt2      pgtype.Int2                  `stored:"Int16"`
	PgInt4      pgtype.Int4                  `stored:"Int32"`
	PgInt8      pgtype.Int8                  `stored:"Int64"`
	PgUint64    pgtype.Uint64                `stored:"UInt64"`
	PgFloat4    pgtype.Float4                `stored:"Float32"`
	PgFloat8    pgtype.Float8                `stored:"Float64"`
	PgBool      pgtype.Bool                  `stored:"Bool"`
	PgUUID      pgtype.UUID                  `stored:"uuid"`
	PgNumeric   pgtype.Numeric               `stored:"decimal"`
	PgDate      pgtype.Date                  `stored:"date"`
	PgTimestamp pgtype.Timestamp             `stored:"timestamp(ns,utc)"`
	PgInstant   pgtype.Timestamptz           `stored:"timestamp(ns,utc)"`
	PgTime      pgtype.Time                  `stored:"time(us)"`
	PgInterval  pgtype.Interval              `stored:"Object.Interval"`
	PgPoint     pgtype.Point                 `stored:"Object.Vec2"`
	NullUUID    uuid.NullUUID                `stored:"uuid"`
	NullDecimal decimal.NullDecimal          `stored:"decimal"`
	Gofrs       gofrs.UUID                   `stored:"uuid"`
	Decimal     decimal.Decimal              `stored:"decimal"`
	Apd         *apd.Decimal                 `stored:"decimal"`
	Big         *big.Int                     `stored:"decimal"`
	IP          net.IP                       `stored:"ip"`
	Socket      netip.AddrPort               `stored:"Text"`
	Level       slog.Level                   `stored:"Text"`
	Stamp       stamp                        `stored:"timestamp(ns,utc)"`
	Words       pq.StringArray               `stored:"List(Text)"`
	IDs         []uuid.UUID                  `stored:"List(uuid)"`
	Texts       []pgtype.Text                `stored:"List(Text)"`
	Counts      []sql.NullInt64              `stored:"List(Object.NullInt64)"`
	Lines       []line                       `stored:"List(Object.Line)"`
	Stock       map[uuid.UUID]pgtype.Int4    `stored:"map"`
	Prices      map[string][]decimal.Decimal `stored:"map"`
}

func maybe[T any](r *rand.Rand, value T) (zero T) {
	if r.Intn(4) == 0 {
		return zero
	}
	return value
}

func seeded(count int, zone *time.Location) (objects []object) {
	r := rand.New(rand.NewSource(7))
	n := func() int64 { return int64(r.Uint64()) >> r.Intn(64) }
	exponent := func() int32 { return r.Int31n(30) - 20 }
	word := func() string { return []string{"", "tea", "null", "<東京>", "a \"b\"\n"}[r.Intn(5)] }
	at := func() time.Time { return time.Unix(r.Int63n(1e11), r.Int63n(1e9)).In(zone) }
	id := func() uuid.UUID { return uuid.Must(uuid.NewRandomFromReader(r)) }
	price := func() decimal.Decimal { return decimal.New(n(), exponent()) }
	row := func() line { return line{price(), maybe(r, sql.NullString{String: word(), Valid: true})} }
	for range count {
		objects = append(objects, object{
			ID:          id(),
			String:      maybe(r, sql.NullString{String: word(), Valid: true}),
			Byte:        maybe(r, sql.NullByte{Byte: byte(n()), Valid: true}),
			Int16:       maybe(r, sql.NullInt16{Int16: int16(n()), Valid: true}),
			Int32:       maybe(r, sql.NullInt32{Int32: int32(n()), Valid: true}),
			Int64:       maybe(r, sql.NullInt64{Int64: n(), Valid: true}),
			Float64:     maybe(r, sql.NullFloat64{Float64: r.NormFloat64(), Valid: true}),
			Bool:        maybe(r, sql.NullBool{Bool: n() > 0, Valid: true}),
			Time:        maybe(r, sql.NullTime{Time: at(), Valid: true}),
			Wait:        maybe(r, sql.Null[time.Duration]{V: time.Duration(n()), Valid: true}),
			Line:        maybe(r, sql.Null[line]{V: row(), Valid: true}),
			PgText:      maybe(r, pgtype.Text{String: word(), Valid: true}),
			PgInt2:      maybe(r, pgtype.Int2{Int16: int16(n()), Valid: true}),
			PgInt4:      maybe(r, pgtype.Int4{Int32: int32(n()), Valid: true}),
			PgInt8:      maybe(r, pgtype.Int8{Int64: n(), Valid: true}),
			PgUint64:    maybe(r, pgtype.Uint64{Uint64: r.Uint64(), Valid: true}),
			PgFloat4:    maybe(r, pgtype.Float4{Float32: r.Float32(), Valid: true}),
			PgFloat8:    maybe(r, pgtype.Float8{Float64: r.Float64(), Valid: true}),
			PgBool:      maybe(r, pgtype.Bool{Bool: n() > 0, Valid: true}),
			PgUUID:      maybe(r, pgtype.UUID{Bytes: id(), Valid: true}),
			PgNumeric:   maybe(r, pgtype.Numeric{Int: big.NewInt(n()), Exp: exponent(), Valid: true}),
			PgDate:      maybe(r, pgtype.Date{Time: at().UTC().Truncate(24 * time.Hour), Valid: true}),
			PgTimestamp: maybe(r, pgtype.Timestamp{Time: at().UTC(), Valid: true}),
			PgInstant:   maybe(r, pgtype.Timestamptz{Time: at(), Valid: true}),
			PgTime:      maybe(r, pgtype.Time{Microseconds: r.Int63n(864e8), Valid: true}),
			PgInterval:  maybe(r, pgtype.Interval{Months: 2, Microseconds: n(), Valid: true}),
			PgPoint:     maybe(r, pgtype.Point{P: pgtype.Vec2{X: r.Float64()}, Valid: true}),
			NullUUID:    maybe(r, uuid.NullUUID{UUID: id(), Valid: true}),
			NullDecimal: maybe(r, decimal.NullDecimal{Decimal: price(), Valid: true}),
			Gofrs:       gofrs.UUID(id()),
			Decimal:     price(),
			Apd:         maybe(r, apd.New(n(), exponent())),
			Big:         maybe(r, new(big.Int).Lsh(big.NewInt(n()), 40)),
			IP:          maybe(r, net.IPv4(10, 0, byte(n()), 1)),
			Socket:      netip.AddrPortFrom(netip.IPv6Loopback(), uint16(n())),
			Level:       slog.Level(r.Intn(9)),
			Stamp:       stamp{at()},
			Words:       maybe(r, pq.StringArray{word()}),
			IDs:         []uuid.UUID{id(), {}},
			Texts:       []pgtype.Text{{}, {String: word(), Valid: true}},
			Counts:      []sql.NullInt64{{}, {Int64: n(), Valid: true}},
			Lines:       []line{row(), row()},
			Stock:       map[uuid.UUID]pgtype.Int4{id(): {}, id(): {Valid: true}},
			Prices:      map[string][]decimal.Decimal{word(): {price()}},
		})
	}
	return append(objects, object{
		PgNumeric: pgtype.Numeric{NaN: true, Valid: true}, Float64: sql.NullFloat64{Float64: math.Inf(1), Valid: true},
		PgDate:    pgtype.Date{InfinityModifier: pgtype.Infinity, Valid: true},
		PgInstant: pgtype.Timestamptz{InfinityModifier: pgtype.NegativeInfinity, Valid: true},
	})
}
