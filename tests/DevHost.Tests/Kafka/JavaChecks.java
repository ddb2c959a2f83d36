import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Arguments: servers, and the name of a scenario. Prints each result that is not Kafka's. Compiles with clients 3.6 and 4. */
@SuppressWarnings({"deprecation", "removal"})
public class JavaChecks {
    private static String servers;
    private static Admin admin;

    public static void main(String[] args) throws Exception {
        Logger.getLogger("").setLevel(Level.OFF);
        servers = args[0];
        try (var client = Admin.create(Map.<String, Object>of("bootstrap.servers", servers))) {
            admin = client;
            JavaChecks.class.getDeclaredMethod(args[1]).invoke(null);
        }
    }

    static void records() throws Exception {
        var partition = create("records", Map.of());
        var codecs = List.of("none", "gzip", "snappy", "lz4", "zstd");
        for (var i = 0; i < codecs.size(); i++) {
            try (var producer = producer(Map.of("compression.type", codecs.get(i)))) {
                producer.send(new ProducerRecord<>("records", 0, i == 3 ? 9_000L : 1_000L * i, "k", codecs.get(i))).get();
            }
        }

        expect("values", codecs, () -> readAll(partition).stream().map(ConsumerRecord::value).toList());
        expect("offset by time", 2L, () -> offset(partition, OffsetSpec.forTimestamp(1_001)));
        expect("offset of the max timestamp", 3L, () -> offset(partition, OffsetSpec.maxTimestamp()));
        expect("latest offset", 5L, () -> offset(partition, OffsetSpec.latest()));
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all().get();
        expect("earliest offset", 2L, () -> offset(partition, OffsetSpec.earliest()));
    }

    static void policies() throws Exception {
        var stamped = create("stamped", Map.of("message.timestamp.type", "LogAppendTime"));
        var strict = create("strict", Map.of(
            "cleanup.policy", "compact", "max.message.bytes", "1000", "message.timestamp.after.max.ms", "60000"));
        try (var producer = producer(Map.of())) {
            var written = producer.send(new ProducerRecord<>("stamped", 0, 1L, "k", "v")).get();
            expect("append time", "LogAppendTime " + written.timestamp(), () ->
                readAll(stamped).stream().map(r -> r.timestampType() + " " + r.timestamp()).findFirst().get());

            producer.send(new ProducerRecord<>("strict", "k", "first")).get();
            expectError("null key", "InvalidRecordException", producer.send(new ProducerRecord<>("strict", "v")));
            expectError("size", "RecordTooLargeException", producer.send(new ProducerRecord<>("strict", "k", "v".repeat(1_000))));
            expectError("time", "InvalidTimestampException", producer.send(new ProducerRecord<>("strict", 0, 1L << 50, "k", "v")));
            producer.send(new ProducerRecord<>("strict", "other", "last")).get();
        }

        expect("values", List.of("first", "last"), () -> readAll(strict).stream().map(ConsumerRecord::value).toList());
    }

