// Synchronous producers of 5.3.3 or later side by side, each with other options and ten sends a second to Mixed.
//
//   Options NAMESRVS
//
// It prints READY after its first sends. A line on stdin then starts 75 s of sends. Their result is a line for each
// producer: RESULT NAME FAILED SLOW SENT, where a slow send succeeded after a second or more.

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

public final class Options {
    private enum Outcome { FAILED, SLOW, QUICK }

    public static void main(String[] args) throws Exception {
        Map<DefaultMQProducer, List<Future<Outcome>>> sends = new LinkedHashMap<>();
        for (String name : List.of("defaults", "latency", "routes", "retries", "latency-retries")) {
            sends.put(producer(name, args[0]), new ArrayList<>());
        }
        System.out.println("READY");
        System.in.read();
        var threads = Executors.newCachedThreadPool();
        for (int round = 0; round < 750; round++) {
            sends.forEach((producer, all) -> all.add(threads.submit(() -> send(producer))));
            Thread.sleep(100);
        }
        for (var entry : sends.entrySet()) {
            var all = entry.getValue();
            String name = entry.getKey().getProducerGroup();
            System.out.printf("RESULT %s %d %d %d%n", name, count(all, Outcome.FAILED), count(all, Outcome.SLOW), all.size());
        }
        Runtime.getRuntime().halt(0);
    }

    private static DefaultMQProducer producer(String name, String namesrvs) throws Exception {
        var producer = new DefaultMQProducer(name);
        producer.setNamesrvAddr(namesrvs);
        producer.setInstanceName(name);
        producer.setSendLatencyFaultEnable(name.contains("latency"));
        if (name.equals("routes")) {
            producer.setPollNameServerInterval(5000);
        }
        if (name.contains("retries")) {
            producer.setSendMsgTimeout(15_000);
            producer.setRetryTimesWhenSendFailed(5);
            producer.setRetryAnotherBrokerWhenNotStoreOK(true);
            // Earlier clients lack this method.
            DefaultMQProducer.class.getMethod("setSendMsgMaxTimeoutPerRequest", int.class).invoke(producer, 2000);
        }
        producer.start();
        for (int first = 0; first < 32; first++) {
            send(producer);
        }
        return producer;
    }

    private static Outcome send(DefaultMQProducer producer) {
        long began = System.nanoTime();
        try {
            if (producer.send(new Message("Mixed", new byte[100])).getSendStatus() != SendStatus.SEND_OK) {
                return Outcome.FAILED;
            }
        } catch (Exception failed) {
            return Outcome.FAILED;
        }
        return System.nanoTime() - began < TimeUnit.SECONDS.toNanos(1) ? Outcome.QUICK : Outcome.SLOW;
    }

    private static int count(List<Future<Outcome>> all, Outcome wanted) throws ExecutionException, InterruptedException {
        int count = 0;
        for (var outcome : all) {
            count += outcome.get() == wanted ? 1 : 0;
        }
        return count;
    }
}
