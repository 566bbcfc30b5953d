-- Describes the publication as JSON: a row for each table, or one without a table if it is empty; no row if it does not exist.
--
-- This must lock none of the application's tables. So it does without pg_publication_tables, pg_partition_tree and pg_get_expr, which do.
--
-- A `stamp` is only hashed. It changes whenever rows may have changed without a message in the stream. An `xmin` or a new `oid` shows a change
-- that was undone; the `xmin` of pg_class and pg_attribute would also show each GRANT. `OFFSET 0` makes the planner use an index.
WITH RECURSIVE publication AS (
    SELECT *, xmin AS version, to_jsonb(pg_publication) ->> 'pubgencols' = 's' AS has_generated FROM pg_publication WHERE pubname = $1
), schemas AS (
    SELECT entry.oid, pnnspid FROM publication, pg_publication_namespace entry WHERE pnpubid = publication.oid
), entries AS (
    SELECT entry.*, entry.xmin AS version FROM publication, pg_publication_rel entry WHERE prpubid = publication.oid
), named (oid) AS (
    SELECT prrelid FROM publication, entries WHERE NOT puballtables
    UNION
    SELECT class.oid
    FROM publication, pg_class class
    WHERE (puballtables OR EXISTS (SELECT FROM schemas)) AND class.oid >= 16384 AND relkind IN ('r', 'p') AND relpersistence = 'p'
        AND CASE WHEN puballtables
            -- Beside all tables, an entry is an exception.
            THEN NOT (pubviaroot AND relispartition) AND class.oid NOT IN (SELECT prrelid FROM entries)
            ELSE relnamespace IN (SELECT pnnspid FROM schemas) END
), below (oid) AS (
    -- The partitions of the named tables, at any depth.
    SELECT inhrelid FROM named, LATERAL (SELECT * FROM pg_inherits WHERE inhparent = named.oid OFFSET 0) link
    WHERE NOT inhdetachpending AND (SELECT relispartition FROM pg_class WHERE oid = inhrelid)
    UNION
    SELECT inhrelid FROM below, LATERAL (SELECT * FROM pg_inherits WHERE inhparent = below.oid OFFSET 0) link WHERE NOT inhdetachpending
), listed AS (
    SELECT class.*, entry.oid AS entry, entry.version, prattrs::int2[], prqual
    FROM publication, (SELECT oid FROM named UNION SELECT oid FROM below) found
    CROSS JOIN LATERAL (SELECT oid, relname, relnamespace, relkind, relispartition FROM pg_class WHERE oid = found.oid OFFSET 0) class
    -- A schema is published without filters.
    LEFT JOIN entries entry ON prrelid = class.oid AND relnamespace NOT IN (SELECT pnnspid FROM schemas)
    WHERE CASE WHEN pubviaroot THEN class.oid NOT IN (SELECT oid FROM below) ELSE relkind <> 'p' END
), spellings (type, stamp) AS NOT MATERIALIZED (
    -- The built-in types whose text depends on more than the value. Each subquery runs once at most, and only if a column has such a type.
    SELECT oid, CASE
        WHEN typname = 'money' THEN (
            SELECT concat(reset_val, ARRAY(
                SELECT xmin::text FROM pg_db_role_setting
                WHERE setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
                    AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = session_user)) AND setconfig::text LIKE '%lc_monetary=%'
                ORDER BY setdatabase, setrole))
            FROM pg_settings WHERE name = 'lc_monetary')
        WHEN typname IN ('regrole', 'aclitem') THEN (
            SELECT sum(hashtextextended(rolname, oid::int8))::text FROM pg_roles)
        WHEN typname = 'regclass' THEN (
            SELECT sum(hashtextextended(concat(relname, ' ', space.oid, ' ', space.xmin, ' ', row_type.xmin), class.oid::int8))::text
            FROM pg_class class JOIN pg_namespace space ON space.oid = relnamespace LEFT JOIN pg_type row_type ON row_type.oid = reltype
            WHERE nspname !~ '^pg_')
        ELSE (
            SELECT sum(hashtextextended(concat(object.xmin, ' ', space.xmin), object.oid::int8))::text
            FROM pg_namespace space, (
                SELECT oid, xmin, oid FROM pg_namespace
                UNION ALL SELECT oid, xmin, typnamespace FROM pg_type
                UNION ALL SELECT oid, xmin, pronamespace FROM pg_proc
                UNION ALL SELECT oid, xmin, oprnamespace FROM pg_operator
                UNION ALL SELECT oid, xmin, collnamespace FROM pg_collation
                UNION ALL SELECT oid, xmin, cfgnamespace FROM pg_ts_config
                UNION ALL SELECT oid, xmin, dictnamespace FROM pg_ts_dict) object (oid, xmin, space)
            WHERE space.oid = object.space AND nspname !~ '^pg_')
        END
    FROM pg_type
    WHERE typnamespace = 'pg_catalog'::regnamespace AND (typname IN ('money', 'aclitem') OR starts_with(typname, 'reg'))
)
SELECT
    json_build_object(
        'has_all_operations', pubinsert AND pubupdate AND pubdelete AND pubtruncate,
        'is_via_root', pubviaroot,
        'stamp', concat(publication.oid, ' ', publication.version, ARRAY(SELECT oid FROM schemas ORDER BY 1))),
    described.json
