package io.raftqueue.spring;

import io.raftqueue.spring.MySqlServer.Product;

/** MySQL through the driver of MariaDB. */
class MySqlByMariaDbDriverOutboxTest extends MySqlFamilyOutboxTest {
    MySqlByMariaDbDriverOutboxTest() {
        super(Product.MYSQL, Product.MARIADB);
    }
}
