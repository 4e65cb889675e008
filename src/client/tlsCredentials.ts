/**
 * TLS credentials for an endpoint that may be an IP address.
 *
 * grpc-js sends the endpoint's host as the server name (SNI). RFC 6066 allows no addresses there,
 * and since Node 26 `tls.connect` throws. An address is therefore not sent, only looked for in the
 * certificate, as Go's clients do.
 */
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { ChannelCredentials, type CallCredentials, type ChannelOptions } from '@grpc/grpc-js';

import { bareHost } from '../basics/hosts';

export interface TlsOptions {
  /** PEM. Default: the roots of Node. */
  readonly rootCerts?: Buffer;
  /** PEM, for a server that asks for a client certificate. */
  readonly privateKey?: Buffer;
  readonly certChain?: Buffer;
  /** The name to expect in the server's certificate when it is not the endpoint's. */
  readonly serverName?: string;
}

type Connector = ReturnType<ChannelCredentials['_createSecureConnector']>;
type Target = Parameters<ChannelCredentials['_createSecureConnector']>[0];

/** `address` is `host:port`; the host of an IPv6 address is in brackets. */
export function tlsCredentials(address: string, tls: TlsOptions = {}): ChannelCredentials {
  const { rootCerts = null, privateKey = null, certChain = null } = tls;
  const host = tls.serverName ?? bareHost(address.replace(/:\d+$/, ''));
  if (isIP(host) === 0) return ChannelCredentials.createSsl(rootCerts, privateKey, certChain);
  return new UnnamedServerCredentials(
    ChannelCredentials.createSsl(rootCerts, privateKey, certChain, {
      checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
    }),
  );
}

/** Credentials of grpc-js that send no server name. */
class UnnamedServerCredentials extends ChannelCredentials {
  constructor(private readonly named: ChannelCredentials) {
    super();
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  /** grpc-js takes the name from the target or from this option, and sends none that is empty. */
  override _createSecureConnector(
    target: Target,
    options: ChannelOptions,
    callCredentials?: CallCredentials,
  ): Connector {
    const unnamed = { ...options, 'grpc.ssl_target_name_override': '' };
    return this.named._createSecureConnector({ ...target, path: '' }, unnamed, callCredentials);
  }
}
