// The part of ZooKeeper's wire protocol that the tests need. It never reconnects or retries.
const net = require('node:net');

const int = (number) => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(number);
  return bytes;
};
const sized = (...parts) => Buffer.concat([int(Buffer.concat(parts).length), ...parts]);
const text = (string) => sized(Buffer.from(string));
const [CREATE, GET_DATA, SET_DATA, NODE_EXISTS] = [1, 4, 5, -110];

/** Returns the server's role, or undefined while it is not part of a quorum. */
exports.modeOf = async ({ host, port }) => {
  const socket = net.connect(port, host);
  socket.write('srvr');
  return /Mode: (\w+)/.exec((await socket.toArray()).join(''))?.[1];
};

exports.openSession = async ({ host, port }) => {
  const socket = net.connect(port, host);
  const waiting = []; // The server responds in the order of the requests.
  let received = Buffer.alloc(0);
  socket.on('data', (chunk) => {
    received = Buffer.concat([received, chunk]);
    while (received.length >= 4 && received.length >= 4 + received.readInt32BE()) {
      const end = 4 + received.readInt32BE();
      waiting.shift().resolve(received.subarray(4, end));
      received = received.subarray(end);
    }
  });
  socket
    .on('error', () => {})
    .on('close', () => waiting.forEach(({ reject }) => reject(new Error('disconnected'))));
  const send = (...parts) =>
    new Promise((resolve, reject) => {
      waiting.push({ resolve, reject });
      socket.write(sized(...parts), (error) => error && reject(error));
    });
  let requestId = 0;
  const request = async (type, key, ...parts) => {
    const response = await send(int(++requestId), int(type), text(`/${key}`), ...parts);
    const code = response.readInt32BE(12);
    if (code !== 0 && code !== NODE_EXISTS) throw new Error(`ZooKeeper error ${code}`);
    return response.subarray(16);
  };
  // The handshake: protocol version, last transaction, session timeout, session id and password.
  await send(int(0), Buffer.alloc(8), int(30_000), Buffer.alloc(8), sized(Buffer.alloc(16)));
  return {
    create: (key) =>
      request(CREATE, key, text(''), int(1), int(31), text('world'), text('anyone'), int(0)),
    put: (key, value) => request(SET_DATA, key, text(value), int(-1)).then(() => null),
    get: (key) =>
      request(GET_DATA, key, Buffer.of(0)).then(
        (data) => `${data.subarray(4, 4 + data.readInt32BE())}` || null,
      ),
    close: () => socket.destroy(),
  };
};
