/**
 * TLS credentials for an endpoint that may be an IP address.
 *
 * grpc-js sends the endpoint's host as the server name (SNI). RFC 6066 forbids IP addresses there,
 * and `tls.connect` throws since Node 26. Like Go, we only check the IP against the certificate.
 */
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { ChannelCredentials, type CallCredentials, type ChannelOptions } from '@grpc/grpc-js';

import { bareHost } from '../../base/helpers/hosts';

export interface TlsOptions {
  /** Trusted CA certificates, as PEM. Default: Node's root certificates. */
  readonly rootCerts?: Buffer;
  /** The client's private key as PEM, for servers that require a client certificate. */
  readonly privateKey?: Buffer;
  readonly certChain?: Buffer;
  /** The name to expect in the server's certificate, if it differs from the endpoint's host. */
  readonly serverName?: string;
}

type Connector = ReturnType<ChannelCredentials['_createSecureConnector']>;
type Target = Parameters<ChannelCredentials['_createSecureConnector']>[0];

/** Creates credentials for `address`, which is `host:port` (with brackets for IPv6). */
export function tlsCredentials(address: string, tls: TlsOptions = {}): ChannelCredentials {
  const { rootCerts = null, privateKey = null, certChain = null } = tls;
  const host = tls.serverName ?? bareHost(address.replace(/:\d+$/, ''));
  if (isIP(host) === 0) return ChannelCredentials.createSsl(rootCerts, privateKey, certChain);
  return new NoSniCredentials(
    ChannelCredentials.createSsl(rootCerts, privateKey, certChain, {
      checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
    }),
  );
}

/** grpc-js credentials that send no server name (SNI). */
class NoSniCredentials extends ChannelCredentials {
  constructor(private readonly inner: ChannelCredentials) {
    super();
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  /** grpc-js takes the SNI name from the target or an override option, so clear both. */
  override _createSecureConnector(
    target: Target,
    options: ChannelOptions,
    callCredentials?: CallCredentials,
  ): Connector {
    const noSni = { ...options, 'grpc.ssl_target_name_override': '' };
    return this.inner._createSecureConnector({ ...target, path: '' }, noSni, callCredentials);
  }
}
