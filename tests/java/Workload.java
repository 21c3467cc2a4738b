// An application's clients in one JVM, all with the official client's defaults: about 200 sends a second, and a push
// consumer that reads all the time. It compiles against lib of 4.7.0 to 5.5.0, beside Client.java.
//
//   Workload NAMESRVS PREFIX LOG [timers]
//
// It begins paused and without its consumer. A body is PREFIX-KIND-NUMBER, and the kinds are sync, async, ordered, level
// (delay level 2, 5 s) and timer (5 s). The consumer, of group Reader, asks for a retry of every fiftieth message. The
// variable RATE, or the command `rate N`, sets another number of sends a second.
//
// LOG gets a line for each event, after the time in milliseconds:
//   OK BODY GROUP MILLIS QUEUE IP OFFSET   the master at IP answered the send with SEND_OK; OFFSET is in its commit log
//   FAILED BODY MILLIS REASON              the send was not answered with SEND_OK
//   GOT BODY                               the consumer got the message
//   LATER BODY                             the consumer got it, and asked for a retry
//   AGAIN BODY                             the consumer got that retry
//   SORTED BODY GROUP QUEUE                the orderly consumer got the message
//   DONE COMMAND                           the command has ended; UNDONE COMMAND REASON if it failed
//
// Commands come on stdin, and the program ends when stdin closes:
//   create                 creates the topics Mixed and Ordered
//   pause, resume          the senders; pause ends when every send has its result
//   one-way                adds a one-way sender. Its sends count as OK, from the group "unknown"
//   transactions           adds the kinds commit and rollback. Some end only when the broker asks
//   orderly                adds an orderly consumer of the topic Ordered
//   stop, start            the consumer
//   audit                  reads all queues of the masters, and writes a line TOPIC BODY for each message to LOG.stored
//   halves                 does the same for the half messages of transactions
//   long-timers            adds the kind long, a timer of 120 s
//   beat                   rolls back two transactions a second, also in a pause: an idle master of 5.5.0 would spin
//   tenants A,B            runs these commands of Tenants.java, after all earlier ones
//   meanwhile A,B          does the same without waiting for them. A failure drops the rest, and is logged as DROPPED
//   rest SECONDS           stops the consumer, and starts it after that time, without waiting for it

import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.apache.rocketmq.tools.command.CommandUtil;

public final class Workload {
    private static final String MIXED = "Mixed", ORDERED = "Ordered", GROUP = "Reader", RETRIES = "%RETRY%" + GROUP;
    private static final String CLUSTER = "DefaultCluster";
    private static final int QUEUES = 4;
    private volatile int rate = Integer.parseInt(System.getenv().getOrDefault("RATE", "200"));

    private final String namesrvs, prefix, logFile;
    private final PrintStream log;
    private final RPCHook signer = Client.administrator();
    private final DefaultMQProducer producer = new DefaultMQProducer("workload", signer);
    private final TransactionMQProducer transactor = new TransactionMQProducer("transactions", signer);
    private final AtomicInteger inFlight = new AtomicInteger();
    private final ExecutorService office = Executors.newSingleThreadExecutor(), rests = Executors.newSingleThreadExecutor();
    private DefaultMQPushConsumer consumer;
    private Tenants tenants;
    private volatile boolean paused = true;

    private Workload(String[] args) throws Exception {
        namesrvs = args[0];
        prefix = args[1];
        logFile = args[2];
        log = new PrintStream(logFile, StandardCharsets.UTF_8);
    }

