// The byte rate quotas of users and client ids, and whom they throttle.
import { seesCluster } from './cluster.js';
import { element } from './elements.js';
import { bytes, duration } from './format.js';
import { card, heading, loaded, name, none, note } from './parts.js';
import { poll } from './polling.js';
import { atControlPlane } from './session.js';
import { listing, pageOf, searchField, table } from './table.js';

const REFUSALS = { 403: 'To see quotas, you need the right DescribeConfigs on the cluster.' };
const CONSUME = 'consumer_byte_rate';

/** The view at #/quotas. */
export const quotasView = () => ({
  title: 'Quotas',
  content: [
    heading('Quotas'),
    card({ id: 'quotas' }, atControlPlane ? note('Open this page at a gateway to see quotas.') : quotaList()),
    !atControlPlane && card({ id: 'throttled', title: 'Throttled clients' }, loaded(pollThrottled(), throttledTable, REFUSALS)),
  ],
});

/** A card of the throttled consumers, if the reader may see some. With `members`, only those that have a member's client id. */
export function throttledConsumers(members) {
  const body = !atControlPlane && seesCluster() && pollThrottled().body;
  const isShown = ({ quota, clientId }) => quota.key === CONSUME && (!members || members.some(member => member.clientId === clientId));
  const clients = body ? body.clients.filter(isShown) : [];
  return clients.length > 0 && card(
    { id: 'throttled', title: members ? 'Throttled client ids of members' : 'Throttled consumers' },
    loaded(pollThrottled(), () => throttledTable({ ...body, clients })));
}

const pollThrottled = () => poll('throttled', 'status/throttled');

function throttledTable({ gatewayId, clients, isComplete }) {
  const list = listing({ label: 'throttled clients', prefix: 'throttled.', pageSize: 10 });
  return [
    table(list, {
      rows: pageOf(list, clients),
      total: clients.length,
      empty: 'Nobody was throttled.',
      key: ({ user, clientId, quota }) => JSON.stringify([user, clientId, quota.key]),
      columns: [
        { title: 'User', cell: client => name(client.user) },
        { title: 'Client id', cell: client => (client.clientId ? name(client.clientId) : none()) },
        {
          title: 'Quota',
          kind: 'numeric',
          cell: ({ quota }) =>
            [rate(quota.bytesPerSecond), element('span', { class: 'detail' }, quota.key === CONSUME ? 'consume' : 'produce')],
        },
        { title: 'Last delay', kind: 'numeric minor', cell: client => duration(client.throttleMs) },
      ],
    }),
    note(`In the last minute, at gateway ${gatewayId}${isComplete ? '' : ', which lists only some'}. No other gateway was asked.`),
  ];
}

function quotaList() {
  const list = listing({ label: 'quotas', pageSize: 50 });
  const quotas = poll('quotas', 'metadata/quotas');
  const all = entitiesOf(quotas.body?.quotas ?? []);
  const matched = all.filter(row => [row.user, row.clientId].some(text => text?.toLowerCase().includes(list.search.toLowerCase())));
  const build = () => [
    table(list, {
      rows: pageOf(list, matched),
      total: matched.length,
      empty: 'No client is limited.',
      key: row => row.id,
      columns: [
        { title: 'User', cell: row => entityName(row.user) },
        { title: 'Client id', cell: row => entityName(row.clientId) },
        { title: 'Produce', kind: 'numeric', cell: row => rate(row.producer_byte_rate) },
        { title: 'Consume', kind: 'numeric', cell: row => rate(row.consumer_byte_rate) },
      ],
    }),
    note('A rate applies at each gateway. Set one with “baton users quota”.'),
  ];
  return [searchField(list, { matched: matched.length, total: all.length }), loaded(quotas, build, REFUSALS)];
}

function entitiesOf(quotas) {
  const rows = new Map();
  for (const { user, clientId, key, bytesPerSecond } of quotas) {
    const id = JSON.stringify([user, clientId]);
    rows.set(id, { ...rows.get(id), id, user, clientId, [key]: bytesPerSecond });
  }

  return [...rows.values()];
}

function entityName(text) {
  if (text === '') {
    return element('span', { class: 'soft' }, '<default>');
  }

  return text === undefined ? none() : name(text === '<default>' ? `“${text}”` : text);
}

const rate = value => (value ? `${bytes(value)}/s` : none());