    static void groups() throws Exception {
        var partition = create("grouped", Map.of());
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>("grouped", "v")).get();
        }

        try (var consumer = consumer(Map.of("group.id", "g", "auto.offset.reset", "earliest"))) {
            consumer.subscribe(List.of("grouped"));
            until("the member reads", () -> !consumer.poll(Duration.ofSeconds(1)).isEmpty());
            consumer.commitSync();
            var group = admin.describeConsumerGroups(List.of("g")).all().get().get("g");
            expect("state", "Stable", () -> group.state().toString());
            expect("assignment", Set.of(partition), () -> group.members().iterator().next().assignment().topicPartitions());
            expect("listed", true, () -> admin.listConsumerGroups().all().get().stream().anyMatch(g -> g.groupId().equals("g")));
            expectError("deletion with a member", "GroupNotEmptyException", admin.deleteConsumerGroups(List.of("g")).all());
        }

        Callable<OffsetAndMetadata> committed =
            () -> admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get().get(partition);
        expect("committed", 1L, () -> committed.call().offset());
        admin.alterConsumerGroupOffsets("g", Map.of(partition, new OffsetAndMetadata(0, "reset"))).all().get();
        expect("reset", new OffsetAndMetadata(0, "reset"), committed);
        admin.deleteConsumerGroups(List.of("g")).all().get();
        expect("deleted", null, committed);
    }

    static void transactions() throws Exception {
        var partition = create("transacted", Map.of());
        var config = Map.<String, Object>of("transactional.id", "java", "transaction.timeout.ms", 600_000);
        Callable<TransactionDescription> described = () -> admin.describeTransactions(List.of("java")).description("java").get();
        Callable<ProducerState> active =
            () -> admin.describeProducers(List.of(partition)).partitionResult(partition).get().activeProducers().get(0);
        try (var producer = producer(config)) {
            producer.initTransactions();
            begin(producer, partition, "committed", 1);
            expect("state", TransactionState.ONGOING, () -> described.call().state());
            expect("partitions", Set.of(partition), () -> described.call().topicPartitions());
            expect("producer id", described.call().producerId(), () -> active.call().producerId());
            expect("first offset", OptionalLong.of(0), () -> active.call().currentTransactionStartOffset());
            var ongoing = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
            expect("listed", List.of("java"), () ->
                admin.listTransactions(ongoing).all().get().stream().map(TransactionListing::transactionalId).toList());
            producer.commitTransaction();
            until("the commit is complete", () -> described.call().state() == TransactionState.COMPLETE_COMMIT);
            expect("first offset after the commit", OptionalLong.empty(), () -> active.call().currentTransactionStartOffset());

            begin(producer, partition, "aborted", 2);
            producer.abortTransaction();
            begin(producer, partition, "fenced", 3);
            admin.fenceProducers(List.of("java")).all().get();
            expect("commit of a fenced producer", "ProducerFencedException", () -> errorOf(producer::commitTransaction));
        }

        expectError("unknown id", "TransactionalIdNotFoundException", admin.describeTransactions(List.of("nobody")).all());
        expect("uncommitted", List.of("committed", "aborted", "fenced"), () ->
            readAll(partition).stream().map(ConsumerRecord::value).toList());

        // Kafka Streams restores a store until this position has reached the admin client's read_uncommitted end offset.
        try (var consumer = consumer(Map.of("group.id", "transacted", "isolation.level", "read_committed"))) {
            var end = offset(partition, OffsetSpec.latest());
            var values = new ArrayList<String>();
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            until("the aborted tail is passed", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(r -> values.add(r.value()));
                return consumer.position(partition) >= end;
            });
            expect("committed", List.of("committed"), () -> values);
            expect("end offset", end, () -> consumer.endOffsets(List.of(partition)).get(partition));
            expect("group's offset", 1L, () -> consumer.committed(Set.of(partition)).get(partition).offset());
        }
    }

    static void transactionTimeout() throws Exception {
        var partition = create("expired", Map.of());
        try (var producer = producer(Map.of("transactional.id", "slow", "transaction.timeout.ms", 3_000))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("expired", "too slow"));
            until("the transaction is aborted", () ->
                admin.describeTransactions(List.of("slow")).description("slow").get().state() == TransactionState.COMPLETE_ABORT);
            expect("commit fails", true, () -> errorOf(producer::commitTransaction) != null);
        }

        var committed = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        expect("last stable offset", true, () -> offset(partition, OffsetSpec.latest())
            <= admin.listOffsets(Map.of(partition, OffsetSpec.latest()), committed).partitionResult(partition).get().offset());
    }

    static void topics() throws Exception {
        var created = admin.createTopics(List.of(new NewTopic("managed", 2, (short) 3).configs(Map.of("retention.ms", "60000"))));
        created.all().get();
        expectError("second creation", "TopicExistsException", admin.createTopics(List.of(new NewTopic("managed", 1, (short) 1))).all());
        admin.createPartitions(Map.of("managed", NewPartitions.increaseTo(3))).all().get();
        var topic = admin.describeTopics(List.of("managed")).allTopicNames().get().get("managed");
        expect("partitions", 3, () -> topic.partitions().size());
        expect("listed", true, () -> admin.listTopics().names().get().contains("managed"));
        expect("controller", true, () -> admin.describeCluster().nodes().get().contains(admin.describeCluster().controller().get()));

        var resource = new ConfigResource(ConfigResource.Type.TOPIC, "managed");
        var compact = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(resource, List.of(compact))).all().get();
        expect("altered config", "compact", () -> config(resource, "cleanup.policy").value());
        expect("config source", "DYNAMIC_TOPIC_CONFIG", () -> config(resource, "retention.ms").source().name());

        admin.deleteTopics(List.of("managed")).all().get();
        expectError("deleted", "UnknownTopicOrPartitionException", admin.describeTopics(List.of("managed")).allTopicNames());
    }

    /** What the kafka-* tools and MirrorMaker ask. */
    static void tools() throws Exception {
        var created = admin.createTopics(List.of(new NewTopic("inspected", 2, (short) 3).configs(Map.of("min.insync.replicas", "2"))));
        var id = created.topicId("inspected").get();
        expect("created factor", 3, () -> created.replicationFactor("inspected").get());
        expect("created config", "2", () -> created.config("inspected").get().get("min.insync.replicas").value());
        var topic = admin.describeTopics(List.of("inspected")).allTopicNames().get().get("inspected");
        expect("id", id, topic::topicId);
        expect("replicas", 3, () -> topic.partitions().get(0).replicas().size());
        expect("in sync", 3, () -> topic.partitions().get(0).isr().size());
        expect("by id", "inspected", () ->
            admin.describeTopics(TopicCollection.ofTopicIds(List.of(id))).allTopicIds().get().get(id).name());
        expect("reassignments", Map.of(), () -> admin.listPartitionReassignments().reassignments().get());
        expect("ACLs", 0, () -> admin.describeAcls(AclBindingFilter.ANY).values().get().size());

        var partition = new TopicPartition("inspected", 0);
        try (var producer = producer(Map.of())) {
            producer.send(new ProducerRecord<>("inspected", 0, "k", "v".repeat(10_000))).get();
        }

        var leader = topic.partitions().get(0).leader().id();
        expect("log size", true, () -> admin.describeLogDirs(List.of(leader)).allDescriptions().get().get(leader).values().stream()
            .anyMatch(dir -> dir.replicaInfos().get(partition).size() >= 10_000));
        var broker = new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(leader));
        expect("broker config", "3", () -> config(broker, "default.replication.factor").value());
        expect("config type", "LONG", () ->
            config(new ConfigResource(ConfigResource.Type.TOPIC, "inspected"), "retention.ms").type().name());
        var mistyped = new NewTopic("mistyped", 1, (short) 1).configs(Map.of("retention.ms", "soon"));
        expectError("invalid config", "InvalidConfigurationException", admin.createTopics(List.of(mistyped)).all());
        expect("features", Set.of("group.version"), () ->
            admin.describeFeatures().featureMetadata().get().finalizedFeatures().keySet());

        // Clients before 4.0 do not know the type GROUP.
        var group = new ConfigResource(ConfigResource.Type.forId((byte) 32), "Not Yet There");
        if (group.type() != ConfigResource.Type.UNKNOWN) {
            var timeout = new ConfigEntry("consumer.session.timeout.ms", "50000");
            admin.incrementalAlterConfigs(Map.of(group, List.of(new AlterConfigOp(timeout, AlterConfigOp.OpType.SET)))).all().get();
            expect("group config", "50000", () -> config(group, timeout.name()).value());
            expect("its source", "DYNAMIC_GROUP_CONFIG", () -> config(group, timeout.name()).source().name());
        }

        admin.deleteTopics(TopicCollection.ofTopicIds(List.of(id))).all().get();
        expect("deleted by id", false, () -> admin.listTopics().names().get().contains("inspected"));
    }

    /** Internal topics as Streams and Connect create, verify and purge them. */
    static void internalTopics() throws Exception {
        var repartition = create("app-repartition", Map.of(
            "cleanup.policy", "delete", "segment.bytes", "52428800", "retention.ms", "-1", "message.timestamp.type", "CreateTime"));
        var windowed = Map.of("cleanup.policy", "compact,delete", "retention.ms", "172800000", "message.timestamp.type", "CreateTime");
        var changelog = new ConfigResource(ConfigResource.Type.TOPIC, create("app-changelog", windowed).topic());
        windowed.forEach((name, value) -> expect(name, value, () -> config(changelog, name).value()));
        expect("retention.bytes", true, () -> config(changelog, "retention.bytes").value() != null);
        var offsets = new NewTopic("connect-offsets", 25, (short) 3).configs(Map.of("cleanup.policy", "compact"));
        admin.createTopics(List.of(offsets)).all().get();

        var ends = new HashMap<TopicPartition, OffsetSpec>();
        for (var i = 0; i < 25; i++) {
            ends.put(new TopicPartition("connect-offsets", i), OffsetSpec.latest());
        }

        expect("ends", 25L, () -> admin.listOffsets(ends).all().get().values().stream().filter(end -> end.offset() == 0).count());
        expect("purge of nothing", 0L, () -> admin.deleteRecords(Map.of(repartition, RecordsToDelete.beforeOffset(0)))
            .lowWatermarks().get(repartition).get().lowWatermark());
    }

    static void compaction() throws Exception {
        var partition = create("table", Map.of("cleanup.policy", "compact", "segment.ms", "100", "min.cleanable.dirty.ratio", "0.01"));
        var latest = new HashMap<String, String>();
        for (var codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            try (var producer = producer(Map.of("compression.type", codec, "linger.ms", 100))) {
                for (var i = 0; i < 1_000; i++) {
                    var record = new ProducerRecord<>("table", (i % 2 == 0 ? codec : "shared") + i % 20, i == 999 ? null : codec + i);
                    producer.send(record);
                    latest.put(record.key(), record.value());
                }
            }
        }

        until("the topic is compacted", () -> readAll(partition).size() == latest.size());
        var restored = new HashMap<String, String>();
        readAll(partition).forEach(record -> restored.put(record.key(), record.value()));
        expect("restored", latest, () -> restored);
        expect("latest offset", 5_000L, () -> offset(partition, OffsetSpec.latest()));
    }

    private static TopicPartition create(String topic, Map<String, String> config) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, Optional.of(1), Optional.empty()).configs(config))).all().get();
        return new TopicPartition(topic, 0);
    }

    private static void begin(Producer<String, String> producer, TopicPartition partition, String value, long offset) throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(partition.topic(), value)).get();
        producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(offset)), new ConsumerGroupMetadata(partition.topic()));
    }

    private static String errorOf(Runnable call) {
        try {
            call.run();
            return null;
        } catch (KafkaException e) {
            return e.getClass().getSimpleName();
        }
    }

    private static ConfigEntry config(ConfigResource resource, String name) throws Exception {
        return admin.describeConfigs(List.of(resource)).all().get().get(resource).get(name);
    }

    private static long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(withServers(config), new StringSerializer(), new StringSerializer());
    }

    private static KafkaConsumer<String, String> consumer(Map<String, Object> config) {
        return new KafkaConsumer<>(withServers(config), new StringDeserializer(), new StringDeserializer());
    }

    private static Map<String, Object> withServers(Map<String, Object> config) {
        var all = new HashMap<>(config);
        all.put("bootstrap.servers", servers);
        return all;
    }

    private static List<ConsumerRecord<String, String>> readAll(TopicPartition partition) throws Exception {
        try (var consumer = consumer(Map.of("auto.offset.reset", "earliest"))) {
            consumer.assign(List.of(partition));
            var end = consumer.endOffsets(List.of(partition)).get(partition);
            var read = new ArrayList<ConsumerRecord<String, String>>();
            until("the end of " + partition + " is reached", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(read::add);
                return consumer.position(partition) >= end;
            });
            return read;
        }
    }

    private static void until(String what, Callable<Boolean> holds) throws Exception {
        for (var deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos(); !holds.call(); ) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("not within a minute: " + what);
            }
        }
    }

    private static void expect(String what, Object expected, Callable<?> call) {
        Object actual;
        try {
            actual = call.call();
        } catch (ExecutionException e) {
            actual = e.getCause().getClass().getSimpleName();
        } catch (Exception e) {
            actual = e;
        }

        if (!Objects.equals(expected, actual)) {
            System.out.println(what + ": expected " + expected + ", got " + actual);
        }
    }

    private static void expectError(String what, String error, Future<?> call) {
        expect(what, error, call::get);
    }
}