    public static void main(String[] args) throws Exception {
        var workload = new Workload(args);
        workload.producer.setNamesrvAddr(workload.namesrvs);
        workload.producer.start();
        boolean timers = List.of(args).contains("timers");
        workload.sender("sync", 80);
        workload.sender("async", 70);
        workload.sender("ordered", 20);
        workload.sender("level", timers ? 15 : 30);
        if (timers) {
            workload.sender("timer", 15);
        }
        for (var commands = new Scanner(System.in); commands.hasNextLine(); ) {
            String command = commands.nextLine();
            try {
                workload.obey(command);
                workload.note("DONE " + command);
            } catch (Exception failed) {
                workload.note("UNDONE " + command + " " + reason(failed));
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private void note(String event) {
        log.println(System.currentTimeMillis() + " " + event);
    }

    private static String body(Message message) {
        return new String(message.getBody(), StandardCharsets.UTF_8);
    }

    private void obey(String command) throws Exception {
        String[] words = command.split(" ", 2);
        switch (words[0]) {
            case "long-timers": sender("long", 6); break;
            case "beat": beat(); break;
            case "rate": rate = Integer.parseInt(words[1]); break;
            case "tenants": administer(words[1]).get(); break;
            case "meanwhile": administer(words[1]); break;
            case "rest": rests.execute(() -> rest(Long.parseLong(words[1]))); break;
            case "create": createTopics(); break;
            case "pause": pause(); break;
            case "resume": paused = false; break;
            case "one-way": sender("oneway", 20); break;
            case "transactions": startTransactions(); break;
            case "orderly": startOrderlyConsumer(); break;
            case "start": startConsumer(); break;
            case "stop": consumer.shutdown(); break;
            case "audit": auditAll(); break;
            case "halves": audit("RMQ_SYS_TRANS_HALF_TOPIC"); break;
            default: throw new IllegalArgumentException("no such command");
        }
    }

    private Future<?> administer(String commands) throws Exception {
        if (tenants == null) {
            tenants = new Tenants(producer, this::note, body -> {
                inFlight.incrementAndGet();
                return new Outcome(body);
            });
        }
        return office.submit(() -> {
            for (String command : commands.split(",")) {
                try {
                    tenants.obey(command);
                } catch (Exception failed) {
                    note("DROPPED " + command + " " + reason(failed));
                    throw failed;
                }
            }
            return null;
        });
    }

    /** The consumer's application starts again and again until it comes up, as under a supervisor. */
    private void rest(long seconds) {
        consumer.shutdown();
        for (long pause = seconds; pause > 0; ) {
            try {
                TimeUnit.SECONDS.sleep(pause);
                startConsumer();
                pause = 0;
            } catch (Exception failed) {
                pause = 5;
            }
        }
    }

    private void beat() {
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
            try {
                transactor.sendMessageInTransaction(new Message(MIXED, "rollback", "beat".getBytes(StandardCharsets.UTF_8)), 0);
            } catch (Exception failed) {
                // The other senders report an outage.
                return;
            }
        }, 0, 500, TimeUnit.MILLISECONDS);
    }

    private void auditAll() throws Exception {
        if (tenants == null) {
            audit(MIXED, ORDERED, RETRIES);
        } else {
            audit(MIXED, ORDERED, RETRIES, Tenants.AGAIN, Tenants.IDLE, Tenants.LATE);
        }
    }

    private void createTopics() throws Exception {
        var admin = new DefaultMQAdminExt(signer);
        admin.setNamesrvAddr(namesrvs);
        admin.start();
        try {
            var names = CommandUtil.fetchBrokerNameByClusterName(admin, CLUSTER);
            for (String topic : List.of(MIXED, ORDERED)) {
                var config = new TopicConfig(topic, QUEUES, QUEUES, 6);
                config.setOrder(topic.equals(ORDERED));
                for (String master : CommandUtil.fetchMasterAddrByClusterName(admin, CLUSTER)) {
                    admin.createAndUpdateTopicConfig(master, config);
                }
                if (admin.examineTopicRouteInfo(topic).getQueueDatas().size() < names.size()) {
                    throw new IllegalStateException("the route of " + topic + " lacks a group");
                }
            }
            String order = names.stream().map(name -> name + ":" + QUEUES).collect(Collectors.joining(";"));
            admin.createOrUpdateOrderConf(ORDERED, order, true);
        } finally {
            admin.shutdown();
        }
    }

    /** Starts a thread that sends this many of every 200 messages. It does not catch up after a slow send. */
    private void sender(String kind, int share) {
        new Thread(() -> {
            for (int number = 0; ; ) {
                long next = System.nanoTime() + TimeUnit.SECONDS.toNanos(200) / share / rate;
                // Counted before the check, so that pause() cannot miss this send.
                inFlight.incrementAndGet();
                if (paused) {
                    inFlight.decrementAndGet();
                } else {
                    send(kind, number++);
                }
                LockSupport.parkNanos(next - System.nanoTime());
            }
        }).start();
    }

    private void send(String kind, int number) {
        String body = prefix + "-" + kind + "-" + number;
        var message = new Message(kind.equals("ordered") ? ORDERED : MIXED, kind, body, body.getBytes(StandardCharsets.UTF_8));
        var outcome = new Outcome(body);
        if (kind.equals("level")) {
            message.setDelayTimeLevel(2);
        } else if (kind.equals("timer") || kind.equals("long")) {
            message.getProperties().put("TIMER_DELAY_SEC", kind.equals("long") ? "120" : "5");
        }
        try {
            if (kind.equals("async")) {
                producer.send(message, outcome);
            } else if (kind.equals("oneway")) {
                producer.sendOneway(message);
                outcome.end("OK " + body + " unknown");
            } else if (kind.equals("commit") || kind.equals("rollback")) {
                outcome.onSuccess(transactor.sendMessageInTransaction(message, number));
            } else if (kind.equals("ordered")) {
                outcome.onSuccess(producer.send(message, (queues, sent, key) -> queues.get(number % queues.size()), number));
            } else {
                outcome.onSuccess(producer.send(message));
            }
        } catch (Exception failed) {
            outcome.onException(failed);
        }
    }

    private final class Outcome implements SendCallback {
        private final String body;
        private final long began = System.nanoTime();
        private boolean ended;

        Outcome(String body) {
            this.body = body;
        }

        @Override
        public void onSuccess(SendResult result) {
            String broker = result.getMessageQueue().getBrokerName();
            if (result.getSendStatus() == SendStatus.SEND_OK) {
                end("OK " + body + " " + broker + " " + millis() + " " + result.getMessageQueue().getQueueId() + place(result));
            } else {
                end("FAILED " + body + " " + millis() + " " + result.getSendStatus() + " from " + broker);
            }
        }

        @Override
        public void onException(Throwable failed) {
            end("FAILED " + body + " " + millis() + " " + reason(failed));
        }

        private long millis() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
        }

        private synchronized void end(String line) {
            note(line);
            if (!ended) {
                ended = true;
                inFlight.decrementAndGet();
            }
        }
    }

