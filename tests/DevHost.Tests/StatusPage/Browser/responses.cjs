// Made-up topics, groups and messages: thousands of them, with the longest names and the oddest bytes. topics.cjs reads real ones.
'use strict';

/** As text it is harmless, and as markup it would be seen. */
const MARKUP = '<img src=x>';
const LONG_NAME = 'com.example.Billing_'.repeat(13).slice(0, 249);
const ODD_GROUP = `../${MARKUP} 100% ?#\u202egpj`;
const USER = { name: 'änna', password: 'pass:wörd ' };
const STEP_MS = 5_000;

Object.assign(exports, { LONG_NAME, ODD_GROUP, USER });

const base64 = content => Buffer.from(content).toString('base64');

function usage(partitions, rate, more) {
  const from = new Date((Math.floor(Date.now() / STEP_MS) - 60) * STEP_MS);
  const messages = Array.from({ length: 60 }, (_, i) => Math.round(rate * (5 + Math.sin(i / 4 + partitions) + Math.sin(i * 1.7) / 3)));
  return {
    partitions,
    offlinePartitions: 0,
    underReplicatedPartitions: 0,
    unknownPartitions: 0,
    sizeBytes: rate * 4_000_000,
    messagesPerSecond: rate,
    bytesPerSecond: rate * 420,
    history: { from, stepMs: STEP_MS, completeFrom: from, messages, bytes: messages.map(count => count * 420) },
    ...more,
  };
}

const UNMEASURED = { partitions: 2, offlinePartitions: 2, underReplicatedPartitions: 0, unknownPartitions: 2 };
const TOPICS = [
  { name: 'Orders', replicationFactor: 2, usage: usage(3, 1_250) },
  { name: 'clicks', replicationFactor: 2, usage: usage(5_000, 310, { underReplicatedPartitions: 1, unknownPartitions: 1 }) },
  { name: LONG_NAME, replicationFactor: 2, usage: usage(1, 0.2) },
  { name: 'unmeasured', replicationFactor: 1, usage: UNMEASURED },
  ...Array.from({ length: 4_996 }, (_, i) => ({ name: `tenant-${i}`, replicationFactor: 2, usage: usage(1, 0) })),
];

const GROUPS = [
  { name: 'Billing', state: 'Stable', members: 2, topics: 1, lag: { messages: 18_250, ageMs: 240_000, held: 3_212 }, unknownPartitions: 0 },
  { name: 'audit', state: 'Empty', members: 0, topics: 1, lag: { messages: 0, ageMs: 0 }, unknownPartitions: 0 },
  { name: ODD_GROUP, state: 'PreparingRebalance', members: 1, topics: 1, unknownPartitions: 2 },
  { name: LONG_NAME, state: 'Stable', members: 1, topics: 0, unknownPartitions: 0 },
];

/** A message with a gateway's text of it. */
const rendered = (key, value, headers = [], text = {}) => ({
  key: key && base64(key),
  value: value && base64(value),
  headers: headers.map(([name]) => ({ key: name })),
  text: { key: { text: key }, value: { text: value }, headers: headers.map(header => ({ text: header[1] })), ...text },
});

const MESSAGES = [
  rendered('order-1', '{"id":12345678901234567890,"items":[],"note":"a, b: {c}"}'),
  rendered(MARKUP, '<script>alert(1)</script>', [[MARKUP], ['trace', '7f']]),
  rendered('', undefined),
  rendered([0xff, 0xfe, 0], '\u001b[31mred\u202egpj.exe', [], { key: { format: 'hex', text: '0xfffe00' } }),
  rendered([0, 0, 1, 0x86, 0xa1, 0xff], '€'.repeat(350_000), [], {
    key: { format: 'hex', text: '0x00000186a1ff', schemaId: 100_001, reason: MARKUP },
    value: { text: '€'.repeat(5_461), shownBytes: 16_383 },
  }),
];

const FIGURES = {
  name: () => 0,
  size: topic => topic.usage.sizeBytes,
  rate: topic => topic.usage.messagesPerSecond,
  partitions: topic => topic.usage.partitions,
  lag: group => (group.topics === 0 ? -1 : group.lag?.messages),
  members: group => group.members,
};

const pageOf = (rows, { skip = 0, max = 100 }) => rows.slice(Number(skip), Number(skip) + Number(max));

function list(all, query) {
  const figure = row => FIGURES[query.sort ?? 'name'](row) ?? Number.MAX_VALUE;
  const matched = all.filter(row => row.name.toLowerCase().includes(query.search?.toLowerCase() ?? ''));
  return [{ total: all.length, matched: matched.length }, pageOf(matched.sort((a, b) => figure(b) - figure(a)), query)];
}

function topics(query, isUser) {
  const [counts, rows] = list(isUser ? TOPICS.slice(0, 1) : TOPICS, query);
  const reader = { name: isUser ? USER.name : 'admin', seesCluster: !isUser };
  return { clusterId: 'a', reader, ...counts, summary: isUser ? TOPICS[0].usage : usage(10_002, 1_560), topics: rows };
}

function groups(query) {
  const [counts, rows] = list(GROUPS, query);
  return { ...counts, groups: rows };
}

