-- The outbox of QueueTemplate.sendOnCommit, for MySQL 8.0 and MariaDB 10.6 or later.
CREATE TABLE IF NOT EXISTS raftqueue_outbox (
    seq          BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY,
    id           VARCHAR(128) NOT NULL, -- the idempotency key and the header outbox-id
    queue        VARCHAR(128) NOT NULL,
    order_key    VARCHAR(300),          -- rows with the same value are sent in the order of seq
    content_type TEXT NOT NULL,
    payload      LONGBLOB NOT NULL,
    options      LONGTEXT NOT NULL,     -- headers and send options, as JSON
    created_at   DATETIME(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6),
    error        LONGTEXT,              -- why the row is parked
    INDEX (queue, seq)                  -- leads past the rows of a full queue
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