    /** The address of the master and the offset in its log. The result of a transaction has neither. */
    private static String place(SendResult result) {
        try {
            var id = MessageDecoder.decodeMessageId(result.getOffsetMsgId());
            return " " + ((InetSocketAddress) id.getAddress()).getAddress().getHostAddress() + " " + id.getOffset();
        } catch (Exception unknown) {
            return "";
        }
    }

    /** The client runs the local transaction only after SEND_OK, so a failed send is rolled back. */
    private void startTransactions() throws Exception {
        Set<String> committed = ConcurrentHashMap.newKeySet();
        transactor.setNamesrvAddr(namesrvs);
        transactor.setTransactionListener(new TransactionListener() {
            @Override
            public LocalTransactionState executeLocalTransaction(Message message, Object number) {
                if (message.getTags().equals("commit")) {
                    committed.add(body(message));
                }
                return (int) number % 10 == 7 ? LocalTransactionState.UNKNOW : state(message);
            }

            @Override
            public LocalTransactionState checkLocalTransaction(MessageExt message) {
                return state(message);
            }

            private LocalTransactionState state(Message message) {
                boolean commits = committed.contains(body(message));
                return commits ? LocalTransactionState.COMMIT_MESSAGE : LocalTransactionState.ROLLBACK_MESSAGE;
            }
        });
        transactor.start();
        sender("commit", 5);
        sender("rollback", 1);
    }

