//! The values of all types, in a copy and in the stream.

use hollowcast_postgres_trials::Site;
use hollowcast_processes::with_servers;
use serde_json::{Value, json};

use crate::{assert_has, failure, success};

/// A column's type, a value as SQL, the field's type and label, and the value as `export` prints it.
const CASES: [(&str, &str, &str, &str); 39] = [
    ("bool", "true", "Bool", "true"),
    ("bool", "false", "Bool", "false"),
    ("smallint", "-32768", "Int16", "-32768"),
    ("int", "-2147483648", "Int32", "-2147483648"),
    ("bigint", "-9007199254740991", "Int64", "-9007199254740991"),
    ("real", "1.2345678", "Float32", "1.2345678"),
    ("real", "'-Infinity'", "Float32", r#""-Infinity""#),
    ("float8", "0.30000000000000004", "Float64", "0.30000000000000004"),
    ("float8", "'NaN'", "Float64", r#""NaN""#),
    ("numeric(15,2)", "-1234567890123.45", "Float64 decimal(15,2)", "-1234567890123.45"),
    ("numeric(5)", "'NaN'", "Float64 decimal(5,0)", r#""NaN""#),
    ("numeric(30,4)", "12345678901234567890.5", "Text decimal(30,4)", r#""12345678901234567890.5000""#),
    ("numeric(3,-2)", "12345", "Text decimal", r#""12300""#),
    ("numeric", "'Infinity'", "Text decimal", r#""Infinity""#),
    ("timestamptz", "'2026-03-04 06:06:07.5+01'", "Text timestamp(us,utc)", r#""2026-03-04T05:06:07.500Z""#),
    ("timestamptz", "'0044-03-15 12:00+00 BC'", "Text timestamp(us,utc)", r#""-0043-03-15T12:00:00Z""#),
    ("timestamp", "'-infinity'", "Text timestamp(us)", r#""-infinity""#),
    ("timestamp", "'12026-01-02 03:04:05.000006'", "Text timestamp(us)", r#""+12026-01-02T03:04:05.000006""#),
    ("date", "'0001-02-29 BC'", "Text date", r#""0000-02-29""#),
    ("date", "'infinity'", "Text date", r#""infinity""#),
    ("time", "'24:00'", "Text time(us)", r#""24:00:00""#),
    ("timetz", "'12:00+02'", "Text", r#""12:00:00+02""#),
    ("interval", "'1 day 2 hours'", "Text", r#""P1DT2H""#),
    (
        "uuid",
        "'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'",
        "Text uuid",
        r#""a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11""#,
    ),
    ("json", r#"'{ "a": [1, null] }'"#, "Text json", r#"{"a":[1,null]}"#),
    ("jsonb", "'null'", "Text json", "null"),
    ("bytea", r"'\x00ff10'", "Data", r#""AP8Q""#),
    ("text", "''", "Text", r#""""#),
    ("text", r"E'ü\t\\N\n🦀'", "Text", r#""ü\t\\N\n🦀""#),
    ("mood", "'calm'", "Text", r#""calm""#),
    ("price", "9.5", "Float64 decimal(6,2)", "9.5"),
    ("int[]", "'[0:1]={-1,2}'", "List(Int32)", "[-1,2]"),
    ("bool[]", "'{t,f}'", "List(Bool)", "[true,false]"),
    ("text[]", r#"ARRAY['NULL', '', 'a,"b"\{']"#, "List(Text)", r#"["NULL","","a,\"b\"\\{"]"#),
    ("text[]", "'{}'", "List(Text)", "[]"),
    ("bytea[]", r"ARRAY['\x00ff10'::bytea]", "List(Data)", r#"["AP8Q"]"#),
    ("price[]", "'{1.25}'", "List(Float64) decimal(6,2)", "[1.25]"),
    ("date[]", "'{0044-03-15 BC}'", "List(Text) date", r#"["-0043-03-15"]"#),
    ("box[]", "ARRAY[box '(1,1),(0,0)', box '(2,2),(0,0)']", "Text", r#""{(1,1),(0,0);(2,2),(0,0)}""#),
];

#[test]
fn each_type_keeps_its_values_whatever_the_settings_of_the_server() {
    with_servers(async {
        let columns: String = CASES.iter().zip(0..).map(|(case, at)| format!(", c{at} {}", case.0)).collect();
        let values: String = CASES.iter().map(|case| format!(", {}", case.1)).collect();
        let insert =
            |id: u32| format!("INSERT INTO cases VALUES ({id}{values}); INSERT INTO cases VALUES ({id} + 1)");
        let types = "CREATE TYPE mood AS ENUM ('calm'); CREATE DOMAIN amount AS numeric(6,2); CREATE DOMAIN price AS amount";
        let site =
            Site::new(&format!("{types}; CREATE TABLE cases (id int PRIMARY KEY{columns}); {}", insert(1)))
                .await?;
        for setting in [
            "TimeZone = 'Asia/Kolkata'",
            "DateStyle = 'German'",
            "IntervalStyle = 'postgres_verbose'",
            "extra_float_digits = -5",
            "bytea_output = 'escape'",
            "client_encoding = 'LATIN1'",
            "standard_conforming_strings = off",
        ] {
            site.sql(&format!("ALTER ROLE {} SET {setting}", site.name))?;
        }
        let producer = site.follow(&[]).await?;
        site.sql(&insert(3))?;
        let schema = site.published().await?.schema().clone();
        let structure = schema.structure(schema.types()[0].structure);
        let records = site.records("Cases")?;
        for ((declared, _, field_type, printed), field) in CASES.iter().zip(&structure.fields[1..]) {
            let value = match field.kind {
                hollowcast::schema::FieldKind::Group(group) => schema.optional_value(group).unwrap(),
                hollowcast::schema::FieldKind::Slot { .. } => field,
            };
            let label = schema.logical(structure, field).map_or_default(|label| format!(" {label}"));
            assert_eq!(schema.type_name(value.value_type().unwrap()) + &label, *field_type, "{declared}");
            let found: Vec<_> = records.iter().map(|record| record[&field.name].clone()).collect();
            let printed: Value = serde_json::from_str(printed)?;
            assert_eq!(found, [printed.clone(), Value::Null, printed, Value::Null], "{declared}");
        }
        assert_eq!((structure.fields.len(), producer.copies()?), (CASES.len() + 1, 1));
        Ok(())
    });
}

#[test]
fn keys_of_any_type_find_their_records() {
    with_servers(async {
        let site = Site::new(
            r"CREATE TABLE odd (a numeric, b float8, c timestamptz, d bytea, e int[], f jsonb, g bool, n int, PRIMARY KEY (a, b, c, d, e, f, g));
              INSERT INTO odd SELECT n + 0.50, 0.1, '0044-03-15 12:00:00.5+00 BC', '\x00', '{1,NULL}', '{}', true, n FROM generate_series(1, 3) n",
        )
        .await?;
        let producer = site.follow(&[]).await?;
        site.sql("DELETE FROM odd WHERE n = 1; UPDATE odd SET a = 2.5000, n = 20 WHERE n = 2; UPDATE odd SET b = 'NaN' WHERE n = 3")?;
        site.published().await?;
        let found: Vec<_> = site
            .records("Odd")?
            .iter()
            .map(|record| json!([record["a"], record["b"], record["n"]]))
            .collect();
        assert_eq!(found, [json!(["2.5", "0.1", 20]), json!(["3.5", "NaN", 3])]);
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn arrays_with_nulls_or_dimensions_are_refused_until_they_are_mended() {
    with_servers(async {
        let site = Site::new(
            "CREATE TABLE grids (id int PRIMARY KEY, cells int[]); INSERT INTO grids VALUES (7, '{{1},{2}}')",
        )
        .await?;
        let producer = site.start(&[])?;
        producer
            .logs("column cells of public.grids, in the row with the key 7: the array has several dimensions")
            .await?;
        site.sql("UPDATE grids SET cells = '{1,2}'")?;
        site.agrees("Grids", "grids").await?;
        site.sql("UPDATE grids SET cells = '{1,NULL}'")?;
        producer
            .logs(
                r#"the array contains a null; correct the row, or set source.columns = ["Grids=cells=json"]"#,
            )
            .await?;
        site.sql("UPDATE grids SET cells = '{3}'")?;
        site.agrees("Grids", "grids").await
    });
}

#[test]
fn the_user_chooses_other_types() {
    with_servers(async {
        let site = Site::new(
            r#"CREATE TABLE grids (id int PRIMARY KEY, cells float8[], names text[], flags bool[], raw int[], price numeric, sizes numeric[]);
               INSERT INTO grids VALUES (1, '{{1.5,NULL},{NaN,-2}}', '{"[",NULL,"\""}', '{t,NULL}', '{1,NULL}', 2.5, '{7}')"#,
        )
        .await?;
        let columns =
            "SOURCE_COLUMNS=Grids=cells=json,names=json,flags=json,raw=Text,price=Float64,sizes[]=Int8";
        success(site.produce(&[columns])?.arg("--check"))?;
        assert_has(
            &failure(site.produce(&["SOURCE_COLUMNS=cels=json"])?.arg("--check"))?,
            "names the column cels",
        );
        let _producer = site.follow(&[columns]).await?;
        site.agrees("Grids", "(SELECT id, cells, names, flags, raw::text, price, sizes FROM grids) chosen")
            .await
    });
}

#[test]
fn addresses_and_networks_get_their_labels_on_request() {
    with_servers(async {
        let site = Site::new(
            "CREATE TABLE routes (net inet PRIMARY KEY, block cidr, via inet, peers inet[], plain inet);
             INSERT INTO routes VALUES ('192.0.2.1', '192.0.2.0/24', '::ffff:192.0.2.9', '{::1}', '192.0.2.1/24')",
        )
        .await?;
        let producer = site.follow(&["SOURCE_COLUMNS=net=network,block=network,via=ip,peers[]=ip"]).await?;
        let spelled =
            "(SELECT net::text, block, replace(host(via), '::ffff:', '') via, peers, plain FROM routes) it";
        site.agrees("Routes", spelled).await?;
        site.sql("UPDATE routes SET net = '2001:db8::1', via = '192.0.2.9/24'")?;
        producer.logs("write the network 192.0.2.0/24 or the address 192.0.2.9").await?;
        site.sql("UPDATE routes SET via = '192.0.2.8'")?;
        site.agrees("Routes", spelled).await?;
        site.sql("UPDATE routes SET net = '2001:db8::2'")?;
        site.agrees("Routes", spelled).await
    });
}
