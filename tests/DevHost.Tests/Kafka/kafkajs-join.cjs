// Tries once to join a group, and prints "joined" or the type of Kafka's error.
const [kafkajs, servers, topic, groupId] = process.argv.slice(2)
const { Kafka, logLevel } = require(kafkajs)

function end (outcome) {
  console.log(outcome)
  process.exit()
}

const consumer = new Kafka({ brokers: [servers], logLevel: logLevel.NOTHING }).consumer({ groupId })
consumer.on(consumer.events.GROUP_JOIN, () => end('joined'))
consumer.on(consumer.events.CRASH, ({ payload: { error } }) => end((error.cause ?? error).type ?? error.message))
consumer.subscribe({ topic }).then(() => consumer.run({ eachMessage: async () => {} }))
