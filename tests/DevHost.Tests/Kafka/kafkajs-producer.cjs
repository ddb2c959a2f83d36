// A ScriptProducer. Arguments: servers, and "plain", "idempotent" or "transactional". It retries as docs/use/clients.md says.
// kafkajs cannot recover from a sequence error or a failed transaction, so the calls after one go to a new producer.
const [kafkajs, servers, kind] = process.argv.slice(2)
const { Kafka, Partitioners, logLevel } = require(kafkajs)

const password = process.env.KAFKA_PASSWORD
const sasl = password ? { mechanism: 'plain', username: 'kafkajs', password } : undefined
const ssl = process.env.KAFKA_CA_FILE ? { ca: require('fs').readFileSync(process.env.KAFKA_CA_FILE) } : false
const kafka = new Kafka({ brokers: servers.split(','), ssl, sasl, logLevel: logLevel.NOTHING, connectionTimeout: 30000 })
const config = {
  createPartitioner: Partitioners.DefaultPartitioner,
  retry: { retries: Number.MAX_SAFE_INTEGER, maxRetryTime: 1000 },
  ...(kind !== 'plain' && { idempotent: true, maxInFlightRequests: 1 }),
  ...(kind === 'transactional' && { transactionalId: `kafkajs-${process.pid}`, transactionTimeout: 600000 }),
}
let current, transaction

async function connect () {
  const producer = kafka.producer(config)
  await producer.connect()
  return producer
}

const calls = {
  async send (producer, messages) {
    const topicMessages = messages.map(m => m.split('=')).map(([topic, value]) => ({ topic, messages: [{ value }] }))
    const written = await (transaction ?? producer).sendBatch({ topicMessages })
    return topicMessages.map(({ topic }) => written.find(w => w.topicName === topic).baseOffset)
  },
  async begin (producer) {
    transaction = await producer.transaction()
    return ['ok']
  },
  async commit () {
    await transaction.commit()
    return ['ok']
  },
}

const typeOf = error => error.type ?? (error.cause ? typeOf(error.cause) : error.name)

async function call (verb, messages) {
  const connecting = current ??= connect()
  let producer
  try {
    producer = await connecting
    return await calls[verb](producer, messages)
  } catch (error) {
    if (current === connecting && (!producer || kind === 'transactional' || typeOf(error) === 'OUT_OF_ORDER_SEQUENCE_NUMBER')) {
      current = undefined
    }

    return Array(messages.length || 1).fill(typeOf(error))
  }
}

require('readline').createInterface({ input: process.stdin }).on('close', () => process.exit()).on('line', async line => {
  const [id, verb, ...messages] = line.split(' ')
  console.log(['done', id, ...await call(verb, messages)].join(' '))
})