    private void startOrderlyConsumer() throws Exception {
        var sorter = new DefaultMQPushConsumer("Sorter", signer, new AllocateMessageQueueAveragely());
        sorter.setNamesrvAddr(namesrvs);
        sorter.subscribe(ORDERED, "*");
        sorter.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
            var queue = context.getMessageQueue();
            messages.forEach(it -> note("SORTED " + body(it) + " " + queue.getBrokerName() + " " + queue.getQueueId()));
            return ConsumeOrderlyStatus.SUCCESS;
        });
        sorter.start();
    }

    private void pause() throws Exception {
        paused = true;
        // The client drops the callback of some asynchronous sends that fail.
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        while (inFlight.get() > 0 && System.nanoTime() < deadline) {
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    /** Waits until it has an offset for every queue: a new group begins at the end that a queue has at that moment. */
    @SuppressWarnings("deprecation") // Only what stands behind the consumer knows its queues.
    private void startConsumer() throws Exception {
        consumer = new DefaultMQPushConsumer(GROUP, signer, new AllocateMessageQueueAveragely());
        consumer.setNamesrvAddr(namesrvs);
        consumer.subscribe(MIXED, "*");
        consumer.subscribe(ORDERED, "*");
        // By default the listener gets one message at a time.
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> consume(messages.get(0)));
        try {
            consumer.start();
            var assigned = consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getProcessQueueTable().keySet();
            for (String topic : List.of(MIXED, ORDERED)) {
                for (var queues = consumer.fetchSubscribeMessageQueues(topic); !assigned.containsAll(queues); ) {
                    TimeUnit.MILLISECONDS.sleep(50);
                }
            }
        } catch (Exception failed) {
            consumer.shutdown();
            throw failed;
        }
    }

    private ConsumeConcurrentlyStatus consume(MessageExt message) {
        String body = body(message);
        boolean isRetry = message.getReconsumeTimes() > 0;
        boolean later = !isRetry && message.getTopic().equals(MIXED) && (body.endsWith("25") || body.endsWith("75"));
        note((isRetry ? "AGAIN " : later ? "LATER " : "GOT ") + body);
        return later ? ConsumeConcurrentlyStatus.RECONSUME_LATER : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    }

    @SuppressWarnings("deprecation") // The one consumer that can be told which member of a group to read from.
    private void audit(String... topics) throws Exception {
        var reader = new DefaultMQPullConsumer("Auditor", signer);
        reader.setNamesrvAddr(namesrvs);
        reader.setInstanceName("audit-" + System.nanoTime());
        reader.start();
        try (var stored = new PrintStream(logFile + ".stored", StandardCharsets.UTF_8)) {
            reader.getDefaultMQPullConsumerImpl().getPullAPIWrapper().setConnectBrokerByUser(true);
            for (String topic : topics) {
                for (var queue : reader.fetchSubscribeMessageQueues(topic)) {
                    read(reader, queue, stored);
                }
            }
        } finally {
            reader.shutdown();
        }
    }

    @SuppressWarnings("deprecation")
    private static void read(DefaultMQPullConsumer reader, MessageQueue queue, PrintStream stored) throws Exception {
        for (long offset = 0; ; ) {
            var result = reader.pull(queue, "*", offset, 32);
            if (result.getPullStatus() == PullStatus.FOUND) {
                stored.print(result.getMsgFoundList().stream()
                    .map(message -> queue.getTopic() + " " + body(message) + "\n")
                    .collect(Collectors.joining()));
            } else if (result.getNextBeginOffset() <= offset) {
                return;
            }
            offset = result.getNextBeginOffset();
        }
    }

    private static String reason(Throwable error) {
        return error.getClass().getSimpleName() + ": " + String.valueOf(error.getMessage()).replaceAll("\\s+", " ");
    }
}
