import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Produces as fast as it can with default settings, and prints the acknowledged bytes per second. Exits with 1 at the first error.
 * Arguments: servers, topic, bytes per message, seconds of warm-up, seconds to measure, and the CA's PEM file, or "" without TLS.
 */
public class JavaProducer {
    private static final AtomicLong acknowledged = new AtomicLong();

    public static void main(String[] args) {
        Logger.getLogger("").setLevel(Level.WARNING);
        var value = new byte[Integer.parseInt(args[2])];
        new Random(1).nextBytes(value);
        var record = new ProducerRecord<byte[], byte[]>(args[1], value);
        Map<String, Object> config = args[5].isEmpty()
            ? Map.of("bootstrap.servers", args[0])
            : Map.of(
                "bootstrap.servers", args[0], "security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", args[5]);
        long rate;
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            produce(producer, record, Long.parseLong(args[3]));
            rate = produce(producer, record, Long.parseLong(args[4]));
        }

        System.out.println("bytes/s " + rate);
    }

    private static long produce(KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record, long seconds) {
        long before = acknowledged.get();
        long began = System.nanoTime();
        while (System.nanoTime() - began < seconds * 1_000_000_000) {
            producer.send(record, (written, error) -> {
                if (error != null) {
                    System.err.println(error);
                    Runtime.getRuntime().halt(1);
                }

                acknowledged.addAndGet(record.value().length);
            });
        }

        return (long) ((acknowledged.get() - before) * 1e9 / (System.nanoTime() - began));
    }
}
