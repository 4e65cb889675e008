/** Advice for members that hold different data, with or without the CORRUPT alarm. */
import { shellWord } from '../../base/helpers/shell';
import { listed } from '../../base/helpers/words';
import { atVoter, backupCommand, votersOf, type Reach } from './maintenance';
import { commandRemedy, type Remedy } from './remedies';
import { agreementOf, replicaText, type Agreement, type Replica, type Replicas } from './replicas';
import type { Advice } from './ruleInput';

const urlsOf = (replicas: readonly Replica[]): string => listed(replicas.map(({ url }) => url));

export function divergenceAdvice(
  reach: Reach,
  replicas: Replicas,
  isAlarmed: boolean,
): Advice | undefined {
  const agreement = agreementOf(replicas);
  const { hasDiverged, isIdentical, majority, outliers } = agreement;
  if (!isAlarmed && !hasDiverged) return undefined;
  const state = isAlarmed
    ? 'the CORRUPT alarm is raised, so keys are not served'
    : 'the members have applied the same log, but hold different data';
  const advice = (conclusion: string, remedies: readonly Remedy[]): Advice => ({
    rule: isAlarmed ? 'alarm' : 'diverged',
    level: 'limit',
    inOrder: true,
    what: `${state}: ${conclusion}`,
    details: [...new Set([...outliers, ...replicas.all])].map(replicaText),
    remedies,
  });
  if (outliers.length > 0) {
    const verb = outliers.length === 1 ? 'differs' : 'differ';
    const steps = replacement(reach, replicas, agreement, isAlarmed);
    return advice(`${urlsOf(outliers)} ${verb} from the majority`, steps);
  }
  const backups = votersOf(reach).map((url, i) => {
    const label = labelOf(replicas.all.find((one) => one.url === url)) ?? `member-${i + 1}`;
    return commandRemedy(backupCommand({ ...reach, urls: [url] }, label));
  });
  if (isIdentical) {
    const disarm = commandRemedy(atVoter(reach, 'alarm disarm'));
    return advice('all voters have the same data now', [...backups, disarm]);
  }
  const cause =
    majority.length > 0 ? 'not all members could be compared' : 'no majority was seen to agree';
  const again =
    'run advise again while nothing writes: with the endpoints of all members, and as root';
  return advice(`it is not known which member is wrong, because ${cause}`, [
    ...backups,
    { what: `delete nothing yet, and ${again}` },
    {
      what: 'if that names no member, compare the backups and restore the right one',
    },
  ]);
}

function labelOf(replica: Replica | undefined): string | undefined {
  return replica && `${replica.late.revision}-${replica.id}`;
}

function replacement(
  { access }: Reach,
  replicas: Replicas,
  { majority, outliers }: Agreement,
  isAlarmed: boolean,
): readonly Remedy[] {
  const healthy = majority[0]!;
  const reach = { urls: [healthy.url], access };
  const ahead = outliers.filter(
    ({ late, keys = 0 }) => late.revision > healthy.late.revision || keys > (healthy.keys ?? keys),
  );
  const caution = `go on only if ${urlsOf(ahead)} has no writes that the majority lost`;
  const rejoining = outliers.flatMap(({ url, id }) => {
    const member = replicas.listed.find((one) => one.id === id);
    if (member === undefined) return [];
    const role = member.isLearner ? ' --learner' : '';
    const flags = `--peer-urls=${shellWord(member.peerUrls.join())}${role}`;
    return [
      { what: `stop ${url}, and move its data directory to a safe place` },
      commandRemedy(atVoter(reach, `member add ${flags} -- ${shellWord(member.name)}`)),
      { what: `start ${url} with the settings that this prints` },
    ];
  });
  return [
    commandRemedy(backupCommand(reach, labelOf(healthy)!), "back up the majority's data"),
    ...(ahead.length > 0 ? [{ what: caution }] : []),
    ...outliers.map(({ url, id }) =>
      commandRemedy(atVoter(reach, `member remove ${id}`), `remove ${url}`),
    ),
    ...(isAlarmed
      ? [commandRemedy(atVoter(reach, 'alarm disarm'), 'once the others have a leader')]
      : []),
    ...rejoining,
  ];
}
