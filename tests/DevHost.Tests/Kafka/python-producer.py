# A ScriptProducer. Arguments: servers, and settings as NAME=VALUE. Without any it has the defaults, and so does not retry.
import os
import ssl
import sys
import threading

from kafka import KafkaProducer

servers, *settings = sys.argv[1:]
config = {name: int(value) if value.isdigit() else value for name, value in (setting.split('=') for setting in settings)}
if os.environ.get('KAFKA_CA_FILE'):
    # See python-load.py.
    tls = ssl.create_default_context(cafile=os.environ['KAFKA_CA_FILE'])
    tls.maximum_version = ssl.TLSVersion.TLSv1_2
    config.update(security_protocol='SSL', ssl_context=tls)
producer = KafkaProducer(bootstrap_servers=servers, api_version_auto_timeout_ms=120000, **config)
output = threading.Lock()


def outcome(future):
    try:
        return str(future.get().offset)
    except Exception as error:
        return type(error).__name__


def report(id, futures):
    outcomes = [outcome(future) for future in futures]
    with output:
        print('done', id, *outcomes, flush=True)


for line in sys.stdin:
    id, _, *messages = line.split()
    futures = [producer.send(topic, value.encode()) for topic, value in (message.split('=') for message in messages)]
    threading.Thread(target=report, args=(id, futures)).start()
os._exit(0)
