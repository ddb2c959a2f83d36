// Uses the page with made-up responses. Each function is one thing that a reader relies on; they run in order, in one tab.
'use strict';
const assert = require('node:assert/strict');
const { checkEverywhere, enter, expectFailures, run, shows } = require('./browser.cjs');
const { checkReadable } = require('./readable.cjs');
const { LONG_NAME, ODD_GROUP, USER, respond } = require('./responses.cjs');

const POLL_MS = 5_000;
const MOST_ELEMENTS = 1_500;

run(async (page, given, complaints) => {
  await page.clock.install();
  await respond(page, given.secret);
  const open = async view => {
    await page.goto(`${given.url}#/${view}`);
    await page.locator(`.view[data-key="${view.split('?')[0]}"]`).waitFor();
  };
  const checks = [
    aLinkSignsInAndLeavesNoSecretInTheAddress,
    aWrongSecretIsRejected,
    everyViewIsReadableAndSmall,
    pagingCrossesAGap,
    aStoppedSearchSaysWhere,
    bytesAreText,
    aSearchPausesAndContinues,
    aRowKeepsItsSpaces,
    aCopiedRowGainsNothingAndShowsItsMatch,
    anOpenTransactionIsNamed,
    linksSurviveReloadAndBack,
    pollsKeepFocusTypingAndSelection,
    staleDataIsMarked,
    onlyCheckedHealthIsHealthy,
    aNewTopicIsNoWarning,
    onlyWhatIsShownIsPolled,
    aUserSeesWhatItsAclsAllow,
    theControlPlaneHasNoMessages,
  ];
  for (const check of checks) {
    console.log(check.name);
    await check(page, { ...given, open });
  }

  expectFailures(complaints, /40[0134]|503|ERR_FAILED/);
});

const focused = page => page.evaluate(() => document.activeElement.id || document.activeElement.innerText);

/** Lets the page poll until it shows a text. */
async function pollUntil(page, selector, text) {
  await page.clock.fastForward(POLL_MS);
  await shows(page, selector, text);
}

/** Changes the responses of a route. */
const change = (page, url, json) => page.route(url, route => route.fulfill({ json: { at: new Date(), ...json() } }));

async function aLinkSignsInAndLeavesNoSecretInTheAddress(page, { url, secret }) {
  await page.goto(`${url}#/?secret=${encodeURIComponent(secret)}`);
  const signOut = page.getByRole('button', { name: 'Sign out' });
  await signOut.waitFor();
  assert.equal(await page.evaluate(() => location.hash), '#/');
  await Promise.all([page.waitForEvent('load'), signOut.click()]);
}

async function aWrongSecretIsRejected(page, { url, secret }) {
  await page.goto(url);
  await checkEverywhere(page, 'sign-in');
  for (const wrong of ['not-the-secret', '“quoted”']) {
    await page.keyboard.type(wrong);
    await page.keyboard.press('Enter');
    await shows(page, '#problem', 'not the client secret');
    assert.equal(await focused(page), 'secret');
  }

  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  await enter(page, secret);
}

