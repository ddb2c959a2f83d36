# Prints the offsets and values of partition 0, until its position is the end offset.
import sys

from kafka import KafkaConsumer, TopicPartition

servers, topic = sys.argv[1:]
partition = TopicPartition(topic, 0)
consumer = KafkaConsumer(bootstrap_servers=servers, api_version_auto_timeout_ms=120000, auto_offset_reset='earliest')
consumer.assign([partition])
end = consumer.end_offsets([partition])[partition]
while consumer.position(partition) < end:
    for message in consumer.poll(timeout_ms=1000).get(partition, []):
        print(message.offset, message.value)
