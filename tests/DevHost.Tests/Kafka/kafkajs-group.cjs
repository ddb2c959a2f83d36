// Writes three messages and reads two of them in a group; then another consumer of the group reads on. Prints what was read, and every error.
const [kafkajs, servers, topic] = process.argv.slice(2)
const { Kafka, CompressionTypes, logLevel } = require(kafkajs)

const errors = []
const kafka = new Kafka({
  clientId: 'tests',
  brokers: [servers],
  logLevel: logLevel.ERROR,
  logCreator: () => entry => errors.push(entry.log.message),
})

async function write () {
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  for (const value of ['one', 'two', 'three']) {
    await producer.send({ topic, compression: CompressionTypes.GZIP, messages: [{ key: 'k', value, headers: { a: ['1', '2'] } }] })
  }
  await producer.disconnect()
}

async function read (count) {
  const consumer = kafka.consumer({ groupId: `${topic} readers` })
  const seen = []
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
    consumer.run({
      eachBatchAutoResolve: false,
      eachBatch: async ({ batch, resolveOffset, commitOffsetsIfNecessary }) => {
        for (const message of batch.messages) {
          if (seen.length < count) {
            seen.push(message.value.toString())
            resolveOffset(message.offset)
          }
        }
        await commitOffsetsIfNecessary()
        if (seen.length === count) resolve()
      },
    })
  })
  await consumer.disconnect()
  return seen
}

async function run () {
  await write()
  const read1 = await read(2)
  const read2 = await read(1)
  const admin = kafka.admin()
  await admin.connect()
  const end = await admin.fetchTopicOffsets(topic)
  const offsets = await admin.fetchOffsets({ groupId: `${topic} readers`, topics: [topic] })
  await admin.disconnect()
  console.log(JSON.stringify({ read: [read1, read2], end: end[0].high, offset: offsets[0].partitions[0].offset, errors }))
}

run().catch(error => {
  console.error(error)
  process.exit(1)
})
