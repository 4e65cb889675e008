/** Chooses the plans of a record: saved ones, and cases of `explore` with a fixed seed. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import fc from 'fast-check';

import { rangeOfAllKeys } from '../../../../models/oracle/requests';
import { crashFinding } from '../../../stage/checks/crash';
import { plansOf, suits } from '../../../plans/draw/drawPlan';
import { objectList } from '../../../plans/draw/requests';
import { fitted, withRejectedFeatures } from '../../../plans/draw/fit';
import { offeredFlags } from '../../../plans/format/flags';
import { hasFault, isOpaque, restart, type Plan, type Step } from '../../../plans/format/plan';
import { planText, readPlan, SAVED_FOLDER } from '../../../plans/format/planFile';
import { Unsupported } from '../../../stage';
import type { Part } from '../facts';
import { PlanRecorder } from './planRecorder';
import { featuresOfStep, type FeatureName } from '../../../plans/format/features';

const DRAWN_COUNT = 10;
const STEPS_MAX = 100;

/** The features that are quick, and whose responses do not depend on timing. */
const sequentialFeatures: readonly FeatureName[] = [
  'transactions',
  'nesting',
  'history',
  'compaction',
  'leases',
  'watches',
  'auth',
  'users',
  'maintenance',
  'kill',
  'stop',
];

function isSequential(step: Step): boolean {
  const isTimed = /^(?:wait|until|fill|progress)$/.test(step.f) || isOpaque(step);
  return !isTimed && featuresOfStep(step).every((name) => sequentialFeatures.includes(name));
}

/** `isResized` lets a cluster file run the plan on however many members it has. */
export function planPart(title: string, plan: Plan, isResized = true): Part {
  return {
    name: `${title} (${crc32(planText(plan)).toString(16)})`,
    plan,
    isEssential: !isResized,
    record: async (recording, { open, signal }) => {
      const { scope, executorUntil } = await open();
      // The runner would wait in vain for its login. The calls show whether a build has lost that.
      if (
        isResized &&
        plan.steps.flatMap(featuresOfStep).includes('auth') &&
        ![...scope.features.values()].flat().includes('auth')
      )
        throw new Unsupported('the store has no authentication');
      const members = isResized ? Math.min(...scope.features.keys()) : plan.cluster.members;
      const own = fitted(
        { ...plan, cluster: { ...plan.cluster, members } },
        withRejectedFeatures(scope),
      );
      const observer = new PlanRecorder(own, title);
      // The plan goes on after every failure, so the model excuses nothing.
      const options = { isKnown: () => true, lastPhase: 'steps', observer } as const;
      const { failure, doubt, lines, stepCount } = await executorUntil(signal).run(own, options);
      for (const fact of observer.facts(failure?.crash !== undefined)) recording.add(fact);
      if (failure?.crash)
        recording.incidents.push({
          finding: crashFinding(failure.crash, 'explore', { trigger: 'client' }),
          lines,
          request: observer.lastRequest,
        });
      else recording.failure = doubt ?? failure?.actual;
      if (failure?.symptom === 'no-reads' && own.steps.slice(0, stepCount).some(hasFault))
        recording.addNoService(lines);
    },
  };
}

/** The plans do not depend on the store, so that any two records can be compared. */
export function planParts(isKubernetes: boolean): Record<'saved' | 'drawn', readonly Part[]> {
  const store = {
    flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }),
    isKubernetes,
    isLive: false,
  };
  const features = new Map([[1, sequentialFeatures.filter((name) => suits(name, store))]]);
  // The response to a write shows little of the state that it leaves, in memory and on the disk.
  const reads: readonly Step[] = isKubernetes ? [objectList] : [rangeOfAllKeys, { f: 'hashKv' }];
  const ending: readonly Step[] = [{ f: 'recover' }, ...reads, ...restart, ...reads];
  const drawn = fc
    .sample(plansOf({ ...store, features }), { seed: 1, numRuns: DRAWN_COUNT })
    .map(({ cluster, steps }, i) =>
      planPart(`generated plan ${i + 1}`, {
        cluster,
        steps: [...steps.filter(isSequential), ...ending],
      }),
    );
  const files = isKubernetes
    ? []
    : readdirSync(SAVED_FOLDER).filter((file) => file.endsWith('.json'));
  const saved = files.sort().flatMap((file) => {
    const plan = readPlan(join(SAVED_FOLDER, file));
    const isFit =
      plan.cluster.members === 1 &&
      plan.steps.length <= STEPS_MAX &&
      plan.steps.every(isSequential);
    return isFit ? planPart(`the plan ${basename(file, '.json')}`, plan) : [];
  });
  return { saved: saved.map((part) => ({ ...part, isLeading: true })), drawn };
}
