/** Assertions that work without Jest, since mutation testing runs properties in a worker. */
import { canonicalJson } from '../../models/oracle/canonicalJson';

export function assertTrue(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

/** Asserts that two values have the same content, whatever the order of their fields. */
export function assertSame(subject: string, actual: unknown, expected: unknown): void {
  const [actualJson, expectedJson] = [canonicalJson(actual), canonicalJson(expected)];
  if (actualJson !== expectedJson)
    throw new Error(`${subject} is ${actualJson}, not ${expectedJson}`);
}