async function everyViewIsReadableAndSmall(page, { open }) {
  const quotas = [{ key: 'producer_byte_rate', user: '', clientId: '<img src=x>', bytesPerSecond: 1_048_576 }];
  await change(page, '**/metadata/quotas', () => ({ quotas }));
  const reading = { key: 'consumer_byte_rate', user: 'ann', bytesPerSecond: 2_048 };
  const clients = [
    { user: 'ann', clientId: 'billing-1', quota: reading, throttleMs: 2_000 },
    { user: 'ann', clientId: 'reports', quota: reading, throttleMs: 40 },
    { user: 'bob', clientId: '<img src=x>', quota: quotas[0], throttleMs: 9_000 },
  ];
  await change(page, '**/status/throttled', () => ({ gatewayId: 'a-gateway1', clients, isComplete: true }));
  const views = [
    ['overview', '', {
      '#verdict': /no leader[^]*customer-0: start one[^]*baton resume[^]*“baton repair”[^]*Not mirrored: <img src=x>\s+4 more/,
      '#message-rate': /1,560/,
      '#replication': /unknown[^]*b is only partly replicated[^]*3 topics with 1,200 partitions[^]*RPO 0/,
      '#topics': /unmeasured\s*2 offline[^]*unknown[^]*Orders[^]*1,250[^]*clicks[^]*at least 310/,
      '#groups': /unknown[^]*Billing[^]*18,250\s+3,212 held\s+4 min/,
    }],
    ['topics', 'topics', { '#topics': /1–50 of 5,000/ }],
    ['topic', 'topics/Orders', {
      '#messages': /8,999/,
      '#partitions': /2 of 2\s+0\s+9,000/,
      '#configs': /604800000\s+7 days[^]*3600000\s+no effect/,
    }],
    ['large-topic', 'topics/clicks?page=200', { '#messages': /8,999/, '#partitions': /4,976–5,000 of 5,000/ }],
    ['long-topic', `topics/${LONG_NAME}`, { '#message-rate': /0\.2/, '#messages': /8,999/ }],
    ['unmeasured-topic', 'topics/unmeasured', { '#message-rate': /unknown/, '#partitions': /offline\s+unknown/ }],
    ['groups', 'groups', { '#groups': /\\u202Egpj/, '#throttled': /billing-1[^]*reports(?![^]*bob)/ }],
    ['group', 'groups/Billing', {
      '#throttled': /ann\s+billing-1\s+2 KiB\/s(?![^]*reports)/,
      '#members': /billing-1[^]*Orders\s+0–2, 7/,
      '#partitions': /18,250\s+3,212 held\s+4 min\s+100\s+18,350[^]*unknown/,
    }],
    ['quotas', 'quotas', { '#quotas': /<default>\s+<img src=x>\s+1 MiB\/s/, '#throttled': /bob[^]*produce[^]*at gateway a-gateway1/ }],
    ['nodes', 'nodes', { '#placement': /Orders-0\s+2 of 3 in sync[^]*needs rebuild[^]*no leader[^]*And 1,200 more/ }],
    ['timeline', 'timeline', { '#operations': /Channel move[^]*by anna@ops1/, '#timeline': /Failover\s+56 ms[^]*Something new/ }],
    ['missing', 'topics/100%', { '#status': /There is no such topic/ }],
  ];
  for (const [name, view, texts] of views) {
    await open(view);
    for (const [selector, text] of Object.entries(texts)) {
      await shows(page, selector, text);
    }

    await checkEverywhere(page, name);
    assert.doesNotMatch(await page.locator('body').innerText(), /undefined|NaN|\[object|k\.orders/, name);
    assert.equal(await page.locator('main img, main script').count(), 0, name);
    assert.ok(await page.locator('main *').count() < MOST_ELEMENTS, name);
  }
}

async function bytesAreText(page, { open }) {
  await open('topics/Orders?partition=0');
  await shows(page, '#messages', '8,999');
  await page.locator('#messages details').evaluateAll(all => all.forEach(details => details.setAttribute('open', '')));
  await page.locator('.message h3', { hasText: 'Timestamp' }).nth(4).waitFor();
  const [huge, binary, absent, markup, json] = await page.locator('.message').allInnerTexts();
  assert.ok(huge.includes('Not decoded: <img src=x>') && huge.includes('€'.repeat(350_000)));
  assert.match(binary, /0xfffe00\s+Binary[^]*\\u001B\[31mred\\u202Egpj\.exe/);
  assert.deepEqual([...new Set(await page.locator('#messages .tag', { hasText: 'schema' }).allTextContents())], ['schema id 100001']);
  assert.match(absent, /Key\s+empty\s+Value\s+null/);
  assert.match(markup, /<script>alert\(1\)<\/script>\s+Headers\s+<img src=x>\s+null\s+trace\s+7f/);
  assert.ok(json.includes('{\n  "id": 12345678901234567890,\n  "items": [],\n  "note": "a, b: {c}"\n}'), json);
  await checkEverywhere(page, 'messages');

  await page.clock.fastForward(POLL_MS);
  assert.equal(await page.locator('#messages details[open]').count(), 5);
  await page.getByLabel('Offset', { exact: true }).fill('1,200');
  await shows(page, '#messages', '1,204');
  await page.getByLabel('Offset', { exact: true }).fill('12x');
  await shows(page, '#messages', '“12x” is no offset');
}

async function aSearchPausesAndContinues(page, { open }) {
  await open('topics/clicks');
  await page.getByLabel('Text', { exact: true }).fill('4711');
  await shows(page, '#messages', /2,000 messages[^]*found 2. The search has paused, with 4,936 partitions not begun/);
  await checkEverywhere(page, 'search');
  await page.getByRole('button', { name: 'Continue' }).click();
  await shows(page, '#messages', /4,000 messages[^]*found 4. The search has paused[^]*may have newer ones/);
  assert.deepEqual(await page.locator('#messages .partition').allTextContents(), [96, 64, 32, 0].map(p => `partition ${p}`));
  await page.route(/\/time\?text=soon/, route => route.fulfill({ status: 400, json: { detail: 'give a time such as 10:30' } }));
  await page.getByLabel('Since', { exact: true }).fill('soon');
  await shows(page, '#messages', 'give a time such as 10:30');
  const tonight = { at: '2999-01-01T23:50:00Z', isFuture: true, lacksDay: true, lacksZone: false };
  await page.route(/\/time\?text=23/, route => route.fulfill({ json: tonight }));
  await page.getByLabel('Since', { exact: true }).fill('23:50Z');
  await shows(page, '#messages', /2999-01-01 23:50:00 UTC[^]*is in the future. If you meant yesterday/);
  await page.getByRole('link', { name: 'Clear search' }).click();
  await shows(page, '#messages', '8,999');
}

async function aRowKeepsItsSpaces(page, { open }) {
  const match = { before: 'Dear\r\nJürgen\t', text: 'Müller', after: ',\r\nhello\r', part: 'value' };
  const text = { key: { text: 'a  b' }, value: { text: match.before + match.text + match.after }, headers: [], match };
  const partitions = [{ partition: 0, messages: [{ offset: 0, timestamp: new Date(), headers: [], text }] }];
  const totals = { searchedMessages: 3, searchedBytes: 90, undecoded: 2, undecodedReason: 'its value is binary', skipped: [] };
  await change(page, /\/search\?.*text=ller/, () => ({ partitions, ...totals }));
  await open('topics/Orders?partition=0&text=ller');
  await shows(page, '#messages', /is complete except[^]*only the bytes of 2 messages: for example, its value is binary/);

  const gap = await page.locator('.excerpt').evaluate(excerpt => {
    const before = excerpt.querySelector('bdi').firstChild;
    const lastLetter = new Range();
    lastLetter.setStart(before, 0);
    lastLetter.setEnd(before, before.data.trimEnd().length);
    return excerpt.querySelector('mark').getBoundingClientRect().left - lastLetter.getBoundingClientRect().right;
  });
  assert.ok(gap > 3, `The space before the match is ${gap} px wide`);
  assert.equal(await page.locator('.excerpt').textContent(), 'Dear Jürgen Müller, hello\\u000D');
  assert.match(await page.locator('#messages .key').innerText(), /a {2}b/);
}

async function aCopiedRowGainsNothingAndShowsItsMatch(page, { open }) {
  const match = { before: `${'{"line":1},'.repeat(12)}"id":"A-`, text: '47', after: `11"${',"more":2'.repeat(12)}`, part: 'value' };
  const whole = match.before + match.text + match.after;
  const text = { key: { text: 'order-1' }, value: { text: whole }, headers: [], match };
  const partitions = [{ partition: 0, messages: [{ offset: 0, timestamp: new Date(), headers: [], text }] }];
  await change(page, /\/search\?.*text=47\b/, () => ({ partitions, searchedMessages: 1, searchedBytes: 90, skipped: [] }));
  await open('topics/Orders?partition=0&text=47');
  await shows(page, '#messages', 'order-1');

  const copied = cell => page.locator(`#messages summary .${cell}`).evaluate(shown => {
    getSelection().selectAllChildren(shown);
    const selected = getSelection().toString();
    getSelection().removeAllRanges();
    return selected;
  });
  assert.equal(await copied('value'), whole);
  assert.equal(await copied('key'), 'order-1');
  for (const width of [360, 800, 1400]) {
    await page.setViewportSize({ width, height: 900 });
    const cell = await page.locator('#messages summary .value').boundingBox();
    const mark = await page.locator('#messages summary mark').boundingBox();
    assert.ok(mark.x + mark.width < cell.x + cell.width, `The match is hidden in a window of ${width} px`);
  }

  await checkEverywhere(page, 'match');
}

async function pagingCrossesAGap(page, { open }) {
  const link = name => page.getByRole('link', { name });
  const newestIs = offset => page.locator(`#messages li:first-child[data-key="18 ${offset}"]`).waitFor();
  await open('topics/clicks?partition=18');
  await newestIs(2 ** 31 + 24);
  for (const [name, offset] of [['Older', 15], ['Newer', 2 ** 31 + 24], ['Older', 15], ['Older', 10]]) {
    await link(name).click();
    await newestIs(offset);
  }

  assert.equal(await link('Older').getAttribute('aria-disabled'), 'true');
  await page.getByLabel('Partition', { exact: true }).fill('17');
  assert.doesNotMatch(await page.evaluate('location.hash'), /before/);
}

async function aStoppedSearchSaysWhere(page, { open }) {
  await open('topics/clicks?partition=17');
  await shows(page, '#messages', /offsets that were read[^]*stopped at offset 8,770 of partition 17[^]*Only partition 17 of 5,000/);
  assert.match(await page.getByRole('link', { name: 'Read it from its start' }).getAttribute('href'), /offset=0/);
}

async function linksSurviveReloadAndBack(page, { open }) {
  await open('nodes');
  await page.keyboard.press('/');
  await page.keyboard.type('TENANT-49');
  await shows(page, '#topics', '1–50 of 107');
  await page.getByRole('link', { name: 'Size' }).click();
  await shows(page, '[aria-sort]', 'Size');
  await page.getByRole('link', { name: 'Next' }).click();
  await page.getByRole('link', { name: 'tenant-4950', exact: true }).click();
  await shows(page, 'main h1:focus', 'tenant-4950');
  await page.goBack();
  await page.reload();
  await shows(page, '#topics', '51–100 of 107');
  await shows(page, '[aria-sort]', 'Size');
  assert.equal(await page.getByRole('searchbox').inputValue(), 'TENANT-49');

  await open('groups');
  await page.getByRole('link', { name: ODD_GROUP.slice(0, 10) }).click();
  await shows(page, '#lag', 'unknown');
  await page.reload();
  await shows(page, '#lag', 'unknown');
}

async function anOpenTransactionIsNamed(page, { open }) {
  await open('groups');
  await shows(page, '#groups', '3,212 held');
  await open('groups/Billing');
  await shows(page, '#transaction', /com\.example[^]*3,212 messages[^]*baton transactions abort 4503599627370496/);
}

async function pollsKeepFocusTypingAndSelection(page, { open }) {
  let names = ['one', 'two', 'three'];
  const group = name => ({ name, state: 'Empty', members: 0, topics: 0 });
  await change(page, '**/status/groups?*', () => ({ total: 3, matched: 3, groups: names.map(group) }));
  const reorder = (...order) => {
    names = order;
    return pollUntil(page, '#groups', new RegExp(order.join('[^]*')));
  };

  await open('groups');
  await page.getByRole('link', { name: 'three' }).focus();
  await reorder('three', 'two', 'one');
  assert.equal(await focused(page), 'three');

  await page.getByRole('link', { name: 'one', exact: true }).selectText();
  await reorder('one', 'four', 'three');
  assert.equal(await page.evaluate(() => getSelection().toString()), 'one');

  await page.keyboard.press('/');
  await page.keyboard.type('ac');
  await page.keyboard.press('ArrowLeft');
  await reorder('four', 'one');
  await page.keyboard.type('b');
  assert.equal(await page.getByRole('searchbox').inputValue(), 'abc');
  await page.unroute('**/status/groups?*');
}

async function staleDataIsMarked(page, { open }) {
  await open('');
  await shows(page, '#topics', 'Orders');
  await shows(page, '#groups', 'Billing');
  await shows(page, '#verdict', 'baton repair');
  await page.route('**/status/*', route => route.abort());
  await pollUntil(page, '#problem', 'The gateway does not respond');
  await shows(page, '#verdict', 'Health is unknown');
  await shows(page, '#topics', /Stale[^]*Orders/);
  await checkEverywhere(page, 'stale');
  await page.unroute('**/status/*');
  await page.clock.fastForward(POLL_MS);
  await page.locator('#problem').waitFor({ state: 'hidden' });
}

async function onlyCheckedHealthIsHealthy(page) {
  const nodes = [{ nodeId: 'a-node1', state: 'live', leads: 1, copies: 0 }];
  const lists = { channels: [], targets: [], operations: [], timeline: [] };
  await change(page, '**/status/cluster', () => ({ clusterId: 'a', nodes, channelCount: 1, offlineCount: 0, ...lists }));
  await change(page, '**/status/service', () => ({ problems: [] }));
  await pollUntil(page, '#verdict h1', 'Healthy');
  await change(page, '**/status/service', () => ({ problems: [{ kind: 'transaction', cause: 'Held by job-7.', fix: 'Abort it.' }] }));
  await pollUntil(page, '#verdict', /An open transaction blocks consumers[^]*job-7/);
  await page.route('**/status/service', route => route.fulfill({ status: 503, json: { detail: 'no node responds' } }));
  await pollUntil(page, '#verdict', /Not everything could be checked[^]*no node responds/);
  await page.unroute('**/status/cluster');
  await page.unroute('**/status/service');
}

async function aNewTopicIsNoWarning(page) {
  const nodes = ['a-node1', 'a-node2'].map(nodeId => ({ nodeId, state: 'live', leads: 1, copies: 1 }));
  const replica = { nodeId: 'a-node2', flushedLsn: 0 };
  const channels = [{ name: 'new-0', topic: 'new', partition: 0, leader: 'a-node1', term: 1, replicas: [replica] }];
  const summary = { partitions: 1, offlinePartitions: 0, underReplicatedPartitions: 1, unknownPartitions: 0 };
  const responses = Object.entries({
    '**/status/cluster': { nodes, channels, channelCount: 1, offlineCount: 0, targets: [], operations: [], timeline: [] },
    '**/status/service': { problems: [] },
    '**/status/topics?*': { reader: { name: 'admin', seesCluster: true }, total: 1, matched: 0, summary, topics: [] },
  });
  await Promise.all(responses.map(([url, json]) => change(page, url, () => ({ clusterId: 'a', ...json }))));
  for (const [state, following, startingPartitions, verdict] of [
    ['disconnected', 'following', 1, 'Healthy'],
    ['disconnected', 'diverged', 1, 'Some replicas are not in sync'],
    ['inSync', 'following', 1, 'Healthy'],
    ['inSync', 'following', undefined, 'Some partitions lack a replica'],
    ['disconnected', 'following', undefined, 'Some replicas are not in sync'],
  ]) {
    Object.assign(replica, { state, following });
    Object.assign(summary, { startingPartitions });
    await pollUntil(page, '#verdict h1', verdict);
  }

  await Promise.all(responses.map(([url]) => page.unroute(url)));
}

async function onlyWhatIsShownIsPolled(page, { open }) {
  await open('groups');
  await shows(page, '#groups', 'Billing');

  // Recorded in the page, so that no request is still on its way to this script when it looks.
  await page.evaluate(() => {
    const original = window.fetch;
    window.requested = [];
    window.fetch = (url, options) => window.requested.push(url) && original(url, options);
  });
  const requested = async () => [...new Set((await page.evaluate(() => window.requested.splice(0)))
    .filter(url => url !== 'status/topics?max=1').map(url => url.split('?')[0]))];
  const hide = isHidden => page.evaluate(value => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
    if (value) {
      window.requested = [];
    }
  }, isHidden);

  await hide(true);
  await page.clock.runFor(120_000);
  assert.deepEqual(await page.evaluate(() => window.requested), []);
  await hide(false);
  await page.waitForFunction(() => window.requested.some(url => url.startsWith('status/groups')));
  assert.deepEqual(await requested(), ['status/groups', 'status/throttled']);
}

async function aUserSeesWhatItsAclsAllow(page, { open }) {
  await open('');
  await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: 'Sign out' }).click()]);
  assert.equal(await page.evaluate(() => sessionStorage.length + localStorage.length), 0);
  const forbidden = [];
  await page.route(/status\/(cluster|service)/, route => forbidden.push(route.request().url()) && route.abort());

  await page.locator('#user').fill(USER.name);
  await page.keyboard.press('Tab');
  await enter(page, USER.password);
  await shows(page, '#verdict', /Your topics are online[^]*1 topic with 3 partitions/);
  await shows(page, 'header', USER.name);
  await checkEverywhere(page, 'user');
  await open('topics/Orders');
  await shows(page, '#messages', 'needs Read');
  await shows(page, '#configs', 'needs DescribeConfigs');
  await open('topics/clicks');
  await shows(page, '#status', 'needs Describe on it');
  await open('nodes');
  await shows(page, '#status', 'You may not see nodes');
  assert.deepEqual(forbidden, []);
  await page.unroute(/status\/(cluster|service)/);
  await page.evaluate(() => sessionStorage.clear());
}

async function theControlPlaneHasNoMessages(page, { url, secret }) {
  await page.goto(new URL('api/status#/topics/Orders', url).href);
  await page.getByLabel('Function key').waitFor();
  await checkReadable(page);
  await enter(page, secret);
  await shows(page, '#messages', 'Open this page on a gateway');

  // Without a metadata leader, it still shows the cluster.
  await page.route(/status\/(topics|groups)\?/, route => route.fulfill({ status: 503, json: { detail: 'no metadata leader' } }));
  await page.getByRole('link', { name: 'Overview' }).click();
  await shows(page, '#topics', 'no metadata leader');
  await shows(page, '#verdict', 'Some partitions have no leader');
  await shows(page, '#nodes', 'a-node3');
}
