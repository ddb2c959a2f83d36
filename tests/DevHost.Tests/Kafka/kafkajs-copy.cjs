// Reads the first messages of a topic, and writes them to it once more, packed.
const [kafkajs, servers, topic, count] = process.argv.slice(2)
const { Kafka, CompressionTypes, logLevel } = require(kafkajs)

const kafka = new Kafka({ brokers: [servers], logLevel: logLevel.ERROR })

async function run () {
  const [consumer, producer, messages] = [kafka.consumer({ groupId: topic }), kafka.producer(), []]
  await Promise.all([consumer.connect(), producer.connect()])
  await consumer.subscribe({ topic, fromBeginning: true })
  await new Promise(resolve => consumer.run({
    eachMessage: async ({ message: { key, value, headers } }) => messages.push({ key, value, headers }) === Number(count) && resolve(),
  }))
  await producer.send({ topic, compression: CompressionTypes.GZIP, messages })
}

run().then(() => process.exit(), error => {
  console.error(error)
  process.exit(1)
})
