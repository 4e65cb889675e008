// node tinyStore.js PORT DIRECTORY: a durable set of numbers.
const fs = require('node:fs');
const http = require('node:http');

const [port, directory] = process.argv.slice(2);
const file = `${directory}/numbers`;
const descriptor = fs.openSync(file, 'a');
const numbers = [...fs.readFileSync(file, 'utf8').matchAll(/<(\d+)>/g)].map(([, n]) => Number(n));
let reloads = 0;

function add(number) {
  fs.writeSync(descriptor, `<${number}>`);
  fs.fsyncSync(descriptor);
  numbers.push(number);
}

process.on('SIGHUP', () => reloads++);
// A graceful stop takes 200 ms, and records the number 0.
process.on('SIGTERM', () => setTimeout(() => (add(0), process.exit(0)), 200));

http
  .createServer((request, response) => {
    const [, verb, number] = request.url.split('/');
    if (verb === 'add') add(Number(number));
    response.end(JSON.stringify({ add: true, all: numbers, pid: process.pid, reloads }[verb]));
  })
  .listen(Number(port), '127.0.0.1');
