// Official clients with their defaults. It runs from its source: java -cp 'lib/*' Application.java NAMESRVS ARGUMENTS
//
//   TOPIC                              sends 12 messages, and prints "sent TOPIC" for each SEND_OK
//   GROUP:TOPIC,...:TAGS:NAME[:all]    starts a push consumer of that instanceName, which prints "got TOPIC ID" and
//                                      "body TEXT". With the last word it broadcasts. A NAME of "slow" finishes no message
//
// It then prints "started", and ends when stdin closes.

import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

public final class Application {
    public static void main(String[] args) throws Exception {
        System.setProperty("rocketmq.namesrv.addr", args[0]);
        var producer = new DefaultMQProducer("application");
        producer.start();
        for (int at = 1; at < args.length; at++) {
            if (args[at].contains(":")) {
                consume(args[at].split(":"));
            } else {
                send(producer, args[at]);
            }
        }
        System.out.println("started");
        System.in.readAllBytes();
        Runtime.getRuntime().halt(0);
    }

    private static void send(DefaultMQProducer producer, String topic) throws Exception {
        try {
            for (int number = 0; number < 12; number++) {
                if (producer.send(new Message(topic, new byte[1])).getSendStatus() == SendStatus.SEND_OK) {
                    System.out.println("sent " + topic);
                }
            }
        } catch (MQClientException failed) {
            System.out.println("failed " + topic + " " + failed.getMessage().replace('\n', ' '));
        }
    }

    private static void consume(String[] words) throws Exception {
        var consumer = new DefaultMQPushConsumer(words[0]);
        for (String topic : words[1].split(",")) {
            consumer.subscribe(topic, words[2]);
        }
        consumer.setInstanceName(words[3]);
        if (words.length > 4) {
            // 5.x has moved this class to another package.
            consumer.setMessageModel(Enum.valueOf(consumer.getMessageModel().getDeclaringClass(), "BROADCASTING"));
        }
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.forEach(it -> System.out.println("got " + it.getTopic() + " " + it.getMsgId()));
            messages.forEach(it -> System.out.println("body " + new String(it.getBody())));
            while (words[3].equals("slow")) {
                LockSupport.park();
            }
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
    }
}