function topic(query, isUser) {
  const found = TOPICS.find(t => t.name === query.name);
  if (isUser && found !== TOPICS[0]) {
    return 403;
  }

  const nodes = ['a-node1', 'a-node2'];
  const partition = number => (found.usage === UNMEASURED ? { partition: number, replicas: [], inSyncReplicas: [] }
    : { partition: number, leader: nodes[0], replicas: nodes, inSyncReplicas: nodes, startOffset: 0, endOffset: 9_000, sizeBytes: 5e6 });
  const configs = [
    { name: 'retention.ms', value: '604800000', isDefault: false, hasEffect: true },
    { name: 'delete.retention.ms', value: '3600000', isDefault: false, hasEffect: false },
    { name: 'cleanup.policy', value: 'delete', isDefault: true, hasEffect: true },
    { name: MARKUP, value: LONG_NAME, isDefault: false, hasEffect: false },
  ];
  return !found ? 404 : {
    ...found,
    createdAt: '2025-03-01T10:00:00Z',
    mayRead: !isUser,
    partitions: pageOf([...Array(found.usage.partitions).keys()], query).map(partition),
    configs: isUser ? undefined : configs,
    groupCount: 3,
    groups: GROUPS.slice(0, 3),
  };
}

function group({ name }) {
  const found = GROUPS.find(g => g.name === name);
  const assignment = [{ topic: 'Orders', partitions: [2, 0, 1, 7] }, { topic: LONG_NAME, partitions: [0] }];
  const committed = { committedOffset: 100, committedAt: new Date(Date.now() - 4_000) };
  return !found ? 404 : {
    group: found,
    type: 'classic',
    protocolType: 'consumer',
    assignor: 'range',
    members: [
      { memberId: 'billing-1-6f1c2d', clientId: 'billing-1', host: '/10.0.0.4', assignment },
      { memberId: LONG_NAME, clientId: MARKUP, host: '/10.0.0.5', assignment: [] },
    ],
    transaction: { txnId: 2 ** 52, transactionalId: MARKUP + LONG_NAME, startedAt: new Date(Date.now() - 70_000), phase: 'ongoing' },
    partitionCount: 3,
    partitions: [
      { topic: 'Orders', partition: 0, ...committed, endOffset: 18_350, lag: GROUPS[0].lag, memberId: 'billing-1-6f1c2d' },
      { topic: 'Orders', partition: 1, ...committed },
      { topic: LONG_NAME, partition: 0, endOffset: 0 },
    ],
  };
}

/** Partition 18 has a promotion's gap before its last three messages. */
function acrossGap(offset, shift) {
  const all = [...Array(25).keys()].map(i => (i < 22 ? i + 1 : i + 2 ** 31));
  const index = offset < 0 ? all.length + offset : all.filter(o => o < offset).length + shift;
  const shown = all.slice(Math.max(0, index)).slice(0, 10);
  return {
    messages: shown.map(o => ({ offset: o, headers: [], text: { key: {}, value: {}, headers: [] } })),
    nextOffset: shown.at(-1) + 1,
    startOffset: 0,
    endOffset: all.at(-1) + 1,
    remainingShift: index < 0 ? index : undefined,
  };
}

function messages({ offset, shift = 0 }, isUser, path) {
  if (path.includes('/partitions/18/')) {
    return acrossGap(Number(offset), Number(shift));
  }

  if (path.includes('/partitions/17/') && offset < 0) {
    return { messages: [], nextOffset: 19_000, startOffset: 0, endOffset: 19_000, searchedFromOffset: 8_770 };
  }

  const first = offset < 0 ? 8_995 : Number(offset);
  const rows = path.includes('/partitions/0/') ? MESSAGES : [];
  const message = (fields, i) => ({ offset: first + i, timestamp: new Date(Date.now() - 9_000 + i), headers: [], ...fields });
  return { messages: rows.map(message), nextOffset: first + rows.length, startOffset: 0, endOffset: 9_000 };
}

/** A step searches its partitions to their start. The first has one match, which is newer in each later step. */
function search({ before }) {
  const partitions = before.split(',').map(position => parseInt(position));
  const match = partition => ({ offset: 7, timestamp: new Date(1e12 + partition), ...MESSAGES[partition / 32 % 4] });
  return {
    partitions: partitions.map((partition, i) => ({ partition, messages: i ? [] : [match(partition)], nextOffset: 9, endOffset: 9 })),
    searchedMessages: 1_000,
    searchedBytes: 2 ** 27,
    undecoded: 0,
    skipped: [],
  };
}

const ROUTES = { topics, topic, groups, group, messages, search };

/** Responds to the page's requests for topics, groups and messages. */
exports.respond = (page, secret) => page.route(/\/(topics?|groups?|messages|search)\?/, route => {
  const { pathname, searchParams } = new URL(route.request().url());
  const { authorization, 'x-functions-key': key } = route.request().headers();
  const isUser = authorization === `Basic ${base64(`${USER.name}:${USER.password}`)}`;
  const result = isUser || authorization === `Bearer ${secret}` || key === secret
    ? ROUTES[pathname.split('/').at(-1)](Object.fromEntries(searchParams), isUser, pathname)
    : 401;
  return route.fulfill(typeof result === 'number' ? { status: result, json: {} } : { json: { at: new Date(), ...result } });
});
