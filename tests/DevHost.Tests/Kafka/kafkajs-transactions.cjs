// Commits, aborts and is fenced on a topic of one partition, and prints what it then reads.
const [kafkajs, servers, topic] = process.argv.slice(2)
const { Kafka, Partitioners, logLevel } = require(kafkajs)

const kafka = new Kafka({ brokers: [servers], logLevel: logLevel.NOTHING, connectionTimeout: 120000 })

async function connect () {
  const producer = kafka.producer({ transactionalId: topic, idempotent: true, createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  return producer
}

async function begin (producer, value, offset) {
  const transaction = await producer.transaction()
  await transaction.send({ topic, messages: [{ value }] })
  if (offset) {
    await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset }] }] })
  }
  return transaction
}

// Its last batch must leave no lag, although the partition ends with an aborted transaction.
async function read (name, readUncommitted) {
  const [consumer, values] = [kafka.consumer({ groupId: `${topic}-${name}`, readUncommitted }), []]
  await consumer.subscribe({ topic, fromBeginning: true })
  await new Promise(resolve => {
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => payload.offsetLag === '0' && resolve())
    consumer.run({ eachMessage: async ({ message }) => values.push(message.value) })
  })
  return `${name} ${values}`
}

async function run () {
  const [admin, zombie] = [kafka.admin(), await connect()]
  await (await begin(zombie, 'first', '1')).commit()
  await (await begin(zombie, 'aborted', '2')).abort()
  await admin.connect()
  const [{ partitions: [{ offset }] }] = await admin.fetchOffsets({ groupId: topic, topics: [topic] })
  console.log('offset', offset)

  const [open, successor] = [await begin(zombie, 'zombie'), await connect()]
  await (await begin(successor, 'last')).commit()
  await open.commit().catch(error => console.log('fenced', error.type))
  await (await begin(successor, 'tail')).abort()
  console.log((await Promise.all([read('committed', false), read('uncommitted', true)])).join('\n'))
}

run().then(() => process.exit(), error => {
  console.error(error)
  process.exit(1)
})
