package io.raftqueue.spring;

import io.raftqueue.spring.MySqlServer.Product;

/** MySQL through its own driver. */
class MySqlOutboxTest extends MySqlFamilyOutboxTest {
    MySqlOutboxTest() {
        super(Product.MYSQL, Product.MYSQL);
    }
}
