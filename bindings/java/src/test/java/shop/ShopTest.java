package shop;

import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import shop.ShopApplication.Checkout;
import shop.ShopApplication.Invoice;
import shop.ShopApplication.Order;
import streamkeeper.testkit.KafkaApi;
import streamkeeper.testkit.KafkaEffect;
import streamkeeper.testkit.KafkaSecurity;
import streamkeeper.testkit.TestCluster;
import streamkeeper.testkit.TopicRecord;
import streamkeeper.testkit.spring.EmbeddedStreamkeeper;

/** The application starts once, with its production settings, and each test gets clean data. */
@SpringBootTest(properties = {"spring.config.location=classpath:shop/", "BILLING_PASSWORD=secret"})
@EmbeddedStreamkeeper(topics = "orders", clean = true, security = @KafkaSecurity(users = {"shop", "billing=secret"}))
class ShopTest {
  private static final long CUSTOMER = 1001;
  private static final long ID = 1_876_543_210_987_654_321L;
  private static final TopicRecord INVOICE = TopicRecord.of(new Invoice(ID, 500)).longKey(CUSTOMER);

  @Autowired Checkout checkout;
  @Autowired TestCluster cluster;

  @Test
  void anOrderFromAnotherServiceIsBilled() {
    cluster.topic("orders").produce(TopicRecord.of(new Order(ID, 2)).longKey(CUSTOMER));
    cluster.topic("invoices").shouldHave(INVOICE);
    cluster.group("billing").shouldHaveNoLag();
  }

  @Test
  void aLostResponseCausesNoSecondInvoice() {
    cluster.faults().kafka(KafkaApi.PRODUCE).once().afterProcessing().inject(KafkaEffect.DISCONNECT);
    checkout.place(CUSTOMER, new Order(ID, 2));
    cluster.topic("orders").shouldHave(1);
    cluster.topic("invoices").shouldHave(INVOICE);
  }

  @Test
  void anAbortedOrderIsNotBilled() {
    assertThrows(IllegalArgumentException.class, () -> checkout.place(CUSTOMER, new Order(ID - 2, 1), new Order(ID - 1, 0)));
    checkout.place(CUSTOMER, new Order(ID, 2));
    cluster.topic("orders").readUncommitted().shouldHave(2);
    cluster.topic("invoices").shouldHave(INVOICE);
  }
}
