// Reads a real topic and its group, as a named user. Takes url, user and secret (its password), topic and group.
'use strict';
const assert = require('node:assert/strict');
const { enter, run, shows } = require('./browser.cjs');

run(async (page, { url, user, secret, topic, group }) => {
  await page.goto(url);
  await page.locator('#user').fill(user);
  await page.keyboard.press('Tab');
  await enter(page, secret);
  await shows(page, '#verdict', '1 topic with 1 partition');
  await shows(page, '#groups', new RegExp(`${group}\\s+Stable\\s+2\\s`));

  await page.getByRole('link', { name: topic }).click();
  await shows(page, '#messages', /2\s[^]*<b>third<\/b>[^]*second[^]*first/);
  await shows(page, '#partitions', /1 of 1\s+0\s+3\s/);
  await shows(page, '#configs', /retention\.ms\s+86400000/);
  await page.getByLabel('Text', { exact: true }).fill('second');
  await shows(page, '#messages', /Searched 3 messages.* found 1. The search is complete[^]*second/);

  await page.getByRole('link', { name: group }).click();
  await shows(page, '#members', new RegExp(`billing-1[^]*${topic}\\s+0`));
  await shows(page, '#partitions', new RegExp(`${topic}\\s+0\\s+2\\s+[\\d.]+ \\w+\\s+1\\s+3\\s[^]*billing-1`));
  assert.doesNotMatch(await page.locator('body').innerText(), /k\.(topic|group)/);
});
