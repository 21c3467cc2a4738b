package orders;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.spring.annotation.ConsumeMode;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.annotation.RocketMQTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionState;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Component;

/**
 * An application with the settings of docs/start/connect.md, which sends four kinds of messages until its input ends.
 * It prints "ready" when each kind has arrived, and at its end one line of counts for each topic.
 */
@SpringBootApplication
public class ShopApp {
    private static final Map<String, Ledger> LEDGERS = new TreeMap<>(
        Map.of("Orders", new Ledger(), "Steps", new Ledger(), "Reminders", new Ledger(), "Payments", new Ledger()));
    private static final CountDownLatch SILENT_TOPICS = new CountDownLatch(LEDGERS.size());

    /** What became of the messages of one topic. A message's body is its number. */
    private static final class Ledger {
        final AtomicInteger next = new AtomicInteger();
        final AtomicInteger failed = new AtomicInteger();
        final Set<Integer> due = ConcurrentHashMap.newKeySet();
        final Set<Integer> received = ConcurrentHashMap.newKeySet();
        /** The first arrivals from each queue. */
        final Map<String, List<Integer>> queues = new TreeMap<>();

        synchronized void receive(MessageExt message) {
            int number = Integer.parseInt(new String(message.getBody()));
            if (received.isEmpty()) {
                SILENT_TOPICS.countDown();
            }
            if (received.add(number)) {
                queues.computeIfAbsent(message.getBrokerName() + message.getQueueId(), it -> new ArrayList<>()).add(number);
            }
        }

        long missing() {
            return due.stream().filter(it -> !received.contains(it)).count();
        }

        synchronized long disorderedQueues() {
            var acknowledged = queues.values().stream().map(all -> all.stream().filter(due::contains).toList());
            return acknowledged.filter(all -> !all.equals(all.stream().sorted().toList())).count();
        }
    }

    public abstract static class Reader implements RocketMQListener<MessageExt> {
        @Override
        public void onMessage(MessageExt message) {
            LEDGERS.get(message.getTopic()).receive(message);
        }
    }

    @Component
    @RocketMQMessageListener(topic = "Orders", consumerGroup = "Billing")
    public static class Orders extends Reader { }

    @Component
    @RocketMQMessageListener(topic = "Steps", consumerGroup = "Tracking", consumeMode = ConsumeMode.ORDERLY)
    public static class Steps extends Reader { }

    @Component
    @RocketMQMessageListener(topic = "Reminders", consumerGroup = "Mailing")
    public static class Reminders extends Reader { }

    @Component
    @RocketMQMessageListener(topic = "Payments", consumerGroup = "Booking")
    public static class Payments extends Reader { }

    @RocketMQTransactionListener
    public static class Bank implements RocketMQLocalTransactionListener {
        @Override
        public RocketMQLocalTransactionState executeLocalTransaction(Message message, Object argument) {
            return checkLocalTransaction(message);
        }

        @Override
        public RocketMQLocalTransactionState checkLocalTransaction(Message message) {
            boolean isDeclined = isDeclined("Payments", Integer.parseInt(new String((byte[]) message.getPayload())));
            return isDeclined ? RocketMQLocalTransactionState.ROLLBACK : RocketMQLocalTransactionState.COMMIT;
        }
    }

    private static boolean isDeclined(String topic, int number) {
        return topic.equals("Payments") && number % 4 == 3;
    }

    private static Message<String> message(int number) {
        return MessageBuilder.withPayload(Integer.toString(number)).build();
    }

    private static void send(String topic, IntFunction<SendResult> sender) {
        Ledger ledger = LEDGERS.get(topic);
        int number = ledger.next.getAndIncrement();
        Object status;
        try {
            status = sender.apply(number).getSendStatus();
        } catch (RuntimeException error) {
            status = error;
        }
        if (status != SendStatus.SEND_OK) {
            ledger.failed.incrementAndGet();
            System.out.println("failed " + topic + ": " + status);
        } else if (!isDeclined(topic, number)) {
            ledger.due.add(number);
        }
    }

    public static void main(String[] arguments) throws Exception {
        Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        RocketMQTemplate template = SpringApplication.run(ShopApp.class).getBean(RocketMQTemplate.class);
        Map<String, IntFunction<SendResult>> senders = Map.of(
            "Orders", number -> template.syncSend("Orders", message(number)),
            "Steps", number -> template.syncSendOrderly("Steps", message(number), "order-" + number % 32),
            "Reminders", number -> number % 2 == 0 ? template.syncSendDelayTimeSeconds("Reminders", message(number), 5)
                : template.syncSend("Reminders", message(number), template.getProducer().getSendMsgTimeout(), 2),
            "Payments", number -> template.sendMessageInTransaction("Payments", message(number), null));
        ScheduledExecutorService clock = Executors.newScheduledThreadPool(senders.size());
        senders.forEach((topic, it) -> clock.scheduleWithFixedDelay(() -> send(topic, it), 0, 100, TimeUnit.MILLISECONDS));
        if (!SILENT_TOPICS.await(2, TimeUnit.MINUTES)) {
            throw new AssertionError("a topic has delivered nothing");
        }
        System.out.println("ready");
        System.in.readAllBytes();
        clock.shutdown();
        clock.awaitTermination(1, TimeUnit.MINUTES);
        // A lost commit waits for the broker's check of its transaction.
        for (int second = 0; second < 240 && LEDGERS.values().stream().anyMatch(it -> it.missing() > 0); second++) {
            TimeUnit.SECONDS.sleep(1);
        }
        LEDGERS.forEach((topic, it) -> System.out.printf(
            "counts {\"topic\":\"%s\",\"due\":%d,\"failed\":%d,\"missing\":%d,\"declined\":%d,\"disordered\":%d}%n",
            topic, it.due.size(), it.failed.get(), it.missing(),
            it.received.stream().filter(number -> isDeclined(topic, number)).count(), it.disorderedQueues()));
        Runtime.getRuntime().halt(0);
    }
}
