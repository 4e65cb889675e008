/** Tests the certificate check against a local TLS server. */
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { createServer } from 'node:tls';

import { makeCertificates } from '../../../../chaos/cluster/targets/certificates';
import { requireTrusted } from './redisTls';

it('the Redis TLS check rejects an unknown CA with a hint, and hides the password', async () => {
  const { cert, key } = makeCertificates(Date.now());
  const server = createServer({ cert, key }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const authority = `:secret@127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    await expect(requireTrusted(`rediss://${authority}`)).rejects.toThrow(
      /^the certificate of Redis at 127\.0\.0\.1 is not trusted: [\w ]+\. NODE_EXTRA_CA_CERTS=/,
    );
    await expect(requireTrusted(`redis://${authority}`)).resolves.toBeUndefined();
    // Simulate a Redis that is restarting.
    server.removeAllListeners('connection').on('connection', (socket: Socket) => socket.destroy());
    await expect(requireTrusted(`rediss://${authority}`)).resolves.toBeUndefined();
  } finally {
    server.close();
  }
});
