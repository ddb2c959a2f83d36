// The frame of the page: signing in, navigation, and the loop that draws the view of the current link.
import { address, linkWith, setting } from './address.js';
import { pollReader, READER } from './cluster.js';
import { element, patch } from './elements.js';
import { clock, visible } from './format.js';
import { groupView } from './group.js';
import { groupsView } from './groups.js';
import { nodesView } from './nodes.js';
import { overview } from './overview.js';
import { heading } from './parts.js';
import { activePolls, refresh, runPolls } from './polling.js';
import { quotasView } from './quotas.js';
import { atControlPlane, hasCredential, isSignedIn, lastRejection, signIn, signOut } from './session.js';
import { timelineView } from './timeline.js';
import { topicView } from './topic.js';
import { topicsView } from './topics.js';

const TICK_MS = 1_000;
const TYPING_MS = 200;

/** Each returns a `title` and its `content`. */
const VIEWS = new Map([
  ['', { label: 'Overview', build: overview }],
  ['topics', { label: 'Topics', build: name => (name ? topicView(name) : topicsView()) }],
  ['groups', { label: 'Groups', build: name => (name ? groupView(name) : groupsView()) }],
  ['quotas', { label: 'Quotas', build: quotasView }],
  ['nodes', { label: 'Nodes', build: nodesView }],
  ['timeline', { label: 'Timeline', build: timelineView }],
]);

const [bar, problem, entry, user, secret, shown] = ['bar', 'problem', 'entry', 'user', 'secret', 'status']
  .map(id => document.getElementById(id));
let shownPath = null;
let typing;

if (atControlPlane) {
  [user, ...user.labels].forEach(part => part.remove());
  secret.labels[0].textContent = 'Function key';
}

// The link to a throwaway cluster signs in. Other hosts ignore it, so that nobody puts a lasting secret into a link.
if (location.hostname === '127.0.0.1' && setting('secret')) {
  signIn('', setting('secret'));
  history.replaceState(null, '', linkWith({ secret: null }));
}

entry.addEventListener('submit', event => {
  event.preventDefault();

  // A response to an earlier attempt must not count for this one.
  refresh('');
  signIn(user.value.trim(), secret.value);
  secret.value = '';
  draw();
});

document.addEventListener('click', ({ target }) => {
  if (target.id === 'sign-out') {
    signOut();

    // Nothing of this reader stays in memory for the next.
    location.reload();
  } else if (target.dataset.refresh) {
    refresh(target.dataset.refresh);
    draw();
  } else if (target.dataset.reveals) {
    document.getElementById(target.dataset.reveals).scrollIntoView({ block: 'nearest' });
  }
});

// A field changes the setting that it names. Typing leaves no entries in the browser's history.
shown.addEventListener('input', ({ target }) => {
  const resets = Object.fromEntries((target.dataset.resets ?? '').split(' ').map(name => [name, null]));
  history.replaceState(null, '', linkWith({ [target.dataset.setting]: target.value, ...resets }));
  clearTimeout(typing);
  typing = setTimeout(draw, TYPING_MS);
});

document.addEventListener('keydown', event => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.target.matches('input') || !isSignedIn()) {
    return;
  }

  event.preventDefault();
  if (!shown.querySelector('[type=search]')) {
    location.hash = address().view === 'groups' ? '#/groups' : '#/topics';
    draw();
  }

  const search = shown.querySelector('[type=search]');
  search.focus();
  search.select();
});

window.addEventListener('hashchange', draw);
document.addEventListener('visibilitychange', draw);
setInterval(draw, TICK_MS);
draw();

/** Builds the view from what is known, and requests what it lacks. A hidden tab does neither. */
function draw() {
  if (document.hidden) {
    return;
  }

  const { path, view, name } = address();
  const reader = hasCredential() && pollReader().body;
  const { title, content } = hasCredential() ? (VIEWS.get(view)?.build ?? unknownView)(name) : {};
  runPolls(draw);
  tell(lastRejection() ?? failures());

  const wasAsking = !entry.hidden;
  entry.hidden = isSignedIn();
  shown.hidden = !isSignedIn();
  const clusterId = reader?.clusterId ?? activePolls().find(p => p.body?.clusterId)?.body.clusterId;
  patch(bar, isSignedIn() && navigation(view, clusterId, reader?.reader.name));
  patch(shown, isSignedIn() && element('div', { class: 'view', 'data-key': path }, content));
  document.title = visible([isSignedIn() ? title : 'Sign in', clusterId, 'Baton'].filter(Boolean).join(' · '));

  if (!isSignedIn()) {
    shownPath = null;
    if (!wasAsking) {
      secret.focus();
    }
  } else if (path !== shownPath) {
    // As on a new page: a screen reader says where it is, and Tab goes on from there.
    shownPath = path;
    shown.querySelector('h1').focus({ preventScroll: true });
    window.scrollTo(0, 0);
  }
}

function unknownView() {
  return { title: 'No such page', content: [heading('No such page'), element('a', { href: '#/' }, 'Go to the overview')] };
}

function viewPolls() {
  return activePolls().filter(p => p.id !== READER);
}

function navigation(current, clusterId, readerName) {
  const received = viewPolls().filter(p => p.body && Number.isFinite(p.intervalMs));
  const isStale = received.some(p => p.isStale);
  const link = ([view, { label }]) => element('a', { href: `#/${view}`, 'aria-current': view === current && 'page' }, label);
  return [
    element('p', { class: 'cluster' }, clusterId && `cluster ${clusterId}`),
    element('nav', { 'aria-label': 'Views' }, [...VIEWS].map(link)),
    element('p', { class: `updated${isStale ? ' late' : ''}` },
      received.length > 0 && `${isStale ? 'Stale since' : 'Updated'} ${clock(Math.min(...received.map(p => p.receivedAt)))}`),
    element('p', { class: 'reader', title: readerName }, readerName),
    element('button', { id: 'sign-out', type: 'button' }, 'Sign out'),
  ];
}

/** The failures that leave old data on the page, or no page at all. The others are shown in place of their data. */
function failures() {
  const reasons = new Set(viewPolls().filter(p => p.failure && (p.body || !isSignedIn())).map(p => p.failure));
  return reasons.size === 0 ? '' : `${[...reasons].slice(0, 3).join(' ')} The page keeps trying.`;
}

function tell(text) {
  // An unchanged text is left alone, so a screen reader says it once.
  patch(problem, text);
  problem.hidden = !text;
}
