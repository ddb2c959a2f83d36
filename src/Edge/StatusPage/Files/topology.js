// Channels by nodes: a row a channel, a column a node. A leadership that moves slides along its row.
import { count, draw, element, now, number, since } from './elements.js';

/** How long a move can be seen. */
const SHOWN_FOR = 60_000;

/** A node writes every second by default that it lives; what is heard later than this is worth a word. */
const HEARD_LATE = 2_500;

const BY_NAME = new Intl.Collator('en', { numeric: true });
const leaders = new Map();
const moves = new Map();

/** Shows the topology of a status. */
export function showTopology(status) {
  noteMoves(status);
  const nodes = status.nodes.map(({ silentMs, ...node }) =>
    ({ ...node, silentSince: silentMs > HEARD_LATE ? Date.parse(status.at) - silentMs : null }));
  const channels = status.channels.map(c => ({ ...c, move: moves.get(c.name) })).sort((a, b) => BY_NAME.compare(a.name, b.name));
  const before = places();
  if (draw('channels', { nodes, channels, more: status.channelCount - channels.length }, table)) {
    slide(before);
  }
}

function noteMoves(status) {
  for (const channel of status.channels) {
    const known = leaders.get(channel.name);
    if (known && known.term !== channel.term && known.leader !== channel.leader) {
      moves.set(channel.name, { from: known.leader, at: now() });
    }

    leaders.set(channel.name, { leader: channel.leader, term: channel.term });
  }

  for (const [name, move] of moves) {
    if (now() - move.at > SHOWN_FOR) {
      moves.delete(name);
    }
  }
}

function table({ nodes, channels, more }) {
  if (nodes.length === 0) {
    return element('p', {}, 'No node has joined yet. A node joins by itself once it is started with this cluster’s settings.');
  }

  // Said by roles, too: where the screen is narrow the table is laid out as a grid.
  const made = element('table', { role: 'table' },
    element('thead', { role: 'rowgroup' },
      element('tr', { role: 'row' },
        element('th', { scope: 'col', role: 'columnheader', class: 'corner' }, 'Channel'),
        nodes.map(nodeHead))),
    element('tbody', { role: 'rowgroup' }, channels.map(c => row(c, nodes))));
  made.style.setProperty('--nodes', nodes.length);
  return [made, more > 0 && element('p', {}, `And ${count(more, 'more channel')}, with a leader and all replicas in sync.`)];
}

function nodeHead(node) {
  return element('th', { scope: 'col', role: 'columnheader', class: node.state },
    element('span', { class: 'node' }, node.nodeId),
    element('span', { class: `condition ${node.state}` }, node.state),
    element('span', { class: 'detail' }, node.silentSince
      ? ['heartbeat ', since(node.silentSince), ' ago']
      : `leads ${number(node.leads)}${node.zone ? `, ${node.zone}` : ''}`));
}

function row(channel, nodes) {
  return element('tr', { role: 'row' },
    element('th', { scope: 'row', role: 'rowheader' },
      element('span', { class: 'channel' }, channel.name),
      element('span', { class: 'detail' }, channel.leader ? `term ${number(channel.term)}` : 'no leader')),
    nodes.map(node => element('td', { role: 'cell', class: node.state }, cell(channel, node))));
}

function cell(channel, node) {
  if (channel.leader === node.nodeId) {
    return [
      element('span', { class: `leads${channel.move ? ' moved' : ''}`, 'data-channel': channel.name }, 'leader'),
      channel.move && element('span', { class: 'detail' }, 'for ', since(channel.move.at)),
    ];
  }

  const replica = channel.replicas.find(r => r.nodeId === node.nodeId);
  const led = channel.move?.from === node.nodeId;
  return [
    led && element('span', { class: 'led' }, 'led ', since(channel.move.at), ' ago'),
    replica && !(led && node.state === 'failed') && copy(replica, channel, node),
    !replica && !led && element('span', { class: 'none' }, element('span', { class: 'unseen' }, 'no replica')),
  ];
}

function copy(replica, channel, node) {
  const [kind, text] = node.state === 'failed' ? ['away', 'offline']
    : replica.state === 'needsRebuild' || replica.following === 'needsRebuild' ? ['lost', 'needs rebuild']
    : replica.following === 'diverged' ? ['lost', 'diverged']
    : replica.state === 'inSync' ? ['whole', replica.leaving ? 'in sync, leaving' : 'in sync']
    : replica.following === 'disconnected' || replica.state === 'disconnected' ? ['away', 'disconnected']
    : ['part', 'catching up'];
  const behind = kind === 'part' && channel.lastLsn !== undefined ? Math.max(0, channel.lastLsn - replica.flushedLsn) : 0;
  return element('span', { class: `copy ${kind}` }, text, behind > 0 && element('span', { class: 'detail' }, `${number(behind)} behind`));
}

const places = () => new Map([...document.querySelectorAll('.leads')].map(l => [l.dataset.channel, l.getBoundingClientRect()]));

function slide(before) {
  if (matchMedia('(prefers-reduced-motion: reduce)').matches) {
    return;
  }

  for (const leader of document.querySelectorAll('.leads')) {
    const from = before.get(leader.dataset.channel);
    const to = leader.getBoundingClientRect();
    if (from && Math.abs(from.left - to.left) > 1) {
      leader.animate(
        [{ transform: `translate(${from.left - to.left}px, ${from.top - to.top}px)` }, { transform: 'none' }],
        { duration: 700, easing: 'cubic-bezier(.3, 0, .2, 1)' });
    }
  }
}
