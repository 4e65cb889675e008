// A member for tests of the set-up. Its configuration file says where it listens and whom it greets.
// Every port responds with the greetings received so far, counted by sender and port.
const { readFileSync } = require('node:fs');
const http = require('node:http');

const { name, host, listen, greet, keepAlive } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const state = { heard: {}, isLeader: false };
const agent = new http.Agent({ keepAlive });

// Without a limit, a slow machine gets new connections faster than the proxies can identify them.
const waiting = new Set();
const WAIT_MS = 2_000;

function send(peer) {
  if (waiting.has(peer)) return;
  waiting.add(peer);
  const timer = setTimeout(() => waiting.delete(peer), WAIT_MS);
  http
    .get({ host: peer.host, port: peer.port, agent, path: `/?from=${name}` }, (res) => res.resume())
    .on('error', () => {})
    .on('close', () => {
      clearTimeout(timer);
      waiting.delete(peer);
    });
}

for (const [label, port] of Object.entries(listen)) {
  const server = http.createServer((request, response) => {
    const { from, lead, dial } = Object.fromEntries(new URL(request.url, 'http://x').searchParams);
    if (from) state.heard[`${from} ${label}`] = (state.heard[`${from} ${label}`] ?? 0) + 1;
    if (lead) state.isLeader = lead === 'true';
    if (dial) greet.push({ host, port: dial });
    response.end(JSON.stringify(state));
  });
  server.listen(port, host);
}
setInterval(() => greet.forEach(send), 50);
