import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A ScriptProducer that takes one call at a time, with one message. Arguments: servers, and settings as NAME=VALUE. The call "brokers"
 * returns how many brokers the client knew at its last send.
 */
public class JavaProducer {
    private static int brokers;

    public static void main(String[] args) throws InterruptedException {
        Logger.getLogger("").setLevel(Level.WARNING);
        var config = new HashMap<String, Object>(Map.of("bootstrap.servers", args[0], "partitioner.class", BrokerCounter.class));
        Arrays.stream(args).skip(1).map(setting -> setting.split("=")).forEach(setting -> config.put(setting[0], setting[1]));
        var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        for (var input = new Scanner(System.in); input.hasNextLine(); ) {
            var words = input.nextLine().split("[ =]");
            System.out.println("done " + words[0] + " " + (words[1].equals("brokers") ? brokers : send(producer, words[2], words[3])));
        }

        Runtime.getRuntime().halt(0);
    }

    private static Object send(Producer<String, String> producer, String topic, String value) throws InterruptedException {
        try {
            return producer.send(new ProducerRecord<>(topic, value)).get().offset();
        } catch (ExecutionException e) {
            return e.getCause().getClass().getSimpleName();
        }
    }

    /** A partitioner is the only part of an application that sees the client's own list of brokers. */
    public static class BrokerCounter implements Partitioner {
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] valueBytes, Cluster cluster) {
            brokers = cluster.nodes().size();
            return 0;
        }

        public void configure(Map<String, ?> config) {
        }

        public void close() {
        }
    }
}
