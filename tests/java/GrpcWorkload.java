// The official gRPC client with its defaults, through proxies: ten sends a second to the topic Mixed, and a push consumer.
//
//   GrpcWorkload ENDPOINTS PREFIX LOG
//
// LOG gets lines as that of Workload.java does. The kind is grpc, and POPPED BODY says that the consumer got a message. A second
// consumer of its group takes some messages and never acknowledges them. On stdin, "pause" ends that and the sends, and a number
// stops the push consumer for so many seconds. The program ends when stdin closes.

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.producer.Producer;

public final class GrpcWorkload {
    private static final String TOPIC = "Mixed", KIND = "grpc";
    private static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();
    private static final Map<String, FilterExpression> SUBSCRIPTION = Map.of(TOPIC, new FilterExpression(KIND));

    private final String prefix;
    private final PrintStream log;
    private int number;

    private GrpcWorkload(String prefix, String logFile) throws Exception {
        this.prefix = prefix;
        log = new PrintStream(logFile, StandardCharsets.UTF_8);
    }

    public static void main(String[] args) throws Exception {
        var workload = new GrpcWorkload(args[1], args[2]);
        var configuration = ClientConfiguration.newBuilder().setEndpoints(args[0]).build();
        var consumer = workload.consumer(configuration);
        var taker = PROVIDER.newSimpleConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup("Popper")
            .setSubscriptionExpressions(SUBSCRIPTION).setAwaitDuration(Duration.ofSeconds(5)).build();
        var producer = PROVIDER.newProducerBuilder().setClientConfiguration(configuration).setTopics(TOPIC).build();
        var sends = Executors.newSingleThreadScheduledExecutor();
        sends.scheduleWithFixedDelay(() -> workload.send(producer), 0, 100, TimeUnit.MILLISECONDS);
        sends.scheduleWithFixedDelay(() -> taker.receiveAsync(2, Duration.ofSeconds(30)), 0, 5, TimeUnit.SECONDS);
        for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String line = lines.nextLine();
            if (line.equals("pause")) {
                sends.shutdown();
            } else {
                consumer.close();
                consumer = workload.consumerAfter(Long.parseLong(line), configuration);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private PushConsumer consumer(ClientConfiguration configuration) throws ClientException {
        return PROVIDER.newPushConsumerBuilder().setClientConfiguration(configuration).setConsumerGroup("Popper")
            .setSubscriptionExpressions(SUBSCRIPTION)
            .setMessageListener(message -> {
                note("POPPED " + StandardCharsets.UTF_8.decode(message.getBody()));
                return ConsumeResult.SUCCESS;
            }).build();
    }

    private PushConsumer consumerAfter(long seconds, ClientConfiguration configuration) throws InterruptedException {
        TimeUnit.SECONDS.sleep(seconds);
        try {
            return consumer(configuration);
        } catch (ClientException | IllegalStateException failed) {
            return consumerAfter(5, configuration);
        }
    }

    private void send(Producer producer) {
        String body = prefix + "-" + KIND + "-" + number++;
        var message = PROVIDER.newMessageBuilder().setTopic(TOPIC).setTag(KIND).setBody(body.getBytes(StandardCharsets.UTF_8));
        long began = System.currentTimeMillis();
        try {
            producer.send(message.build());
            note("OK " + body + " unknown " + (System.currentTimeMillis() - began));
        } catch (Exception failed) {
            note("FAILED " + body + " " + (System.currentTimeMillis() - began) + " " + failed.getClass().getSimpleName());
        }
    }

    private void note(String event) {
        log.println(System.currentTimeMillis() + " " + event);
    }
}
