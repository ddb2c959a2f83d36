// The list of topics, and the throughput of one topic or of all.
import { topicLink } from './address.js';
import { chart, rates, spanOf, sparkline } from './charts.js';
import { element } from './elements.js';
import { bytes, count, decimal, number } from './format.js';
import { card, figure, heading, loaded, measured, name, state } from './parts.js';
import { poll, route } from './polling.js';
import { listing, searchField, table } from './table.js';

const messageRate = value => `${decimal(value)}/s`;
const byteRate = value => `${bytes(value)}/s`;

/** The view at #/topics. */
export function topicsView() {
  const { poll: { body }, content } = topicList({ pageSize: 50, sort: 'name' });
  const totals = body && element('p', { class: 'soft' }, `${count(body.total, 'topic')}, ${count(body.summary.partitions, 'partition')}`);
  return { title: 'Topics', content: [heading('Topics', totals), card({ id: 'topics' }, content)] };
}

/** A searchable list of topics: its `content`, and the `poll` behind it. */
export function topicList({ prefix, pageSize, sort: first }) {
  const list = listing({ label: 'topics', prefix, pageSize, sorts: [first, 'name', 'size', 'rate', 'partitions'] });
  const { search, sort, skip, max } = list;
  const topics = poll(`topics ${pageSize}`, route('status/topics', { search, sort, skip, max }));
  const build = body => table(list, {
    rows: body.topics,
    total: body.matched,
    key: topic => topic.name,
    empty: body.reader.seesCluster ? 'No topics yet. “baton topics create” makes one.' : 'There is no topic that you may describe.',
    columns: columns(spanOf(rates(body.summary, 'messages'))),
  });
  return { poll: topics, content: [searchField(list, topics.body), loaded(topics, build)] };
}

/** A field of a topic's usage, which is a lower bound while some partitions are unknown. */
export const usageOf = (usage, field, format) => measured(usage[field], format, usage.unknownPartitions > 0);

const columns = spanMs => [
  { title: 'Topic', sort: 'name', cell: topic => [name(topic.name, topicLink(topic.name)), trouble(topic.usage)] },
  { title: 'Partitions', kind: 'numeric minor', sort: 'partitions', cell: ({ usage }) => number(usage.partitions) },
  { title: 'Replicas', kind: 'numeric extra', cell: topic => measured(topic.replicationFactor, number) },
  { title: 'Size', kind: 'numeric', sort: 'size', cell: ({ usage }) => usageOf(usage, 'sizeBytes', bytes) },
  { title: 'Bytes/s', kind: 'numeric extra', cell: ({ usage }) => usageOf(usage, 'bytesPerSecond', bytes) },
  { title: 'Messages/s', kind: 'numeric', sort: 'rate', cell: ({ usage }) => usageOf(usage, 'messagesPerSecond', decimal) },
  { title: 'Trend', kind: 'trend minor', cell: ({ usage }) => sparkline(rates(usage, 'messages'), messageRate, spanMs) },
];

/** How many partitions lack a replica, other than those of a new topic that is still starting. */
export const underReplicated = ({ underReplicatedPartitions, startingPartitions = 0 }) => underReplicatedPartitions - startingPartitions;

/** What is wrong with a topic's partitions, if anything. */
export const trouble = usage => [
  usage.offlinePartitions > 0 && state('bad', `${number(usage.offlinePartitions)} offline`),
  underReplicated(usage) > 0 && state('part', `${number(underReplicated(usage))} under-replicated`),
];

/** The cards of messages and bytes written, for the usage that `select` finds in a poll's body. */
export function throughputCards(data, select) {
  const rate = (field, format, unit, formatPeak) => loaded(data, body => [
    figure(usageOf(select(body), `${field}PerSecond`, format), unit),
    chart(rates(select(body), field), formatPeak),
  ]);
  return [
    card({ id: 'message-rate', title: 'Messages in' }, rate('messages', decimal, 'per second', messageRate)),
    card({ id: 'byte-rate', title: 'Bytes in' }, rate('bytes', bytes, 'per second', byteRate)),
  ];
}
