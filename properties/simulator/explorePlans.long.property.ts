/** The plans of `explore` find no defect in the simulated reference store, and repeat exactly. */
import fc from 'fast-check';
import { plansOf } from '../../chaos/plans/draw/drawPlan';
import { addMarks, noMarks, simulate } from '../../src/simulator';
import { propertyRuns } from '../setup/propertyRuns';
import { simulationOf, simulatorScope } from './explorePlans';

const simulations = fc
  .tuple(plansOf(simulatorScope), fc.nat())
  .map(([plan, seed]) => simulationOf(plan, String(seed)));

it('the reference store keeps every invariant in the plans of explore', () => {
  let marks = noMarks();
  fc.assert(
    fc.property(simulations, (simulation) => {
      const { verdict, violation, reason, marks: reached } = simulate(simulation);
      expect({ verdict, violation, reason }).toEqual({ verdict: 'ok' });
      marks = addMarks(marks, reached);
    }),
    { numRuns: propertyRuns(80), endOnFailure: true },
  );
  const reached = Object.entries(marks).flatMap(([name, count]) => (count > 0 ? name : []));
  expect(reached).toEqual(
    expect.arrayContaining(['write denied', 'lease of a user expired', 'member added']),
  );
});

it('a plan of explore gives the same simulated run each time', () => {
  fc.assert(
    fc.property(
      simulations,
      (simulation) => simulate(simulation).hash === simulate(simulation).hash,
    ),
    { numRuns: 5, endOnFailure: true },
  );
});
