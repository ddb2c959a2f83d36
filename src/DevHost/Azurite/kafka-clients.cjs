// A producer and a consumer of kafkajs, for the demo. They know the address and nothing of Baton.
// A line on standard input ends the producer. What both have seen is printed when the consumer has read all.
const { Kafka, logLevel } = require('kafkajs');

const [address, topic, partitions] = process.argv.slice(2);
const findings = [];
const due = Array.from({ length: Number(partitions) }, (_, partition) => partition);
let [produced, consumed, longestWaitMs, enough] = [0, 0, 0, false];

const kafka = new Kafka({
  brokers: [address],
  connectionTimeout: 30000, // the default, one second, passes on a busy machine before this process runs again
  logLevel: logLevel.ERROR,
  logCreator: () => ({ log }) => findings.push(`${log.message} ${log.error ?? ''}`),
});
process.stdin.once('data', () => (enough = true)).once('end', () => process.exit());

async function produce() {
  const producer = kafka.producer();
  await producer.connect();
  for (let number = 0; !enough; number++) {
    const asked = performance.now();
    try {
      await producer.send({ topic, messages: [{ value: String(number), partition: number % due.length }] });
      produced++;
    } catch (error) {
      findings.push(`message ${number}: ${error.message}`);
    }
    longestWaitMs = Math.max(longestWaitMs, performance.now() - asked);
  }
  await producer.disconnect();
}

function check({ partition, message }) {
  const number = Number(message.value);
  if (number !== due[partition]) {
    findings.push(`message ${number} came where ${due[partition]} was due`);
  }
  due[partition] = number + due.length;
  consumed++;
  if (consumed === 1) {
    console.log('running');
  }
}

async function main() {
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: due.length }] });
  const consumer = kafka.consumer({ groupId: 'demo' });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async (read) => check(read) });
  await produce();
  while (consumed < produced) {
    await new Promise((later) => setTimeout(later, 20));
  }
  await consumer.disconnect();
  await admin.deleteTopics({ topics: [topic] });
  await admin.disconnect();
  console.log(JSON.stringify({ produced, longestWaitMs, findings }));
  process.exit();
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
