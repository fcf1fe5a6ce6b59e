-- SPDX-License-Identifier: Apache-2.0
-- The tables of one weir topic. Run this in one transaction, such as with
-- psql --single-transaction. If weir's role does not own the tables, grant:
--
--   GRANT SELECT, DELETE ON @outbox TO weir;
--   GRANT SELECT, INSERT, DELETE ON @log TO weir;
--   GRANT SELECT, UPDATE ON @head TO weir;
--
-- An application needs only:
--
--   GRANT INSERT ON @outbox TO application;

-- The outbox. An application inserts rows in its own transactions, and weir
-- moves them to the log once they are committed. A row goes to `partition`
-- modulo the number of partitions. Without one, a hash of `key`, or else of
-- `channel`, selects the partition; with source.publish, only the channel does.
-- Vacuum does not truncate the table, because inserts would have to wait for
-- that. With '{"weir-end": true}' in `headers`, the event ends its channel's
-- stream. The constraints refuse the rows that weir could not deliver. They
-- use concat() so that `payload` can be altered to json or jsonb. After a
-- failover, `inserted` tells a new row from a lost one with the same `id`.
CREATE TABLE IF NOT EXISTS @outbox (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    channel text,
    payload text NOT NULL,
    key text,
    headers jsonb CHECK (jsonb_typeof(headers) = 'object'),
    partition integer,
    inserted timestamptz DEFAULT now()@constraints,
    CONSTRAINT channel_is_valid CHECK (@channel),
    CONSTRAINT key_and_headers_have_at_most_512_kb CHECK (
        octet_length(convert_to(concat(channel, key, headers), 'UTF8'))
            <= 524288),
    CONSTRAINT payload_has_at_most_240_kb CHECK (
        octet_length(convert_to(concat(payload), 'UTF8')) <= 245760),
    CONSTRAINT payload_is_json CHECK (CASE concat(payload)
        WHEN '' THEN @removals ELSE payload::json IS NOT NULL END),
    -- Reduced to its brackets, the payload has at most 128 levels.
    CONSTRAINT payload_is_not_too_deep CHECK (CASE
        WHEN octet_length(concat(payload)) - octet_length(
            replace(replace(concat(payload), '[', ''), '{', '')) <= 128 THEN true
        ELSE NOT jsonb_path_exists(('[' || replace(translate(regexp_replace(
            concat(payload), E'"(?:[^"\\\\]|\\\\.)*"|[^][{}"]+', '', 'g'),
            '{}', '[]'), '][', '],[') || ']')::jsonb, 'strict $.**{129}') END)@end
) WITH (autovacuum_vacuum_scale_factor = 0,
        autovacuum_vacuum_threshold = 1000,
        vacuum_truncate = false);

-- The log. Within a partition, numbers are consecutive and become visible in
-- their order, so a reader may ask for the numbers above the last that it has.
-- `headers` holds names and values in turn.
CREATE TABLE @log (
    number bigint NOT NULL,
    time timestamptz NOT NULL DEFAULT clock_timestamp(),
    partition integer NOT NULL,
    channel text,
    key bytea,
    unique_key text COLLATE "C",
    headers bytea[],
    payload bytea NOT NULL,
    PRIMARY KEY (partition, number)
);

CREATE UNIQUE INDEX ON @log (unique_key, partition)
    WHERE unique_key IS NOT NULL;

-- One row for each partition. Whoever appends to the log locks the row and
-- raises `last`. Every cell trims the log by this `retention`, whatever its own
-- setting is. Change it with UPDATE; NULL keeps records for ever.
CREATE TABLE @head (
    partition integer PRIMARY KEY,
    last bigint NOT NULL DEFAULT 0,
    retention interval
) WITH (fillfactor = 20);

-- The version of these three tables. Without this comment it is 1.
COMMENT ON TABLE @head IS 'weir format 1';

INSERT INTO @head (partition, retention)
    SELECT generate_series(0, @partitions - 1), @retention;
