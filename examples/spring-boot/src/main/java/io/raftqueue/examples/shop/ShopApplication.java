package io.raftqueue.examples.shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/**
 * Accepts orders over HTTP, and ships and bills them, including those accepted before a crash.
 *
 * <pre>
 * java -jar examples/spring-boot/target/shop.jar
 * curl -H Content-Type:application/json -d '{"id":"A-1","cents":990}' localhost:8080/orders
 * </pre>
 */
@SpringBootApplication
public class ShopApplication {
    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }
}
