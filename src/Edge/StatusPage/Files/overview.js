// The first screen: health, throughput and replication, then the busiest topics and the groups that are furthest behind.
import { CLUSTER_REFUSALS, pollCluster, seesCluster } from './cluster.js';
import { element } from './elements.js';
import { bytes, count } from './format.js';
import { groupList } from './groups.js';
import { health } from './health.js';
import { nodeList } from './nodes.js';
import { card, figure, loaded, measured } from './parts.js';
import { replication } from './replication.js';
import { recentEvents } from './timeline.js';
import { throughputCards, topicList } from './topics.js';

const ROWS = 6;

/** The view at #/. */
export function overview() {
  const cluster = pollCluster();
  const topics = topicList({ prefix: 'topics.', pageSize: ROWS, sort: 'rate' });
  const { title, content } = health(cluster, topics.poll);
  const clusterCard = (head, build) => card(head, loaded(cluster, build, CLUSTER_REFUSALS));
  return {
    title,
    content: [
      content,
      element('div', { class: 'tiles' },
        throughputCards(topics.poll, body => body.summary),
        seesCluster() === false ? card({ id: 'size', title: 'Size' }, loaded(topics.poll, size))
          : clusterCard({ id: 'replication', title: 'Replication' }, replication)),
      element('div', { class: 'halves' },
        card({ id: 'topics', title: 'Topics', more: { href: '#/topics', text: 'All topics' } }, topics.content),
        card({ id: 'groups', title: 'Consumer groups', more: { href: '#/groups', text: 'All groups' } },
          groupList({ prefix: 'groups.', pageSize: ROWS, sort: 'lag' })),
        seesCluster() && [
          clusterCard({ id: 'nodes', title: 'Nodes', more: { href: '#/nodes', text: 'Leaders and replicas' } }, nodeList),
          clusterCard({ id: 'events', title: 'Recent events', more: { href: '#/timeline', text: 'Timeline' } }, recentEvents),
        ]),
    ],
  };
}

const size = ({ summary, total }) => [
  figure(measured(summary.sizeBytes, bytes, summary.unknownPartitions > 0)),
  element('p', { class: 'soft' }, `in ${count(total, 'topic')}`),
];
