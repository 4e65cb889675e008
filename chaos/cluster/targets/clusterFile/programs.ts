/** Expands the templates of a cluster file into the programs and files of members and helpers. */

import { resolve } from 'node:path';

import { programOutput } from '../../../../src/base/runtime/runProgram';
import type { Address, NamedPorts } from '../addresses';
import type { MemberProgram, Placement } from '../clusterOptions';
import { rolesOf, setupOf, type MemberLocation } from '../memberSetup';
import { programEnvironment, type Environment } from '../processes/programEnvironment';
import { expandCommand } from './companions';
import { FLAGS_PLACEHOLDER, type ClusterDocument } from './document';
import { expandEnvironment } from './environment';
import { type CommandText } from './fieldReader';
import { expandTemplate, templateOf, type Variables } from './template';

function prefixed(prefix: string, values: Variables): Variables {
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [prefix + key, value]));
}

function identityOf({ name, index, host, clientPort }: MemberLocation): Variables {
  return { name, index: index + 1, host, port: clientPort };
}

function peerVariables({ host, port, ports }: Address): Variables {
  return { host, peerPort: port, ...prefixed('ports.', ports) };
}

export function clientUrlOf(
  { url }: ClusterDocument,
  location: MemberLocation,
  hasTls = false,
): string {
  return expandTemplate(
    hasTls ? url.replace(/^(?:http:\/\/|(?!https:))/, 'https://') : url,
    identityOf(location),
  );
}

function variablesOf({ cluster }: ClusterDocument, here: string, place: Placement): Variables {
  const { own, all, setup, companions } = place;
  const entries = setup.peers.map((peer, i) =>
    expandTemplate(cluster ?? '', { ...identityOf(all[i]!), ...peerVariables(peer) }),
  );
  const others = [...setup.peers, ...setup.helpers].flatMap((peer) =>
    Object.entries(prefixed(`${peer.name}.`, peerVariables(peer))),
  );
  return {
    ...identityOf(own),
    peerPort: own.peerPort,
    advertisedPeerPort: own.advertised.port,
    ...prefixed('ports.', own.ports),
    ...prefixed('advertisedPorts.', own.advertised.ports),
    ...(own.socksPort !== undefined && { socksPort: own.socksPort }),
    data: setup.dataDirectory,
    config: setup.configDirectory,
    here,
    ...companions?.variablesFor(own.name),
    ...(cluster !== undefined && { cluster: entries.join(',') }),
    ...Object.fromEntries(others),
  };
}

/** Puts flags in the place of `{flags}`. They are written as the rest of the command is. */
function withFlags(command: CommandText, flags: readonly string[]): CommandText {
  if (typeof command === 'string') return command.split(FLAGS_PLACEHOLDER).join(flags.join(' '));
  return command.flatMap((word) => (word === FLAGS_PLACEHOLDER ? flags : word));
}

/**
 * Builds the program of a member or helper. `here` is the directory of the cluster file. The
 * `overrides` of its environment are no part of the file, so they have no placeholders.
 */
export function programOf(
  document: ClusterDocument,
  here: string,
  place: Placement,
  flags: readonly string[] = [],
  overrides: Environment = {},
): MemberProgram {
  const { own } = place;
  const variables = variablesOf(document, here, place);
  const helper = own.helper === undefined ? undefined : document.helpers[own.helper];
  const { command, stopSignal, files } = helper ?? document;
  const written = Object.entries(document.environment).filter(
    ([name]) => !Object.hasOwn(overrides, name),
  );
  const expanded = expandEnvironment(Object.fromEntries(written), variables);
  const settings = { ...expanded, environment: { ...expanded.environment, ...overrides } };
  const workingDirectory = String(variables['data']);
  const runnerOf = (text: CommandText | undefined) => {
    if (text === undefined) return undefined;
    const { command: program, argv } = expandCommand(text, variables);
    const env = programEnvironment(settings.environment);
    const options = { cwd: workingDirectory, env, limitMs: document.readySeconds * 1_000 };
    return () => programOutput(program, argv, { ...options, killSignal: 'SIGKILL' });
  };
  const templates = Object.entries(files).map(([name, text]) => {
    const path = resolve(place.setup.configDirectory, expandTemplate(name, variables));
    return { path, name, text, values: variables };
  });
  const contents = Object.entries(files).map(
    ([path, text]) => [expandTemplate(path, variables), expandTemplate(text, variables)] as const,
  );
  return {
    ...expandCommand(helper ? command : withFlags(command, flags), variables),
    template: templateOf(helper ? `${own.helper} command` : 'command', command, {
      flags: expandTemplate(flags.join(' '), variables),
      ...variables,
    }),
    ...settings,
    stopSignal,
    workingDirectory,
    files: () => Object.fromEntries(contents),
    templates,
    ready: runnerOf(helper?.ready),
    init: runnerOf(document.init),
    initProgram:
      document.init === undefined
        ? undefined
        : {
            ...expandCommand(document.init, variables),
            template: templateOf('init', document.init, variables),
            ...settings,
            workingDirectory,
          },
  };
}

/** Expands the templates with made-up addresses. @throws TemplateError if one is invalid. */
export function validatePrograms(document: ClusterDocument): void {
  const ports: NamedPorts = Object.fromEntries(document.ports?.map((name) => [name, 1]) ?? []);
  const address = { host: '127.0.0.1', port: 1, ports };
  const all = rolesOf(document.members, document.helpers).map((role): MemberLocation => {
    return { ...role, host: address.host, clientPort: 1, peerPort: 1, ports, advertised: address };
  });
  const paths = { dataDirectory: '/data', configDirectory: '/config', tls: undefined };
  const companionPorts = document.companions.map(({ name }) => [`${name}.port`, 1] as const);
  const companions = { variablesFor: () => Object.fromEntries(companionPorts) };
  for (const location of all) {
    const own = { ...location, socksPort: 1 };
    programOf(
      document,
      '/',
      { own, all, setup: setupOf(own, all, paths), companions },
      document.flags.flat(),
    );
    clientUrlOf(document, own);
  }
}
