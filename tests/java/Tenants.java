// The small applications of an old cluster, and their administrator. It runs in the JVM of Workload.java, and writes to its log.
//
// The topic Again is deleted and made again, Idle is quiet for longer than the retention, and Late has a backlog. The kind of
// a message is its topic in lower case. DELETED KIND in the log gives up the earlier messages of that kind.
//
//   open          creates the topics
//   send TOPIC    sends up to 40 messages to each queue
//   read TOPIC    starts a consumer, which reads from its group's offsets to the ends, and stops
//   recreate      deletes Again as mqadmin does, and makes it again
//   regroup       deletes the consumer group of Late as mqadmin does; its consumer makes it again
//   widen         gives Late one more queue
//   reset         sets the consumer group of Late back by an hour
//   grow          adds 3 MiB to each master's log, which no consumer waits for

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.apache.rocketmq.tools.command.CommandUtil;
import org.apache.rocketmq.tools.command.topic.DeleteTopicSubCommand;

@SuppressWarnings("deprecation") // The one consumer that knows when it has reached the end.
final class Tenants {
    static final String AGAIN = "Again", IDLE = "Idle", LATE = "Late";
    private static final String CLUSTER = "DefaultCluster";

    private final DefaultMQProducer producer;
    private final Consumer<String> log;
    private final Function<String, SendCallback> outcomes;
    private final DefaultMQAdminExt admin = new DefaultMQAdminExt(Client.administrator()) {
        /** The mqadmin of 4.9.4 asks the slaves too, and gives up when one refuses. */
        @Override
        public void deleteTopicInBroker(Set<String> brokers, String topic) {
            try {
                super.deleteTopicInBroker(CommandUtil.fetchMasterAddrByClusterName(this, CLUSTER), topic);
            } catch (Exception failed) {
                throw new IllegalStateException(failed);
            }
        }
    };
    private final Random random = new Random(1);
    private int number, deletions, masters, lateQueues = 1;
    private boolean lacksAgain;

    Tenants(DefaultMQProducer producer, Consumer<String> log, Function<String, SendCallback> outcomes) throws Exception {
        this.producer = producer;
        this.log = log;
        this.outcomes = outcomes;
        admin.setNamesrvAddr(producer.getNamesrvAddr());
        admin.setInstanceName("administrator");
        admin.start();
    }

    void obey(String command) throws Exception {
        String[] words = command.split(" ");
        restore();
        switch (words[0]) {
            case "open": masters = create(1, AGAIN, IDLE, LATE); break;
            case "send": send(words[1]); break;
            case "read": read(words[1]); break;
            case "recreate": recreate(); break;
            case "regroup": regroup(); break;
            case "widen": create(++lateQueues, LATE); break;
            case "reset": admin.resetOffsetByTimestampOld(group(LATE), LATE, System.currentTimeMillis() - 3_600_000, false); break;
            case "grow": grow(); break;
            default: throw new IllegalArgumentException("no such command");
        }
    }

    /** A broker of 4.x keeps the offsets of a deleted topic, so its users must take a new group. */
    private String group(String topic) {
        boolean keepsOffsets = MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).startsWith("V4");
        return topic + "Reader" + (keepsOffsets && topic.equals(AGAIN) ? deletions : 0);
    }

    /** Returns the number of masters that have them now. */
    private int create(int queues, String... topics) throws Exception {
        var listed = CommandUtil.fetchMasterAddrByClusterName(admin, CLUSTER);
        for (String master : listed) {
            for (String topic : topics) {
                admin.createAndUpdateTopicConfig(master, new TopicConfig(topic, queues, queues, 6));
            }
        }
        return listed.size();
    }

    private void recreate() throws Exception {
        deletions++;
        try {
            DeleteTopicSubCommand.deleteTopic(admin, CLUSTER, AGAIN);
        } finally {
            log.accept("DELETED again");
            lacksAgain = true;
            restore();
        }
    }

    /** An administrator whose command has not reached every master types it again. */
    private void restore() throws Exception {
        lacksAgain = lacksAgain && create(1, AGAIN) < masters;
    }

    private void regroup() throws Exception {
        for (String master : CommandUtil.fetchMasterAddrByClusterName(admin, CLUSTER)) {
            admin.deleteSubscriptionGroup(master, group(LATE));
        }
    }

    private void send(String topic) throws Exception {
        for (var queue : producer.fetchPublishMessageQueues(topic)) {
            for (int left = 5 + random.nextInt(36); left > 0; ) {
                left = isAcknowledged(queue) ? left - 1 : 0;
            }
        }
    }

    private boolean isAcknowledged(MessageQueue queue) {
        String body = "t-" + queue.getTopic().toLowerCase() + "-" + number++;
        var outcome = outcomes.apply(body);
        try {
            var result = producer.send(new Message(queue.getTopic(), body.getBytes(StandardCharsets.UTF_8)), queue);
            outcome.onSuccess(result);
            return result.getSendStatus() == SendStatus.SEND_OK;
        } catch (Exception failed) {
            outcome.onException(failed);
            return false;
        }
    }

    /** Each broker has a topic of its own name. */
    private void grow() throws Exception {
        var body = new byte[128 << 10];
        random.nextBytes(body);
        for (String name : CommandUtil.fetchBrokerNameByClusterName(admin, CLUSTER)) {
            for (int count = 0; count < 24; count++) {
                producer.send(new Message(name, body));
            }
        }
    }

    private void read(String topic) throws Exception {
        var reader = new DefaultMQPullConsumer(group(topic), Client.administrator());
        reader.setNamesrvAddr(producer.getNamesrvAddr());
        reader.setInstanceName("tenant-" + System.nanoTime());
        reader.start();
        try {
            for (var queue : List.copyOf(reader.fetchSubscribeMessageQueues(topic))) {
                read(reader, queue);
            }
        } finally {
            reader.shutdown();
        }
    }

    private void read(DefaultMQPullConsumer reader, MessageQueue queue) throws Exception {
        long offset = reader.fetchConsumeOffset(queue, true);
        if (offset < -1) {
            throw new IllegalStateException("no answer about the offset of " + queue);
        }
        for (offset = Math.max(offset, 0); ; ) {
            var result = reader.pull(queue, "*", offset, 32);
            if (result.getPullStatus() == PullStatus.FOUND) {
                result.getMsgFoundList().forEach(it -> log.accept("GOT " + new String(it.getBody(), StandardCharsets.UTF_8)));
            } else if (result.getPullStatus() == PullStatus.NO_NEW_MSG) {
                break;
            }
            offset = result.getNextBeginOffset();
        }
        reader.getDefaultMQPullConsumerImpl().updateConsumeOffsetToBroker(queue, offset, false);
    }
}
