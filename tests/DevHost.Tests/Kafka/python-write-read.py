# Writes a value, a null and an empty value with repeated headers, and prints what it reads back.
import sys

from kafka import KafkaConsumer, KafkaProducer, TopicPartition

servers, topic = sys.argv[1:]
producer = KafkaProducer(bootstrap_servers=servers, api_version_auto_timeout_ms=120000)
for value in (b'one', None, b''):
    producer.send(topic, value=value, key=b'k', headers=[('a', b'1'), ('a', b'')]).get(timeout=60)
producer.close()

consumer = KafkaConsumer(bootstrap_servers=servers, api_version_auto_timeout_ms=120000, auto_offset_reset='earliest')
consumer.assign([TopicPartition(topic, 0)])
consumer.seek_to_beginning()
print([(m.offset, m.key, m.value, m.headers) for _, m in zip(range(3), consumer)])
consumer.close()
