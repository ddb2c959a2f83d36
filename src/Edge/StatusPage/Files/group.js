// One consumer group: its lag, its members and their partitions.
import { topicLink } from './address.js';
import { chart, sample } from './charts.js';
import { element } from './elements.js';
import { clock, count, duration, elapsed, number } from './format.js';
import { groupState, held, lagOf, lagSeries, oldestUnread } from './groups.js';
import { card, facts, figure, heading, loaded, measured, name, none, note } from './parts.js';
import { poll, route } from './polling.js';
import { throttledConsumers } from './quotas.js';
import { listing, pageOf, table } from './table.js';

const REFUSALS = {
  403: 'You may not see this group. That needs Describe on it.',
  404: 'There is no such group.',
};

/** So many topics, and ranges of a topic's partitions, are shown for a member. The table of partitions has them all. */
const MOST_ASSIGNED = 10;

// The committed offset that stands for the start of the log.
const LOG_START = -2;

/** Younger transactions are routine, and get no card. */
const NOTABLE_AGE_MS = 5_000;

/** The view at #/groups/NAME. */
export function groupView(groupName) {
  const partitions = listing({ label: 'partitions', pageSize: 50 });
  const data = poll(`group ${groupName}`, route('status/group', { name: groupName, skip: partitions.skip, max: partitions.max }));
  const build = body => [
    element('div', { class: 'tiles' }, tiles(body)),
    openTransaction(body),
    throttledConsumers(body.members),
    card({ id: 'members', title: 'Members' }, members(body)),
    card({ id: 'partitions', title: 'Partitions' }, partitionTable(partitions, body)),
  ];
  return {
    title: groupName,
    content: [
      element('a', { class: 'up', href: '#/groups' }, 'Consumer groups'),
      heading(groupName, data.body && groupState(data.body.group)),
      loaded(data, build, REFUSALS),
    ],
  };
}

const tiles = ({ at, group, type, protocolType, assignor }) => [
  card({ id: 'lag', title: 'Lag' },
    figure(lagOf(group), group.lag && (group.lag.messages === 1 ? 'message' : 'messages')),
    group.topics === 0 ? note('The group has committed no offset.') : chart(lagSeries(group, at), number)),
  card({ id: 'oldest', title: 'Oldest unread' },
    figure(group.topics === 0 ? none() : oldestUnread(group.lag)),
    chart(sample(`age ${group.name}`, at, group.unknownPartitions > 0 ? null : group.lag?.ageMs), duration)),
  card({ id: 'about', title: 'Group' }, facts(
    ['Members', number(group.members)],
    ['Topics', number(group.topics)],
    ['Protocol', protocolType && protocolType !== 'consumer' ? `${type} (${protocolType})` : type],
    assignor && ['Assignor', assignor])),
];

function openTransaction({ at, group, transaction }) {
  if (!transaction || new Date(at) - new Date(transaction.startedAt) < NOTABLE_AGE_MS) {
    return false;
  }

  const { txnId, transactionalId, partition, startedAt, expiresAt, phase = 'ongoing' } = transaction;
  const command = `baton transactions abort ${txnId}${partition ? ` --partition ${partition}` : ''}`;
  return card({ id: 'transaction', title: 'Oldest open transaction' },
    facts(
      transactionalId && ['Transactional id', name(transactionalId)],
      partition && ['Over HTTP in', name(partition)],
      group.lag && ['Held', group.lag.held ? count(group.lag.held, 'message') : 'the group’s offsets'],
      ['Open for', elapsed(startedAt, at)],
      expiresAt && ['Times out', clock(expiresAt)]),
    note(phase === 'ongoing'
      ? `Consumers with read_committed wait for it. If its producer will not come back, run “${command}”.`
      : 'Its outcome is decided. It ends once the leaders of its partitions have written the markers.'));
}

function members({ group, members: all }) {
  const list = listing({ label: 'members', prefix: 'members.', pageSize: 20 });
  return [
    table(list, {
      rows: pageOf(list, all),
      total: all.length,
      key: member => member.memberId,
      empty: 'No consumer is in this group now.',
      columns: [
        { title: 'Client', cell: m => [name(clientOf(m)), element('span', { class: 'detail' }, name(m.memberId))] },
        { title: 'Host', kind: 'minor', cell: m => (m.host ? name(m.host.replace(/^\//, '')) : none()) },
        { title: 'Partitions', cell: m => assignment(m.assignment) },
      ],
    }),
    group.members > all.length && note(`And ${number(group.members - all.length)} more.`),
  ];
}

const clientOf = ({ instanceId, clientId, memberId }) => instanceId || clientId || memberId;

function assignment(topics) {
  if (!topics) {
    return element('span', { class: 'soft' }, 'not a consumer’s assignment');
  }

  return [
    topics.length === 0 && none(),
    topics.slice(0, MOST_ASSIGNED).map(({ topic, partitions }) =>
      element('p', { class: 'assigned' }, name(topic, topicLink(topic)), element('span', {}, ranges(partitions)))),
    topics.length > MOST_ASSIGNED && element('p', { class: 'detail' }, `and ${number(topics.length - MOST_ASSIGNED)} more`),
  ];
}

/** "0–3, 7". */
function ranges(partitions) {
  const runs = [];
  for (const partition of [...partitions].sort((a, b) => a - b)) {
    if (runs.at(-1)?.last === partition - 1) {
      runs.at(-1).last = partition;
    } else {
      runs.push({ first: partition, last: partition });
    }
  }

  const shown = runs.slice(0, MOST_ASSIGNED).map(({ first, last }) => (first === last ? first : `${first}–${last}`)).join(', ');
  return runs.length > MOST_ASSIGNED ? `${shown}, … (${number(partitions.length)} in all)` : shown;
}

function partitionTable(list, { at, members: all, partitions, partitionCount }) {
  const clients = new Map(all.map(member => [member.memberId, clientOf(member)]));
  const hasCommitted = p => (p.committedOffset ?? null) !== null;
  const ifKnowable = (p, cell) => (p.lag || hasCommitted(p) ? cell : none());
  const toMessages = p => topicLink(p.topic, { partition: p.partition, offset: p.lag?.messages > 0 ? nextOffset(p) : null });
  const nextOffset = p => (p.committedOffset === LOG_START ? 0 : p.committedOffset);
  const committed = p => (p.committedOffset === LOG_START ? 'start' : number(p.committedOffset));
  return table(list, {
    rows: partitions,
    total: partitionCount,
    key: p => `${p.topic} ${p.partition}`,
    empty: 'The group has no offsets and no assignment.',
    columns: [
      { title: 'Topic', cell: p => name(p.topic, toMessages(p)) },
      { title: 'Partition', kind: 'numeric', cell: p => p.partition },
      { title: 'Lag', kind: 'numeric', cell: p => [ifKnowable(p, measured(p.lag?.messages, number)), held(p.lag)] },
      { title: 'Oldest', kind: 'numeric minor', cell: p => ifKnowable(p, oldestUnread(p.lag)) },
      { title: 'Committed', kind: 'numeric', cell: p => (hasCommitted(p) ? committed(p) : none()) },
      { title: 'End offset', kind: 'numeric minor', cell: p => measured(p.endOffset, number) },
      { title: 'Last commit', kind: 'numeric extra', cell: p => (p.committedAt ? `${elapsed(p.committedAt, at)} ago` : none()) },
      { title: 'Client', kind: 'extra', cell: p => (p.memberId ? name(clients.get(p.memberId) ?? p.memberId) : none()) },
    ],
  });
}
