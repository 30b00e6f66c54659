package io.raftqueue.spring.internal.outbox;

import io.raftqueue.spring.internal.outbox.MySqlServer.Product;

/** MySQL through the driver of MariaDB. */
class MySqlByMariaDbDriverOutboxTest extends MySqlFamilyOutboxTest {
    MySqlByMariaDbDriverOutboxTest() {
        super(Product.MYSQL, Product.MARIADB);
    }
}