FROM publication
LEFT JOIN LATERAL (
    SELECT class.oid, json_build_object(
        'oid', class.oid::int8,
        'schema', (SELECT nspname FROM pg_namespace WHERE oid = class.relnamespace),
        'name', class.relname,
        'filter', CASE WHEN prqual IS NOT NULL THEN json_build_object(
            'entry', entry::int8,
            'columns', ARRAY(
                SELECT attname FROM pg_attribute
                WHERE attrelid = class.oid AND strpos(prqual::text, concat(':varattno ', attnum, ' ')) > 0 ORDER BY attnum)) END,
        'has_column_list', prattrs IS NOT NULL,
        'is_partitioned', class.relkind = 'p',
        'is_partition', class.relispartition,
        'has_row_security', row_security_active(class.oid),
        'may_use_schema', has_schema_privilege(class.relnamespace, 'USAGE') IS TRUE,
        'columns', columns.published,
        'generated', columns.generated,
        'stamp', concat(entry, ' ', class.version, ARRAY(
            -- All types within those of the columns.
            WITH RECURSIVE within (oid) AS (
                SELECT unnest(columns.types)
                UNION
                SELECT inside.oid
                FROM within, LATERAL (SELECT * FROM pg_type WHERE oid = within.oid OFFSET 0) type, LATERAL (
                    SELECT typbasetype WHERE typtype = 'd'
                    UNION ALL SELECT typelem WHERE typelem <> 0
                    UNION ALL SELECT atttypid FROM pg_attribute WHERE typtype = 'c' AND attrelid = typrelid AND attnum > 0
                    UNION ALL SELECT rngsubtype FROM pg_range WHERE typtype IN ('r', 'm') AND type.oid IN (rngtypid, rngmultitypid)) inside (oid))
            SELECT concat(type.oid, ' ', CASE
                WHEN typtype = 'e' THEN ARRAY(SELECT concat(oid, ' ', xmin) FROM pg_enum WHERE enumtypid = type.oid ORDER BY oid)::text
                WHEN typtype = 'c' THEN ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 ORDER BY attnum)::text
                WHEN type.oid >= 16384 THEN (SELECT concat(probin, ' ', prosrc) FROM pg_proc WHERE oid = typoutput)
                ELSE (SELECT stamp FROM spellings WHERE spellings.type = type.oid) END)
            FROM within, LATERAL (SELECT * FROM pg_type WHERE oid = within.oid OFFSET 0) type
            ORDER BY type.oid)),
        'parts', parts.leaves,
        'links', parts.links) AS json
    FROM listed class, LATERAL (
        SELECT
            coalesce(json_agg(json_build_object(
                'name', attname,
                'declared', json_build_array(atttypid::int8, atttypmod),
                'base', base.oid::int8,
                'modifier', base.modifier,
                'arrays', base.arrays,
                'has_commas', base.typdelim = ',',
                'may_read', has_column_privilege(class.oid, attnum, 'SELECT') IS TRUE,
                'stamp', attnum) ORDER BY attnum) FILTER (WHERE is_published), '[]') AS published,
            array_agg(atttypid) FILTER (WHERE is_published) AS types,
            coalesce(json_agg(attname ORDER BY attnum) FILTER (WHERE NOT is_published AND prattrs IS NULL), '[]') AS generated
        FROM pg_attribute,
            LATERAL (SELECT coalesce(attnum = ANY (prattrs), attgenerated = '' OR (attgenerated = 's' AND has_generated), false)) choice (is_published),
            LATERAL (
                -- Goes through domains and arrays to the type of the single values.
                WITH RECURSIVE step (oid, modifier, arrays, depth) AS (
                    SELECT atttypid, atttypmod, 0, 0
                    UNION ALL
                    SELECT
                        CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END,
                        CASE typtype WHEN 'd' THEN typtypmod ELSE modifier END,
                        arrays + (typtype <> 'd')::int,
                        depth + 1
                    FROM step, LATERAL (SELECT * FROM pg_type WHERE oid = step.oid OFFSET 0) wrapper
                    WHERE typtype = 'd' OR typoutput = 'array_out'::regproc)
                SELECT *, (SELECT typdelim FROM pg_type WHERE oid = step.oid) FROM step ORDER BY depth DESC LIMIT 1) base
        WHERE attrelid = class.oid AND attnum > 0 AND NOT attisdropped
    ) columns, LATERAL (
        WITH RECURSIVE tree (oid) AS (
            SELECT class.oid
            UNION ALL
            SELECT inhrelid FROM tree, LATERAL (SELECT * FROM pg_inherits WHERE inhparent = tree.oid OFFSET 0) link
            WHERE class.relkind = 'p' AND NOT inhdetachpending)
        SELECT
            json_agg(json_build_object(
                'oid', part.oid::int8,
                'name', part.oid::regclass,
                'is_logged', part.relkind IN ('r', 'p') AND part.relpersistence = 'p',
                'identity', part.relreplident,
                'key', ARRAY(
                    SELECT (SELECT attname FROM pg_attribute WHERE attrelid = part.oid AND attnum = key.indkey[place])
                    FROM generate_series(0, key.indnkeyatts - 1) place ORDER BY place),
                'spare_index', CASE WHEN key.indexrelid IS NULL THEN (
                    SELECT (SELECT relname FROM pg_class WHERE oid = indexrelid)
                    FROM pg_index
                    WHERE indrelid = part.oid AND indisunique AND indimmediate AND indisvalid AND indpred IS NULL AND indexprs IS NULL
                        AND NOT EXISTS (
                            SELECT FROM pg_attribute WHERE attrelid = part.oid AND attnum = ANY (indkey[0:indnkeyatts - 1]) AND NOT attnotnull)
                    ORDER BY indnkeyatts, indexrelid LIMIT 1) END,
                -- From release 18 on, a replica identity may not contain generated columns that are left out.
                'forbids_full_identity', prattrs IS NOT NULL OR (has_generated IS NOT NULL AND EXISTS (
                    SELECT FROM pg_attribute
                    WHERE attrelid = part.oid AND NOT attisdropped AND (attgenerated = 'v' OR (attgenerated = 's' AND NOT has_generated)))),
                -- While a key was dropped, rows may have shared it. Its constraint outlasts REINDEX CONCURRENTLY.
                'stamp', concat(part.relfilenode, ' ', coalesce(
                    (SELECT min(oid) FROM pg_constraint WHERE conrelid = part.oid AND conindid = key.indexrelid AND contype IN ('p', 'u')),
                    key.indexrelid))
            ) ORDER BY part.oid <> class.oid, part.oid) FILTER (WHERE part.oid = class.oid OR part.relkind <> 'p') AS leaves,
            -- A stamp of what ties each part to its parent, and to a published schema.
            string_agg(concat(
                ARRAY(SELECT xmin::text FROM pg_inherits WHERE inhrelid = part.oid AND part.relispartition),
                ARRAY(
                    SELECT xmin::text FROM pg_depend
                    WHERE EXISTS (SELECT FROM schemas) AND classid = 'pg_class'::regclass AND objid = part.oid
                        AND refclassid = 'pg_namespace'::regclass)), '' ORDER BY part.oid) AS links
        FROM tree
        CROSS JOIN LATERAL (SELECT * FROM pg_class WHERE oid = tree.oid OFFSET 0) part
        LEFT JOIN LATERAL (
            SELECT * FROM pg_index
            WHERE indrelid = part.oid AND indimmediate AND CASE part.relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
            OFFSET 0) key ON true
    ) parts
) described ON true
ORDER BY described.oid
