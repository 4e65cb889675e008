/**
 * The environment of every store, companion and store tool that we start.
 *
 * A shell on an operator's machine often configures the real store. etcd gives ETCD_CONFIG_FILE
 * precedence over all its flags, so a test member that inherited it would open production data.
 * Variables that configure a store are therefore removed unless the user passes them explicitly.
 * All other variables are inherited, because a user's own store may need any of them.
 */

import { shellWord } from '../../../../src/base/helpers/shell';

export type Environment = Readonly<Record<string, string>>;

export const storeVariables = [
  /^ETCD(?:CTL|UTL)?_/,
  /^(?:KINE|T4)_/,
  // The Kubernetes API server reads feature gates and the address of a real cluster from these.
  /^KUBE(?:CONFIG$|_|RNETES_)/,
  // These select the data or the server of a database behind kine. Credentials are inherited.
  /^PG(?:DATA|DATABASE|HOST|HOSTADDR|PORT|SERVICE)$/,
  /^MYSQL_(?:HOME|HOST|TCP_PORT|UNIX_PORT)$/,
  /^NATS_URL$/,
  // With NOTIFY_SOCKET, etcd would report its readiness to the systemd unit that runs the test.
  /^NOTIFY_SOCKET$/,
];

/** This variable is always inherited, since etcd 3.4 does not start on arm64 without it. */
const ARCH_OVERRIDE_VARIABLE = 'ETCD_UNSUPPORTED_ARCH';

export function isStoreVariable(name: string): boolean {
  return name !== ARCH_OVERRIDE_VARIABLE && storeVariables.some((pattern) => pattern.test(name));
}

/** Returns our environment without the variables that configure a store, plus `explicit`. */
export function programEnvironment(
  explicit: Environment = {},
  inherited: NodeJS.ProcessEnv = process.env,
): NodeJS.ProcessEnv {
  const keptEntries = Object.entries(inherited).filter(([name]) => !isStoreVariable(name));
  return { ...Object.fromEntries(keptEntries), ...explicit };
}

/**
 * Prefixes a shell script with the removed variables that its text names, as in
 * `/opt/etcd-$ETCD_VERSION/etcd`. The shell expands them but does not export them to the store.
 */
export function withNamedVariables(
  script: string,
  inherited: NodeJS.ProcessEnv = process.env,
): string {
  return assignmentsFor(script, inherited).join('') + script;
}

/** Undoes `withNamedVariables` for a report, since an inherited value may be a secret. */
export function withoutNamedVariables(script: string): string {
  return assignmentsFor(script, process.env).reduce((text, one) => text.replace(one, ''), script);
}

function assignmentsFor(script: string, inherited: NodeJS.ProcessEnv): readonly string[] {
  const referencedNames = new Set([...script.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name!));
  return [...referencedNames].filter(isStoreVariable).flatMap((name) => {
    const value = inherited[name];
    // A value that the user passed explicitly is already set, and takes precedence.
    return value === undefined ? [] : [`[ "\${${name}+set}" ] || ${name}=${shellWord(value)}; `];
  });
}
