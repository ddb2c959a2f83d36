// Transactional producers, a read_committed consumer and an exactly-once copier of kafkajs, for the chaos rounds and the demo.
// Each line of output is one event, which KafkaTransactions.cs reads. A line on standard input stops the producers.
// kafkajs neither retries a failed commit nor gets a new producer id, so every error is handled with a new client.
const { setTimeout: delay } = require('timers/promises');
const { logLevel } = require('kafkajs');
const { options, print, connect, createTopic, describe } = require('./kafka-setup.cjs');
const { leaveSilentBrokers } = require('./silent-brokers.cjs');

const PAUSE_MS = 50;
const BACKOFF_MS = 200;
const ABORT_EVERY = 4;

const { topic, copyTopic, partitions, group, producers, silenceMs } = options;
const retry = { retries: 5, maxRetryTime: 1000 };
const settings = { logLevel: logLevel.NOTHING, ...(silenceMs ? { socketFactory: leaveSilentBrokers(silenceMs) } : {}) };
const kafka = connect(settings);
let stopped = false;

// One message to each partition, in two requests, so that a fault can fall between them.
async function transact(producer, name, number) {
  const messages = Array.from({ length: partitions }, (_, p) => ({ partition: p, value: `${name}:${number * partitions + p}` }));
  const transaction = await producer.transaction();
  for (const some of [messages.slice(0, 1), messages.slice(1)]) {
    for (const { partition, baseOffset } of await transaction.send({ topic, messages: some })) {
      print('acknowledged', partition, baseOffset, messages[partition].value);
    }
  }
  if (number % ABORT_EVERY === ABORT_EVERY - 1) {
    await transaction.abort();
    return;
  }
  print('committing', name, number);
  await transaction.commit();
  print('committed', name, number);
}

async function recover(name, client, error) {
  print('interrupted', name, describe(error));
  client.disconnect().catch((e) => print('interrupted', name, e.message));
  await delay(BACKOFF_MS);
}

// Stops only after a transaction that has ended, so that none stays open.
async function produce(name) {
  for (let number = 0; ; ) {
    const producer = kafka.producer({ transactionalId: name, idempotent: true, retry });
    try {
      await producer.connect();
      do {
        await transact(producer, name, number++);
        await delay(PAUSE_MS);
      } while (!stopped);
      return;
    } catch (error) {
      await recover(name, producer, error);
    }
  }
}

const newConsumer = (client, groupId) =>
  client.consumer({ groupId, sessionTimeout: 10000, maxWaitTimeInMs: 500, retry: { retries: 1, restartOnFailure: async () => false } });

async function runUntilCrash(consumer, handlers) {
  const crashed = new Promise((resolve) => consumer.on(consumer.events.CRASH, ({ payload }) => resolve(payload.error)));
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run(handlers);
  throw await crashed;
}

async function consume() {
  const eachMessage = async ({ partition, message }) => print('consumed', partition, message.offset, message.value);
  for (;;) {
    const consumer = newConsumer(kafka, group);
    await runUntilCrash(consumer, { eachMessage }).catch((error) => recover(group, consumer, error));
  }
}

async function copyBatch(producer, { partition, messages }) {
  const transaction = await producer.transaction();
  await transaction.send({ topic: copyTopic, messages: messages.map(({ value }) => ({ partition, value })) });
  const offset = `${BigInt(messages.at(-1).offset) + 1n}`;
  await transaction.sendOffsets({ consumerGroupId: copyTopic, topics: [{ topic, partitions: [{ partition, offset }] }] });
  await transaction.commit();
}

// kafkajs sends no group generation with its offsets, so only the producer's epoch fences the copier. The producer therefore initialises
// before the consumer reads its offsets, and both start at one address, so that a split brain cannot part them.
async function copy() {
  for (let attempt = 0; ; attempt++) {
    const client = connect({ ...settings, brokers: [options.brokers[attempt % options.brokers.length]], retry: { retries: 1 } });
    const [producer, consumer] = [client.producer({ transactionalId: copyTopic, idempotent: true, retry }), newConsumer(client, copyTopic)];
    try {
      await producer.connect();
      await (await producer.transaction()).abort();
      await new Promise((_, fail) => {
        // After a failure the chain stays rejected, and no later batch is copied.
        let copied = Promise.resolve();
        const eachBatch = ({ batch }) => (copied = copied.then(() => copyBatch(producer, batch))).catch(fail);
        runUntilCrash(consumer, { autoCommit: false, eachBatch }).catch(fail);
      });
    } catch (error) {
      await recover(copyTopic, { disconnect: () => Promise.all([producer.disconnect(), consumer.disconnect()]) }, error);
    }
  }
}

async function main() {
  await createTopic(settings);
  consume();
  copy();
  await Promise.all(producers.map(produce));
  print('flushed');
}

process.stdin.once('data', () => (stopped = true)).once('end', () => process.exit());
main();
