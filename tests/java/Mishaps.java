// Official clients with their defaults that run into errors. It runs from its source, as Application.java does.
//
//   mistakes    makes the usual ones, and prints "NAME TEXT" with each error
//   senders     starts 50 sends a second to broker-a. Prints "failed TEXT" for each one without SEND_OK
//
// It then prints "started", and ends when stdin closes.

import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;

@SuppressWarnings("deprecation") // The one consumer that throws its errors.
public final class Mishaps {
    private static final DefaultMQProducer PRODUCER = new DefaultMQProducer("mishaps");
    private static final MessageQueue QUEUE = new MessageQueue("Warm", "broker-a", 0);

    private interface Attempt {
        void run() throws Exception;
    }

    public static void main(String[] args) throws Exception {
        System.setProperty("rocketmq.namesrv.addr", args[0]);
        PRODUCER.setNamesrvAddr(args[0]);
        PRODUCER.start();
        if (args[1].equals("mistakes")) {
            mistakes();
        } else {
            var threads = Executors.newCachedThreadPool();
            Runnable send = () -> attempt("failed", () -> send(QUEUE, 1));
            send.run();
            Executors.newScheduledThreadPool(1).scheduleWithFixedDelay(() -> threads.execute(send), 0, 20, TimeUnit.MILLISECONDS);
        }
        System.out.println("started");
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }

    private static void attempt(String name, Attempt attempt) {
        try {
            attempt.run();
        } catch (Exception failed) {
            System.out.println((name + " " + failed + " Caused by: " + failed.getCause()).replace('\n', ' '));
        }
    }

    private static void send(MessageQueue queue, int bytes) throws Exception {
        var result = PRODUCER.send(new Message(queue.getTopic(), new byte[bytes]), queue);
        if (result.getSendStatus() != SendStatus.SEND_OK) {
            System.out.println("failed " + result);
        }
    }

    private static void mistakes() {
        attempt("plain", () -> send(QUEUE, 1));
        attempt("too-large", () -> send(QUEUE, 5 << 20));
        attempt("no-broker", () -> send(new MessageQueue("Warm", "broker-z", 0), 1));
        attempt("second-client", () -> {
            var second = new DefaultMQProducer("mishaps");
            second.setInstanceName(PRODUCER.getInstanceName());
            second.start();
        });
        attempt("no-connection", () -> {
            var stray = new DefaultMQProducer("stray");
            stray.setNamesrvAddr("127.0.0.1:9876");
            stray.start();
            stray.fetchPublishMessageQueues("Warm");
        });
        attempt("no-filter", () -> {
            var consumer = new DefaultMQPushConsumer("Filter");
            consumer.subscribe("Warm", MessageSelector.bySql("a > 1"));
            consumer.registerMessageListener((MessageListenerConcurrently) (all, context) -> ConsumeConcurrentlyStatus.CONSUME_SUCCESS);
            consumer.start();
        });
        attempt("no-topic", () -> PRODUCER.fetchPublishMessageQueues("Typo"));
        attempt("write-only", () -> pull("Puller", "WriteOnly"));
        attempt("disabled", () -> pull("Disabled", "Warm"));
    }

    private static void pull(String group, String topic) throws Exception {
        var consumer = new DefaultMQPullConsumer(group);
        consumer.start();
        consumer.pull(new MessageQueue(topic, "broker-a", 0), "*", 0, 1);
    }
}
