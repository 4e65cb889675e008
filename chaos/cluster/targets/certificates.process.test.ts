import { X509Certificate } from 'node:crypto';
import { connect, createServer } from 'node:tls';
import type { AddressInfo } from 'node:net';
import { makeCertificates } from './certificates';

const { ca, cert, key } = makeCertificates();

it("generated certificates are signed by the run's CA and valid for 127.0.0.1", () => {
  const caCert = new X509Certificate(ca);
  const member = new X509Certificate(cert);
  expect(caCert.ca).toBe(true);
  expect(member.verify(caCert.publicKey)).toBe(true);
  expect(member.checkIssued(caCert)).toBe(true);
  expect(member.checkIP('127.0.0.1')).toBe('127.0.0.1');
  expect(member.checkIP('127.0.0.2')).toBeUndefined();
});

async function handshake(trustedCa: string): Promise<string> {
  const server = createServer({ cert, key, ca, requestCert: true, rejectUnauthorized: true });
  server.on('secureConnection', (socket) => socket.end('hello')).on('tlsClientError', () => null);
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const { port } = server.address() as AddressInfo;
  const socket = connect({ host: '127.0.0.1', port, cert, key, ca: trustedCa });
  const response = await new Promise<string>((resolve) => {
    socket.on('data', (data: Buffer) => resolve(data.toString()));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
  });
  socket.destroy();
  server.close();
  return response;
}

it("a TLS handshake succeeds with the run's CA and fails with another CA", async () => {
  expect(await handshake(ca)).toBe('hello');
  expect(await handshake(makeCertificates().ca)).toMatch(/SIGNATURE|VERIFY|ISSUER/);
});
