package shop;

import com.google.gson.Gson;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Takes orders and writes an invoice for each, in transactions. Its settings are in resources/shop. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({ShopApplication.Checkout.class, ShopApplication.Billing.class})
class ShopApplication {
  private static final Gson JSON = new Gson();

  record Order(long id, int quantity) {}

  record Invoice(long orderId, long cents) {}

  record Checkout(KafkaTemplate<Long, String> kafka) {
    /** Places all of the orders or none. */
    void place(long customer, Order... orders) {
      kafka.executeInTransaction(transaction -> {
        for (Order order : orders) {
          if (order.quantity() < 1) throw new IllegalArgumentException("Order " + order.id() + " is empty");
          transaction.send("orders", customer, JSON.toJson(order)).join();
        }
        return orders.length;
      });
    }
  }

  record Billing(KafkaTemplate<Long, String> kafka) {
    private static final long PRICE_CENTS = 250;

    /** The first invoice creates its topic. */
    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(ConsumerRecord<Long, String> record) {
      Order order = JSON.fromJson(record.value(), Order.class);
      kafka.send("invoices", record.key(), JSON.toJson(new Invoice(order.id(), order.quantity() * PRICE_CENTS)));
    }
  }
}
