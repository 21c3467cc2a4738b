// A POP consumer of the official client, 5.x only. It runs from its source: java -cp 'lib/*' Pop.java ARGUMENTS
//
//   NAMESRVS MASTER TOPIC GROUP COUNT [unacknowledged]
//       Switches the group to POP on the master, receives COUNT messages from the first offset, and acknowledges them.
//       With the last word it ends without that, so they are due again after 60 s. COUNT must then be at most 20.
//
//   NAMESRVS MASTER TOPIC GROUP follow
//       Switches likewise, and prints "body BODY" for each message that it acknowledges, until it is ended.
//
// Both print "started" once the consumer runs.
// Exit status: 0 if they arrived within two minutes, and the broker handed them out by POP.

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

public final class Pop {
    public static void main(String[] args) {
        boolean arrived = false;
        try {
            if (args[4].equals("follow")) {
                follow(consumer(args[0], args[1], args[2], args[3]));
            }
            arrived = receive(args[0], args[1], args[2], args[3], Integer.parseInt(args[4]), args.length == 5);
        } catch (Exception failed) {
            failed.printStackTrace();
        }
        Runtime.getRuntime().halt(arrived ? 0 : 1);
    }

    private static DefaultMQPushConsumer consumer(String namesrvs, String master, String topic, String group) throws Exception {
        var admin = new DefaultMQAdminExt();
        admin.setNamesrvAddr(namesrvs);
        admin.start();
        admin.setMessageRequestMode(master, topic, group, MessageRequestMode.POP, 8, 30_000);
        var consumer = new DefaultMQPushConsumer(group);
        consumer.setNamesrvAddr(namesrvs);
        consumer.setClientRebalance(false);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.setAwaitTerminationMillisWhenShutdown(10_000);
        consumer.subscribe(topic, "*");
        return consumer;
    }

    private static void follow(DefaultMQPushConsumer consumer) throws Exception {
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.stream().filter(it -> it.getProperty(MessageConst.PROPERTY_POP_CK) != null)
                .forEach(it -> System.out.println("body " + new String(it.getBody(), StandardCharsets.UTF_8)));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        System.out.println("started");
        new CountDownLatch(1).await();
    }

    private static boolean receive(String namesrvs, String master, String topic, String group, int count, boolean acknowledges)
            throws Exception {
        var left = new CountDownLatch(count);
        var consumer = consumer(namesrvs, master, topic, group);
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.stream().filter(it -> it.getProperty(MessageConst.PROPERTY_POP_CK) != null).forEach(it -> left.countDown());
            while (!acknowledges) {
                LockSupport.park();
            }
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        System.out.println("started");
        boolean arrived = left.await(120, TimeUnit.SECONDS);
        if (acknowledges) {
            consumer.shutdown();
        }
        System.out.println("missing=" + left.getCount());
        return arrived;
    }
}
