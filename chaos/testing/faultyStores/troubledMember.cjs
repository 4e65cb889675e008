/**
 * A member with one planted trouble: an HTTP/2 proxy in front of a correct store. A restart ends
 * the trouble, until its cause comes again.
 *
 *   node troubledMember.cjs PORT STORE_PORT TROUBLE
 */
const http2 = require('node:http2');

const [port, storePort, trouble] = process.argv.slice(2);
const LARGE_BYTES = 500_000;
/** The work of a third of the rows for Kubernetes, or of a few seconds of a workload. */
const WRITES_UNTIL_FREEZE = 200;
const panic =
  "thread 'tokio-runtime-worker' (29245) panicked at src/store.rs:42:9:\nno such entry\n";

let isFrozen = false;
let writeCount = 0;

/** Each returns whether the request is left without a response. */
const troubles = {
  freezesWrites: (rpc, _, isNew) =>
    ['Put', 'Txn'].includes(rpc) && (writeCount += Number(isNew)) > WRITES_UNTIL_FREEZE,
  stalls: (_, bytes) => (isFrozen ||= bytes > LARGE_BYTES),
  panics: (rpc) => void (rpc === 'Defragment' && process.stderr.write(panic)),
  exits: (rpc) => rpc === 'Defragment' && process.stderr.write(panic) && process.exit(101),
};

const server = http2.createServer();
server.on('session', (session) => {
  const store = http2.connect(`http://127.0.0.1:${storePort}`).on('error', () => session.destroy());
  session.on('close', () => store.destroy()).on('error', () => undefined);
  session.on('stream', (front, headers) => {
    const rpc = headers[':path'].split('/').at(-1);
    const back = store.request(headers);
    let bytes = 0;
    let isIgnored = false;
    let trailers = {};
    front.on('data', (data) => {
      isIgnored ||= troubles[trouble](rpc, bytes + data.length, bytes === 0);
      bytes += data.length;
      if (!isIgnored && back.writable) back.write(data);
    });
    front.on('end', () => isIgnored || back.end());
    front.on('wantTrailers', () => front.sendTrailers(trailers));
    back.on('response', (response, flags) => {
      const endStream = Boolean(flags & http2.constants.NGHTTP2_FLAG_END_STREAM);
      if (isIgnored || front.destroyed || front.closed) return;
      front.respond(response, { endStream, waitForTrailers: !endStream });
      if (!endStream) back.on('trailers', (fields) => (trailers = fields)).pipe(front);
    });
    front.on('close', () => back.close(http2.constants.NGHTTP2_CANCEL));
    for (const stream of [front, back]) stream.on('error', () => undefined);
  });
});
server.listen(Number(port), '127.0.0.1');
