// Measures synchronous sends to broker-a with the official client. It compiles against lib of 4.7.0 to 5.5.0.
//
// Each line on stdin is a round: NAMESRVS SENDERS BYTES. The senders share a producer and send to the topic Measured,
// for 3 s or until they have sent 384 MiB. The answer is a line: SENDS_A_SECOND P99_MILLISECONDS FAILED.

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;

public final class Throughput {
    private static final String TOPIC = "Measured";

    public static void main(String[] args) throws Exception {
        Map<String, DefaultMQProducer> producers = new HashMap<>();
        for (var rounds = new Scanner(System.in); rounds.hasNext(); ) {
            String namesrvs = rounds.next();
            if (!producers.containsKey(namesrvs)) {
                var producer = new DefaultMQProducer("throughput");
                producer.setNamesrvAddr(namesrvs);
                producer.setInstanceName("cluster-" + producers.size());
                // Otherwise the client's zlib is what gets measured.
                producer.setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
                producer.start();
                producers.put(namesrvs, producer);
            }
            System.out.println(round(producers.get(namesrvs), rounds.nextInt(), rounds.nextInt()));
        }
        Runtime.getRuntime().halt(0);
    }

    private static String round(DefaultMQProducer producer, int senders, int size) throws Exception {
        byte[] body = new byte[size];
        ThreadLocalRandom.current().nextBytes(body);
        var times = Collections.synchronizedList(new ArrayList<Long>());
        var left = new AtomicLong((384 << 20) / size);
        var failed = new AtomicLong();
        var threads = new ArrayList<Thread>();
        long began = System.nanoTime();
        for (int sender = 0; sender < senders; sender++) {
            threads.add(new Thread(() -> {
                for (long number; System.nanoTime() - began < TimeUnit.SECONDS.toNanos(3) && (number = left.decrementAndGet()) >= 0; ) {
                    long sent = System.nanoTime();
                    if (send(producer, body, (int) (number % 4))) {
                        times.add(System.nanoTime() - sent);
                    } else {
                        failed.incrementAndGet();
                    }
                }
            }));
            threads.get(sender).start();
        }
        for (var thread : threads) {
            thread.join();
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        Collections.sort(times);
        double p99 = times.isEmpty() ? Double.NaN : times.get(times.size() * 99 / 100) / 1e6;
        return times.size() / seconds + " " + p99 + " " + failed;
    }

    private static boolean send(DefaultMQProducer producer, byte[] body, int queue) {
        try {
            var result = producer.send(new Message(TOPIC, body), new MessageQueue(TOPIC, "broker-a", queue));
            return result.getSendStatus() == SendStatus.SEND_OK;
        } catch (Exception refused) {
            return false;
        }
    }
}
