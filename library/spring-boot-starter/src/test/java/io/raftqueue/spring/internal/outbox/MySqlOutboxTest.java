package io.raftqueue.spring.internal.outbox;

import io.raftqueue.spring.internal.outbox.MySqlServer.Product;

/** MySQL through its own driver. */
class MySqlOutboxTest extends MySqlFamilyOutboxTest {
    MySqlOutboxTest() {
        super(Product.MYSQL, Product.MYSQL);
    }
}
