// Producers and a group consumer of kafkajs on one new topic. They know the brokers' addresses and nothing of Baton.
// Each line of output is one event, which KafkajsClients.cs reads. A line on standard input stops the producers.
const { setTimeout: delay } = require('timers/promises');
const { Kafka, logLevel } = require('kafkajs');

const MAX_MESSAGES = 100000;
const PAUSE_MS = 10;

const { brokers, topic, partitions, group, producers } = JSON.parse(process.argv[2]);
const print = (...words) => console.log(words.join(' ').replaceAll('\n', ' '));
let stopped = false;

const kafka = new Kafka({
  brokers,
  sasl: { mechanism: 'scram-sha-256', username: 'kafkajs', password: process.env.KAFKA_PASSWORD },
  connectionTimeout: 30000, // the default, one second, passes on a busy machine before this process runs again
  logLevel: logLevel.ERROR,
  logCreator: () => ({ log }) => print('logged', log.message, log.error ?? ''),
});

async function createTopic() {
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: partitions }] });
  await admin.disconnect();
}

async function produce({ name, isIdempotent, keepsRetrying }) {
  // By default send() fails after five retries, about ten seconds. A promotion waits for an operator.
  const retry = keepsRetrying ? { retries: Number.MAX_SAFE_INTEGER, maxRetryTime: 1000 } : undefined;
  const producer = kafka.producer({ idempotent: isIdempotent, retry });
  await producer.connect();
  for (let number = 0; !stopped && number < MAX_MESSAGES; number++) {
    const [value, partition] = [`${name}:${number}`, number % partitions];
    try {
      const [{ baseOffset }] = await producer.send({ topic, messages: [{ value, partition }] });
      print('acknowledged', partition, baseOffset, value);
    } catch (error) {
      print('rejected', value, error.message);
    }
    await delay(PAUSE_MS);
  }
  await producer.disconnect();
}

async function consume() {
  const consumer = kafka.consumer({ groupId: group });
  const { COMMIT_OFFSETS, CRASH, GROUP_JOIN } = consumer.events;
  consumer.on(GROUP_JOIN, () => print('joined'));
  consumer.on(CRASH, ({ payload }) => print(payload.restart ? 'interrupted' : 'failed', payload.error.message));
  consumer.on(COMMIT_OFFSETS, ({ payload }) => payload.topics[0].partitions.forEach((p) => print('committed', p.partition, p.offset)));
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ partition, message }) => print('consumed', partition, message.offset, message.value) });
}

async function main() {
  await createTopic();
  print('created');
  await consume();
  await Promise.all(producers.map(produce));
  print('flushed');
}

process.stdin.once('data', () => (stopped = true)).once('end', () => process.exit());
process.on('uncaughtException', (error) => {
  print('failed', error.stack);
  process.exit(1);
});
main();
