package io.raftqueue.spring.internal.outbox;

import io.raftqueue.spring.internal.outbox.MySqlServer.Product;

/** MariaDB through the driver of MySQL, which reports it as MySQL 5.5. */
class MariaDbByMySqlDriverOutboxTest extends MySqlFamilyOutboxTest {
    MariaDbByMySqlDriverOutboxTest() {
        super(Product.MARIADB, Product.MYSQL);
    }
}
