// Comforts of the pages. Everything works without this file.

// "/" goes to the search field.
addEventListener('keydown', event => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || event.target.matches('input, select, textarea')) return;
  const field = document.querySelector('input[type=search]');
  if (!field) return;
  event.preventDefault();
  field.focus();
  field.select();
});

// Ages tick, in the units of `words.rs` and by the clock of the server.
let skew = 0;
const units = [
  [63072000, 31536000, 'years', 'year'], [5184000, 2592000, 'months', 'month'], [172800, 86400, 'days', 'day'],
  [7200, 3600, 'h', 'hour'], [120, 60, 'min', 'minute'], [0, 1, 's', 'second'],
];

function showAges() {
  for (const time of document.querySelectorAll('time[data-age]')) {
    const seconds = Math.max(0, Math.floor((Date.now() - skew - Date.parse(time.dateTime)) / 1000));
    const [, size, short, long] = units.find(([from]) => seconds >= from);
    const amount = Math.floor(seconds / size);
    const text = `${amount} ${time.dataset.age === 'short' ? short : long + (amount === 1 ? '' : 's')}`;
    if (time.textContent !== text) time.textContent = text;
  }
}

// The header says how fresh the data is, and a notice offers what is new. Nothing else moves.
const live = document.querySelector('[data-live]');

async function refreshHeader() {
  const parts = document.createElement('template');
  try {
    const answer = await fetch(live.dataset.live);
    if (!answer.ok) throw new Error(answer.status);
    skew = Date.now() - Date.parse(answer.headers.get('Date'));
    parts.innerHTML = await answer.text();
  } catch {
    parts.innerHTML = '<small id="freshness"><span class="alert">This service does not answer</span></small>';
  }
  const current = new URL(location);
  current.searchParams.delete('version');
  current.hash = '';
  parts.content.querySelector('[data-current]')?.setAttribute('href', current);
  for (const part of parts.content.children) {
    const shown = document.getElementById(part.id);
    if (shown.innerHTML !== part.innerHTML) shown.innerHTML = part.innerHTML;
  }
}

// Browsers allow six connections to a server, so only visible pages keep one.
let events, timer;

function follow() {
  events?.close();
  clearInterval(timer);
  if (document.hidden) return;
  refreshHeader();
  timer = setInterval(refreshHeader, 10000);
  if (!live.dataset.events) return;
  events = new EventSource(live.dataset.events);
  events.addEventListener('refreshed', refreshHeader);
}

setInterval(showAges, 1000);
if (live) {
  addEventListener('visibilitychange', follow);
  addEventListener('pagehide', () => events?.close());
  addEventListener('pageshow', follow);
}

// A page that waits for something looks again by itself, at the address of its link.
const wait = document.querySelector('[data-again]');
if (wait) setTimeout(() => location.replace(wait.querySelector('a')?.href ?? location.pathname + location.search), wait.dataset.again * 1000);
