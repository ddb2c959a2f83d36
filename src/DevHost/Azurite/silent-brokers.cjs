// Lets kafkajs leave a silent broker, as librdkafka does after socket.timeout.ms. By itself it keeps a connection whose requests time out.
// Each broker is probed. While one does not respond, its connections are closed and new ones fail, as if it were down.
const net = require('net');
const tls = require('tls');
const { setTimeout: delay } = require('timers/promises');

const PROBE_INTERVAL_MS = 1000;

// Its length, key 18, version 0, correlation id 0, and no client id.
const API_VERSIONS = Buffer.from('0000000a' + '0012' + '0000' + '00000000' + 'ffff', 'hex');

const open = ({ host, port, ssl, onConnect }) =>
  (ssl ? tls.connect({ host, port, ...ssl }, onConnect) : net.connect(port, host, onConnect));

// A refused connection is no silence: kafkajs sees that by itself.
const isSilent = (address, silenceMs) => new Promise((resolve) => {
  const socket = open({ ...address, onConnect: () => socket.write(API_VERSIONS) });
  const timer = setTimeout(() => end(true), silenceMs);
  function end(silent) {
    clearTimeout(timer);
    socket.destroy();
    resolve(silent);
  }
  socket.once('data', () => end(false)).on('error', () => end(false)).once('close', () => end(false));
});

// Returns a socketFactory for kafkajs.
function leaveSilentBrokers(silenceMs) {
  const brokers = new Map();
  const close = (socket) => socket.destroy(new Error(`the broker has been silent for ${silenceMs} ms`));

  async function watch(broker, address) {
    for (;;) {
      broker.isSilent = await isSilent(address, silenceMs);
      if (broker.isSilent) {
        broker.sockets.forEach(close);
      }
      await delay(PROBE_INTERVAL_MS);
    }
  }

  return (address) => {
    const key = `${address.host}:${address.port}`;
    if (!brokers.has(key)) {
      brokers.set(key, { isSilent: false, sockets: new Set() });
      watch(brokers.get(key), address);
    }
    const [broker, socket] = [brokers.get(key), open(address)];
    broker.sockets.add(socket.once('close', () => broker.sockets.delete(socket)));
    return broker.isSilent ? close(socket) : socket;
  };
}

module.exports = { leaveSilentBrokers };
