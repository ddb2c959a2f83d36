// The byte rate quotas of users and client ids.
import { element } from './elements.js';
import { bytes } from './format.js';
import { card, heading, loaded, name, none, note } from './parts.js';
import { poll } from './polling.js';
import { atControlPlane } from './session.js';
import { listing, pageOf, searchField, table } from './table.js';
import { TOPICS_REFUSALS } from './topics.js';

const REFUSALS = { ...TOPICS_REFUSALS, 403: 'To see quotas, you need the right DescribeConfigs on the cluster.' };

/** The view at #/quotas. */
export const quotasView = () => ({
  title: 'Quotas',
  content: [heading('Quotas'), card({ id: 'quotas' }, atControlPlane ? note('Open this page at a gateway to see quotas.') : quotaList())],
});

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

const entityName = text => (text === undefined ? none() : text ? name(text) : element('span', { class: 'soft' }, '<default>'));

const rate = value => (value ? `${bytes(value)}/s` : none());
